using ActorCluster.Membership;

namespace ActorCluster.Simulation.Tests;

/// <summary>The configuration of a simulated membership cluster. Everything else is derived from the seed.</summary>
/// <param name="Nodes">The number of initial members.</param>
/// <param name="Seed">The seed for all randomness.</param>
sealed record MemberSimOptions(int Nodes, ulong Seed)
{
    /// <summary>A fault-free local network with a latency of 0.2 to 2 ms.</summary>
    public static readonly NetworkFaults Quiet = new(200, 2_000, 0, 0, 0, 0);

    public NetworkFaults Network { get; init; } = Quiet;

    public GossipOptions Gossip { get; init; } = new();

    public DetectorOptions Detector { get; init; } = new();

    public CoordinatorPolicyOptions Policy { get; init; } = new();

    /// <summary>Gets the number of additional nodes that do not belong to a cluster yet and that join when they are started.</summary>
    public int Newcomers { get; init; }

    /// <summary>Gets the index of the first of the consecutive members that are the coordinator's initial voters.</summary>
    public int FirstVoter { get; init; }
}
