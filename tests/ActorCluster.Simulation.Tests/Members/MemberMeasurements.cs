using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;

namespace ActorCluster.Simulation.Tests;

/// <summary>The measurements for one cluster size. All times are virtual.</summary>
/// <param name="Nodes">The number of members.</param>
/// <param name="ViewRounds">The number of gossip rounds until a committed change reached every table, one value per repetition.</param>
/// <param name="WordRounds">The same measurement for a change to a member's own node information.</param>
/// <param name="DetectionSeconds">The time from a kill until every table showed the node as Unreachable, one value per repetition.</param>
/// <param name="IdleBytes">The bytes that a node sends per round (gossip and probes) while nothing changes.</param>
/// <param name="ChangingBytes">The same measurement during the repetitions, in which changes occur continuously.</param>
/// <param name="LargestMessage">The size in bytes of the largest message in the whole run.</param>
sealed record MemberScale(
    int Nodes, IReadOnlyList<double> ViewRounds,
    IReadOnlyList<double> WordRounds, IReadOnlyList<double> DetectionSeconds, double IdleBytes, double ChangingBytes, int LargestMessage);

/// <summary>The measurements for a period of faults in which no node dies.</summary>
/// <param name="Nodes">The number of members.</param>
/// <param name="VirtualSeconds">The duration of the faults.</param>
/// <param name="Accusations">The number of Unreachable verdicts about healthy nodes.</param>
/// <param name="Shown">The number of times that a table showed a healthy node as Unreachable.</param>
/// <param name="HealthyRemoved">The number of removals of healthy nodes.</param>
/// <param name="RunningRemoved">The number of removals of running nodes, including starved and partitioned ones.</param>
/// <param name="BytesPerRound">The bytes that a node sent per gossip round.</param>
/// <param name="ConvergedSeconds">
/// The time from the end of the faults until all tables were equal and correct, or null if that took more than a minute.
/// </param>
sealed record MemberTrouble(
    int Nodes,
    double VirtualSeconds, long Accusations, long Shown, long HealthyRemoved, long RunningRemoved, double BytesPerRound, double? ConvergedSeconds)
{
    /// <summary>Combines several runs of the same size into one result, which has the longest of their convergence times.</summary>
    public static MemberTrouble Sum(IReadOnlyList<MemberTrouble> runs) => new(
        runs[0].Nodes, runs.Sum(r => r.VirtualSeconds),
        runs.Sum(r => r.Accusations), runs.Sum(r => r.Shown), runs.Sum(r => r.HealthyRemoved), runs.Sum(r => r.RunningRemoved),
        runs.Average(r => r.BytesPerRound), runs.Any(r => r.ConvergedSeconds is null) ? null : runs.Max(r => r.ConvergedSeconds));
}

/// <summary>The membership experiments. Each builds its own cluster from a seed and measures it.</summary>
static class MemberMeasurements
{
    /// <summary>A time limit that is long enough for any expected event. An experiment that exceeds it has failed.</summary>
    const long LimitMs = 60_000;

    /// <summary>Measures convergence, failure detection and traffic for one cluster size on a fault-free network.</summary>
    public static MemberScale Scale(MemberSimOptions options, int repetitions)
    {
        var simulation = new MemberSimulation(options);
        var random = simulation.World.RandomFor("measurements");
        simulation.RunFor(3000);
        var idle = BytesPerRound(simulation, () => simulation.RunFor(10_000));

        List<double> views = [], words = [], detections = [];
        var changing = BytesPerRound(simulation, () =>
        {
            for (var i = 0; i < repetitions; i++)
            {
                views.Add(Rounds(simulation, CommitAChange(simulation, i)));
                simulation.RunFor(1000 + random.Next(200));
                words.Add(Rounds(simulation, SayAWord(simulation, simulation.Members[random.Next(options.Nodes)], i)));
                simulation.RunFor(1000 + random.Next(200));
                detections.Add(Detect(simulation, simulation.Members[random.Next(options.Nodes)]));
            }
        });
        return new MemberScale(options.Nodes, views, words, detections, idle, changing, simulation.Members.Max(m => m.LargestMessage));
    }

    /// <summary>Measures the effect of losing a fraction of the messages.</summary>
    public static MemberTrouble Loss(MemberSimOptions options, double loss, long forMs)
    {
        var simulation = new MemberSimulation(options);
        return Trouble(simulation, () =>
        {
            simulation.Network.Faults = options.Network with { Loss = loss };
            simulation.RunFor(forMs);
            simulation.Network.Faults = options.Network;
        });
    }

    /// <summary>
    /// Measures the effect of CPU starvation: a fraction of the nodes gets no processor time for 5 s, a new random selection for the next 5 s, and so
    /// on.
    /// </summary>
    public static MemberTrouble Starvation(MemberSimOptions options, double share, long forMs)
    {
        const long starvedMs = 5000;
        var simulation = new MemberSimulation(options);
        var random = simulation.World.RandomFor("starvation");
        return Trouble(simulation, () =>
        {
            for (long at = 0; at < forMs; at += starvedMs)
            {
                var starved = simulation.Members.OrderBy(_ => random.NextUInt64()).Take(Math.Max(1, (int)(options.Nodes * share))).ToArray();
                foreach (var member in starved) member.Pause();
                simulation.RunFor(starvedMs);
                foreach (var member in starved) member.Resume();
            }
        });
    }

