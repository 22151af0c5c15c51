using System.Globalization;

namespace ActorCluster.Simulation.Groups;

/// <summary>The result of a run.</summary>
/// <param name="Options">The options of the run.</param>
/// <param name="Failure">The failure with the last events, or null if all checks passed.</param>
/// <param name="TraceHash">A hash of all events in the run, which is the same for the same options.</param>
/// <param name="Steps">The number of world actions: deliveries, node ticks, disk completions, and actions of clients and the nemesis.</param>
/// <param name="CoreSteps">
/// The number of calls into Raft cores, each being one message, tick, proposal, read, durable write or the like on one replica.
/// </param>
/// <param name="VirtualMicros">The virtual time that elapsed.</param>
/// <param name="Coverage">How often each notable event occurred.</param>
sealed record SimReport(
    SwarmOptions Options,
    string? Failure,
    ulong TraceHash,
    long Steps,
    long CoreSteps,
    long VirtualMicros,
    Coverage Coverage)
{
    public bool Ok => Failure is null;

    /// <summary>Gets the command that replays this run with its full trace.</summary>
    public string ReplayCommand => Command + (IsDrawn
        ? string.Create(
            CultureInfo.InvariantCulture,
            $"--from {Options.Seed} --seeds 1{(Options.MinCoreSteps == 0 ? "" : $" --steps {Options.MinCoreSteps}")}"
            + $"{(Options.Fault == InjectedFault.None ? "" : $" --fault {Options.Fault}")}")
        : $"--options '{Options.ToJson()}'") + " --trace trace.txt";

    const string Command = "dotnet run -c Release --project tests/ActorCluster.Simulation.Tests -- ";

    /// <summary>Whether the options are those that the seed generates, rather than custom or shrunk ones.</summary>
    bool IsDrawn =>
        Options.ToJson() == (SwarmOptions.Draw(Options.Seed) with { MinCoreSteps = Options.MinCoreSteps, Fault = Options.Fault }).ToJson();
}

/// <summary>
/// Counts the situations that runs have reached, so that a claim such as "we test X during Y" can be measured. A generator that never reaches a state
/// tests nothing in that state.
/// </summary>
public sealed class Coverage
{
    readonly SortedDictionary<string, long> _counts = new(StringComparer.Ordinal);

    /// <summary>Gets how often each situation occurred, ordered by name.</summary>
    public IReadOnlyDictionary<string, long> Counts => _counts;

    /// <summary>Records that a situation occurred, once or the given number of times.</summary>
    public void Count(string what, long times = 1)
    {
        _counts.TryGetValue(what, out var before);
        _counts[what] = before + times;
    }

    /// <summary>Adds the counts of another run to these counts.</summary>
    public void Add(Coverage other)
    {
        foreach (var (what, times) in other._counts) Count(what, times);
    }

    /// <inheritdoc/>
    public override string ToString() =>
        string.Join('\n', _counts.Select(c => string.Create(CultureInfo.InvariantCulture, $"  {c.Key,-44} {c.Value}")));
}
