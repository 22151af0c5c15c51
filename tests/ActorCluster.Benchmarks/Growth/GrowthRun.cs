using ActorCluster.Benchmarks.Calls;

namespace ActorCluster.Benchmarks.Growth;

/// <summary>One size of the <c>growth</c> command, and the figures that its rows have reported.</summary>
/// <param name="directory">The parent of the clusters' directories.</param>
/// <param name="grains">The number of stored grains of 1 KB. Every row derives its size from it.</param>
/// <param name="nodes">The number of nodes of the rows that store all those grains.</param>
/// <param name="progress">Receives each figure when it is known.</param>
sealed class GrowthRun(string directory, int grains, int nodes, Action<string> progress)
{
    public const double MB = 1e6;

    int _clusters;

    public int Grains => grains;

    public int Nodes => nodes;

    /// <summary>Gets the default number of partitions, or fewer if their rows would be too few to reach the disk.</summary>
    public int Partitions => Math.Clamp(grains / 62_500, 1, 16);

    public OrderedDictionary<string, double> Figures { get; } = [];

    public string NewDirectory() => Path.Combine(directory, $"{grains}-{++_clusters}");

    public GrowthCluster NewCluster(int size, int partitions, StatePlace grainsOn) => new(NewDirectory(), size, partitions, grainsOn);

    public void Add(string figure, double value)
    {
        Figures[figure] = value;
        progress($"{Cells.Number(grains)} grains: {figure}: {Format(value)}");
    }

    public void Add(string work, Probe probe)
    {
        Add($"{work}: slowest call, s", probe.SlowestSeconds);
        Add($"{work}: failed calls", probe.Failed);
    }

    public static string Format(double value) => value is > 0 and < 10 && value % 1 != 0 ? Cells.Ratio(value) : Cells.Number(value);
}
