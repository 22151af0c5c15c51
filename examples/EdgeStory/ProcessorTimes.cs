using System.Globalization;

namespace EdgeStory;

/// <summary>What the machine's processors have done, in ticks: the first line of /proc/stat (proc_stat(5)).</summary>
/// <param name="All">Whatever they did.</param>
/// <param name="Idle">Nothing, or waited for a disk.</param>
/// <param name="Stolen">They had work, and the host of this virtual machine ran others.</param>
sealed record ProcessorTimes(long All, long Idle, long Stolen)
{
    /// <returns>Null: this is not Linux.</returns>
    public static ProcessorTimes? Read()
    {
        if (!OperatingSystem.IsLinux()) return null;
        var fields = File.ReadLines("/proc/stat").First().Split(' ', StringSplitOptions.RemoveEmptyEntries)[1..9];
        var ticks = Array.ConvertAll(fields, field => long.Parse(field, CultureInfo.InvariantCulture));
        return new ProcessorTimes(ticks.Sum(), ticks[3] + ticks[4], ticks[7]);
    }

    public FormattableString Since(ProcessorTimes before)
    {
        var percent = 100.0 / (All - before.All);
        return $"Meanwhile the processors were idle for {(Idle - before.Idle) * percent:0} %, and taken by other machines for {(Stolen - before.Stolen) * percent:0.0} %";
    }
}
