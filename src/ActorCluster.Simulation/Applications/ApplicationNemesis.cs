using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Simulation.Applications;

/// <summary>Injects the faults of application nodes at random times until the run heals, and repairs each after a while.</summary>
sealed class ApplicationNemesis(GrainRun run, SimApplications nodes, IReadOnlyList<ApplicationFault> faults, TimeSpan every)
{
    /// <summary>Many faults outlast the three seconds after which an attachment ends.</summary>
    const int LongestFaultMicros = 5_000_000;

    const int LongestRestartMicros = 1_500_000;

    readonly Xoshiro256 _random = run.World.RandomFor("application nemesis");

    public void Begin()
    {
        if (nodes.Slots > 0 && faults.Count > 0) Later(2 * (int)every.TotalMicroseconds, Move);
    }

    void Move()
    {
        var (fault, slot) = (faults[_random.Next(faults.Count)], _random.Next(nodes.Slots));
        if (nodes[slot] is { } process)
        {
            run.Coverage.Count($"application nemesis: {fault}");
            Inject(fault, slot, process);
        }

        Begin();
    }

    void Inject(ApplicationFault fault, int slot, SimApplication process)
    {
        switch (fault)
        {
            case ApplicationFault.Kill:
                Kill(slot);
                break;
            case ApplicationFault.KillAll:
                for (var each = 0; each < nodes.Slots; each++) Kill(each);
                break;
            case ApplicationFault.Pause:
                process.Pause();
                Later(LongestFaultMicros, process.Resume);
                break;
            case ApplicationFault.Cut:
                Cut(process.Endpoint);
                break;
            default:
                _ = ReplaceAsync(slot);
                break;
        }
    }

    void Kill(int slot)
    {
        nodes.Kill(slot, closesConnections: _random.Chance(0.7));
        Later(LongestRestartMicros, () => nodes.Start(slot));
    }

    void Cut(int endpoint)
    {
        int[] storage = _random.Chance(0.5) ? [_random.Next(run.Nodes.Count)] : [.. run.Nodes.Select(node => node.Index)];
        var direction = _random.Next(3);
        foreach (var other in storage)
        {
            if (direction != 0) run.Network.Cut(endpoint, other);
            if (direction != 1) run.Network.Cut(other, endpoint);
        }

        Later(LongestFaultMicros, () => Array.ForEach(storage, other => run.Network.Join(endpoint, other)));
    }

    async Task ReplaceAsync(int slot)
    {
        await nodes.StopAsync(slot).ConfigureAwait(false);
        nodes.Start(slot);
    }

    void Later(int longestMicros, Action action) => run.World.After(_random.Next(longestMicros), () =>
    {
        if (!run.Nemesis.HasHealed) action();
    });
}
