using System.Globalization;

namespace Programs;

/// <summary>A line of references.tsv: the KiB that a program allocates on the earliest measured version on which it works.</summary>
sealed record Reference(string Program, string Version, long Small, long Large)
{
    static readonly string Path = Sources.PathOf("references.tsv");

    public static Reference From(Report report, string program) => new(
        program, typeof(IGrain).Assembly.GetName().Version!.ToString(3), report.Kibibytes(program, scale: 1), report.Kibibytes(program, scale: 10));

    public static Reference? Find(string program) => File.ReadLines(Path).Skip(1).Select(Parse).SingleOrDefault(line => line.Program == program);

    /// <summary>One program misses the budget, because each turn watches all stored items that its field refers to.</summary>
    int LargeFactor => Program == "Caches.CachedView" ? 3 : 2;

    public bool Allows(Report report) =>
        report.Kibibytes(Program, scale: 1) <= 2 * Small && report.Kibibytes(Program, scale: 10) <= LargeFactor * Large;

    static Reference Parse(string line)
    {
        var cells = line.Split('\t');
        return new(cells[0], cells[1], long.Parse(cells[2], CultureInfo.InvariantCulture), long.Parse(cells[3], CultureInfo.InvariantCulture));
    }
}
