using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Simulation.Tests;

/// <summary>
/// Simulates a cluster of up to a thousand members on one thread in virtual time. It runs the production member table, gossip, failure detector and
/// coordinator policy over a network with message loss, delays and partitions. The same options produce the same trace.
/// </summary>
sealed class MemberSimulation
{
    public const string ClusterId = "simulated";

    readonly Dictionary<string, SimMember> _byAddress = new(StringComparer.Ordinal);
    readonly Dictionary<NodeUid, SimMember> _byUid = [];

    public MemberSimulation(MemberSimOptions options)
    {
        Options = options;
        World = new SimWorld(options.Seed);
        Network = new SimNetwork(World, options.Nodes + options.Newcomers, options.Network);
        Oracle = new MemberOracle(this);
        Coordinator = new CoordinatorModel(this);
        Members = [.. Enumerable.Range(0, options.Nodes + options.Newcomers).Select(i => new SimMember(this, i))];
        foreach (var member in Members)
        {
            _byAddress.Add(member.Info.Address, member);
            _byUid.Add(member.Uid, member);
        }

        var cluster = new FormedCluster { ClusterId = ClusterId, Partitions = 1, ReplicationFactor = 1 };
        var founders = Members.Take(options.Nodes).ToArray();
        cluster.Members.Add(founders.Select(m => m.Info));
        cluster.CoordinatorVoters.Add(
            founders.Skip(options.FirstVoter).Take(options.Nodes >= 5 ? 5 : options.Nodes >= 3 ? 3 : 1).Select(m => m.Uid.Value));
        Coordinator.Form(cluster);
        Observation[] words =
            [.. founders.Select(m => new Observation { Subject = m.Uid.Value, Incarnation = 1, Observer = m.Uid.Value, Node = m.Info })];
        foreach (var founder in founders) founder.Start(Coordinator.View, words);
    }

    public MemberSimOptions Options { get; }

    public SimWorld World { get; }

    public SimNetwork Network { get; }

    public MemberOracle Oracle { get; }

    public CoordinatorModel Coordinator { get; }

    public IReadOnlyList<SimMember> Members { get; }

    public long NowMs => World.NowMicros / 1000;

    /// <summary>Gets the time at which network partitions were last healed, in milliseconds.</summary>
    public long MendedMs { get; private set; }

    public SimMember At(string address) => _byAddress[address];

    public SimMember Of(NodeUid uid) => _byUid[uid];

    public void RunFor(long ms)
    {
        var end = World.NowMicros + (ms * 1000);
        World.After(ms * 1000, static () => { });
        World.RunUntil(() => World.NowMicros >= end, end);
    }

    /// <summary>
    /// Runs until a condition that depends on the members' steps holds. Returns the elapsed time in milliseconds, or null on timeout.
    /// </summary>
    public double? RunUntil(Func<bool> condition, long limitMs)
    {
        var start = World.NowMicros;
        return World.RunUntil(condition, start + (limitMs * 1000)) ? (World.NowMicros - start) / 1000.0 : null;
    }

    /// <summary>Runs until views and states are equal and correct on all members, checking twenty times per second.</summary>
    public double? RunUntilConverged(long limitMs)
    {
        for (long waited = 0; waited <= limitMs; waited += 50)
        {
            if (Oracle.IsConverged) return waited;
            RunFor(50);
        }

        return null;
    }

    /// <summary>Starts a stopped node with its next incarnation.</summary>
    public void Restart(SimMember member) => member.Start(null, []);

    /// <summary>
    /// Gives a newcomer that was never started a copy of another node's data directory. <see cref="Of"/> still returns the original.
    /// </summary>
    public void Copy(SimMember original, SimMember to)
    {
        to.Kill();
        to.Copy(original);
    }

    /// <summary>Partitions a subset of the members from the others, in both directions.</summary>
    public void Partition(IEnumerable<SimMember> side) => Network.Partition(side.Select(m => m.Index).ToHashSet(), Members.Count);

    public void Mend()
    {
        Network.Mend();
        MendedMs = NowMs;
    }
}