    /// <summary>
    /// Measures the effect of a network partition that separates the first 40% of the members from the rest for longer than the grace period and then
    /// heals.
    /// </summary>
    /// <param name="options">The cluster's options.</param>
    /// <param name="firstVoter">
    /// The index of the first of the coordinator's five voters. Zero puts them on the minority side, and an index at the other end puts them on the
    /// majority side.
    /// </param>
    /// <param name="forMs">The duration of the partition.</param>
    public static MemberTrouble Partition(MemberSimOptions options, int firstVoter, long forMs)
    {
        var simulation = new MemberSimulation(options with { FirstVoter = firstVoter });
        return Trouble(simulation, () =>
        {
            simulation.Partition(simulation.Members.Take(options.Nodes * 2 / 5));
            simulation.RunFor(forMs);
            simulation.Mend();
        });
    }

    static MemberTrouble Trouble(MemberSimulation simulation, Action trouble)
    {
        simulation.RunFor(3000);
        var began = simulation.NowMs;
        var bytes = BytesPerRound(simulation, trouble);
        var took = simulation.NowMs - began;
        var oracle = simulation.Oracle;
        var (accusations, shown, healthy, running) = (oracle.FalseAccusations, oracle.FalselyShown, oracle.HealthyRemoved, oracle.RunningRemoved);
        return new MemberTrouble(
            simulation.Members.Count, took / 1000.0, accusations, shown, healthy, running, bytes, simulation.RunUntilConverged(LimitMs) / 1000);
    }

    static double BytesPerRound(MemberSimulation simulation, Action run)
    {
        var (before, began) = (simulation.Members.Sum(m => m.BytesSent), simulation.World.NowMicros);
        run();
        var rounds = (simulation.World.NowMicros - began) / 1000.0 / simulation.Options.Gossip.IntervalMs;
        return (simulation.Members.Sum(m => m.BytesSent) - before) / rounds / simulation.Members.Count;
    }

    /// <summary>Commits a change to the coordinator's voters. Returns a predicate that tests whether a member has learned of it.</summary>
    static Func<SimMember, bool> CommitAChange(MemberSimulation simulation, int round)
    {
        var voters = simulation.Coordinator.View.CoordinatorVoters;
        var spare = simulation.Members.Select(m => m.Uid.Value).FirstOrDefault(uid => !voters.Contains(uid));
        var leader = simulation.Coordinator.Leader!.Uid.Value;
        var others = voters.Where(v => v != leader).ToList();
        var command = spare == 0 || others.Count == 0
            ? new CoordinatorCommand
            {
                Voters = new VotersDecision { Uids = { round % 2 == 0 ? [leader] : simulation.Members.Select(m => m.Uid.Value) } },
            }
            : new CoordinatorCommand { Voters = new VotersDecision { Uids = { others.Skip(1).Append(leader).Append(spare).Order() } } };
        if (!simulation.Coordinator.Propose(command)) throw new InvalidOperationException("the coordinator has no leader");
        var view = simulation.Coordinator.View.View;
        return member => member.Table.View >= view;
    }

    static Func<SimMember, bool> SayAWord(MemberSimulation simulation, SimMember member, int round)
    {
        member.Say($"1.0.{round + 1}");
        var counter = member.Table.ObservationOf(member.Uid)!.Counter;
        return other =>
            other.Table.ObservationOf(member.Uid) is { } known && (known.Incarnation > member.Info.Incarnation || known.Counter >= counter);
    }

    /// <summary>Returns the number of gossip rounds until all running members know of a change, or infinity on timeout.</summary>
    static double Rounds(MemberSimulation simulation, Func<SimMember, bool> knows)
    {
        var ignorant = simulation.Members.Where(m => m.IsRunning && !knows(m)).Select(m => m.Index).ToHashSet();
        simulation.Oracle.Watch = member =>
        {
            if (ignorant.Contains(member.Index) && knows(member)) ignorant.Remove(member.Index);
        };
        var ms = simulation.RunUntil(() => ignorant.Count == 0, LimitMs);
        simulation.Oracle.Watch = null;
        return ms is { } took ? took / simulation.Options.Gossip.IntervalMs : double.PositiveInfinity;
    }

    /// <summary>
    /// Kills a node and returns the number of seconds until every other table shows it as Unreachable. Before returning, it restarts the node and
    /// waits until all members are Up.
    /// </summary>
    static double Detect(MemberSimulation simulation, SimMember victim)
    {
        victim.Kill();
        var ms = simulation.RunUntil(() => simulation.Oracle.ShownUnreachableBy(victim.Uid) == simulation.Members.Count - 1, LimitMs);
        simulation.Restart(victim);
        if (simulation.RunUntilConverged(LimitMs) is null)
            throw new InvalidOperationException($"not converged after a restart: {simulation.Oracle.Describe()}");
        simulation.RunFor(2000);
        return ms is { } took ? took / 1000 : double.PositiveInfinity;
    }
}
