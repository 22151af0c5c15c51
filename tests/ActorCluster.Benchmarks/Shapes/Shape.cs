using System.Globalization;

namespace ActorCluster.Benchmarks.Shapes;

/// <summary>The operation that a row performs.</summary>
enum Work
{
    WriteCounter,
    ReadCounter,
    ChangeEntry,
    ReadEntry,
    WriteField,
    WriteFieldUnchecked,
}

/// <summary>One row of the comparison.</summary>
/// <param name="Name">The name that <c>--rows</c> selects. It is also the prefix of the row's grain identities.</param>
/// <param name="Work">The operation.</param>
/// <param name="Grains">The number of grains. If it equals the number of callers, each caller has its own grain.</param>
/// <param name="Callers">The number of concurrent callers.</param>
/// <param name="Entries">The number of entries in each grain, or 0 for a counter.</param>
/// <param name="Required">The minimum ratio of our throughput to that of Orleans, if there is one.</param>
/// <param name="Baseline">Our own row that may be at most <see cref="MaxBaselineRatio"/> times as fast as this one, if there is one.</param>
sealed record Shape(string Name, Work Work, int Grains, int Callers, int Entries = 0, double? Required = null, string? Baseline = null)
{
    public const double MaxBaselineRatio = 1.5;

    public static IReadOnlyList<Shape> All { get; } =
    [
        new("write-1", Work.WriteCounter, Grains: 1000, Callers: 1, Required: 1),
        new("write-64", Work.WriteCounter, Grains: 1000, Callers: 64, Required: 2.5),
        new("write-256", Work.WriteCounter, Grains: 1000, Callers: 256, Required: 4),
        new("hot", Work.WriteCounter, Grains: 1, Callers: 256, Required: 10),
        new("read", Work.ReadCounter, Grains: 1000, Callers: 256, Required: 0.55),
        new("memory", Work.WriteField, Grains: 1000, Callers: 256),
        new("memory-unchecked", Work.WriteFieldUnchecked, Grains: 1000, Callers: 256, Required: 0.7),
        new("change", Work.ChangeEntry, Grains: 1, Callers: 16, Entries: 1000, Required: 2),
        new("change-x16", Work.ChangeEntry, Grains: 16, Callers: 16, Entries: 1000, Required: 2),
        new("read-small", Work.ReadEntry, Grains: 1, Callers: 16, Entries: 10),
        new("read-small-x16", Work.ReadEntry, Grains: 16, Callers: 16, Entries: 10),
        new("read-large", Work.ReadEntry, Grains: 1, Callers: 16, Entries: 10_000, Baseline: "read-small"),
        new("read-large-x16", Work.ReadEntry, Grains: 16, Callers: 16, Entries: 10_000, Baseline: "read-small-x16"),
        new("lookup-small-x16", Work.ReadEntry, Grains: 16, Callers: 16, Entries: 10) { UsesGetValueOrDefault = true },
        new("lookup-large-x16", Work.ReadEntry, Grains: 16, Callers: 16, Entries: 10_000, Baseline: "lookup-small-x16")
        {
            UsesGetValueOrDefault = true,
        },
        new("collection-small-x16", Work.ChangeEntry, Grains: 16, Callers: 16, Entries: 10) { IsCollection = true },
        new("collection", Work.ChangeEntry, Grains: 1, Callers: 16, Entries: 10_000, Required: 40) { IsCollection = true },
        new("collection-x16", Work.ChangeEntry, Grains: 16, Callers: 16, Entries: 10_000, Required: 40) { IsCollection = true },
    ];

    /// <summary>Gets whether ActorCluster keeps the entries in a durable dictionary. Orleans always keeps them in the state.</summary>
    public bool IsCollection { get; init; }

    /// <summary>Gets whether ActorCluster's grain reads without the indexer. That can decide whether it counts as a pure getter.</summary>
    public bool UsesGetValueOrDefault { get; init; }

    /// <summary>Gets the fixed number of reads per second, or null for a closed loop.</summary>
    public int? Rate { get; init; }

    public string Text => Work switch
    {
        Work.WriteCounter => "Write a counter",
        Work.ReadCounter => "Read a counter",
        Work.WriteField => "Write a field in memory",
        Work.WriteFieldUnchecked => "The same without the quorum check",
        _ when UsesGetValueOrDefault => string.Create(CultureInfo.InvariantCulture, $"Read 1 of {Entries:N0} with GetValueOrDefault"),
        _ => string.Create(
            CultureInfo.InvariantCulture,
            $"{(Work == Work.ChangeEntry ? "Change" : "Read")} 1 of {Entries:N0} in a {(IsCollection ? "collection" : "state")}"),
    };

    public static Shape Named(string name) => All.Single(shape => shape.Name == name);
}
