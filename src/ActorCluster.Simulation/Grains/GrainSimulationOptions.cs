using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Links;
using ActorCluster.Simulation.Applications;
using ActorCluster.Simulation.Groups;

namespace ActorCluster.Simulation.Grains;

/// <summary>
/// The options for all runs of a <see cref="GrainSimulation"/>. Anything that is not specified is chosen randomly from each run's seed.
/// </summary>
public sealed record GrainSimulationOptions
{
    /// <summary>Gets the number of nodes, from 1 to 7. With 0, each run chooses three, five or seven.</summary>
    public int Nodes { get; init; }

    /// <summary>Gets the number of partitions that the identities are spread over.</summary>
    public int Partitions { get; init; } = 3;

    /// <summary>Gets the number of partition splits during the scenario, which occur at random times.</summary>
    public int Splits { get; init; }

    /// <summary>
    /// Gets the number of merges during the scenario. A merge joins two partitions that were split from the same one, if there are any.
    /// </summary>
    public int Merges { get; init; }

    /// <summary>
    /// Gets the number of times that a partition's replica moves to another node during the scenario. If it is above 0, partitions have three
    /// replicas and the cluster has at least four nodes. Otherwise, every node has a replica of every partition.
    /// </summary>
    public int Moves { get; init; }

    /// <summary>Gets the number of clients that <see cref="GrainCluster.Client"/> provides.</summary>
    public int Clients { get; init; } = 8;

    /// <summary>Whether the network neither loses nor holds back messages. Otherwise the seed decides that, even without faults.</summary>
    internal bool IsNetworkReliable { get; init; }

    /// <summary>Gets whether the members measure their fitness, and transfer leaderships as real members do.</summary>
    internal bool HasFitness { get; init; }

    /// <summary>Gets the faults that may be injected. Each run uses a random subset. An empty list injects no faults.</summary>
    public IReadOnlyList<NemesisMove> Faults { get; init; } =
    [
        NemesisMove.Kill, NemesisMove.PowerLoss, NemesisMove.PowerLossOfAll, NemesisMove.Pause, NemesisMove.Partition, NemesisMove.IsolateLeader,
        NemesisMove.OneWayCut,
        NemesisMove.SlowLink, NemesisMove.StallLeader, NemesisMove.StrikeNewLeader, NemesisMove.TransferLeadership,
    ];

    /// <summary>Gets the number of application nodes. If it is above 0, only they have the grains' code, and deployments replace them.</summary>
    internal int ApplicationNodes { get; init; }

    /// <summary>Gets the faults of the application nodes. Each is injected about as often as one of <see cref="Faults"/>.</summary>
    internal IReadOnlyList<ApplicationFault> ApplicationFaults { get; init; } = [];

    /// <summary>Gets whether the wall clocks of a minority of the nodes jump by up to a year in either direction, until the faults end.</summary>
    public bool ClockFaults { get; init; }

    /// <summary>Gets whether the nodes compare their clocks without <see cref="ClockFaults"/>, for a test that sets the clocks itself.</summary>
    internal bool ComparesClocks { get; init; }

    /// <summary>Gets whether nodes remember what ran when they were killed. Faults kill far more often than real nodes crash.</summary>
    internal bool RecordsCrashes { get; init; }

    /// <summary>Gets the function that creates a node's memory budget.</summary>
    internal Func<MemoryBudget> Memory { get; init; } = static () => new(1L << 30);

    /// <summary>Gets the memory with which each replica tracks changes for a continuous backup, or 0 if nodes serve no backups.</summary>
    internal long JournalBytes { get; init; }

    /// <summary>Gets the mean virtual time between two faults. Most faults last less than half a second.</summary>
    public TimeSpan FaultEvery { get; init; } = TimeSpan.FromMilliseconds(300);

    /// <summary>Gets the maximum virtual time that a scenario may take.</summary>
    public TimeSpan Limit { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>
    /// Gets a function that changes a response in transit, given its request. Tests use it to plant faults and verify that the checks find them.
    /// </summary>
    internal Action<LinkMessage, LinkMessage>? Tamper { get; init; }

    /// <summary>Gets a function that returns the longest random delay of a client's request, in milliseconds.</summary>
    internal Func<LinkMessage, int>? MaxDelayMs { get; init; }

    /// <summary>Gets a function that decides whether the response to a request is lost.</summary>
    internal Func<LinkMessage, bool>? LosesResponse { get; init; }

    /// <summary>Gets a function that changes commands before they are proposed. Tests use it to plant faults.</summary>
    internal Func<Google.Protobuf.ByteString, Google.Protobuf.ByteString>? TamperCommand { get; init; }

    /// <summary>Gets whether a leader reports that it is ready before it has applied its predecessors' entries. Tests plant this fault.</summary>
    internal bool ReadyWhenElected { get; init; }

    /// <summary>Gets whether a leader reports a batch of turns as committed as soon as it has appended it. Tests plant this fault.</summary>
    internal bool AcknowledgesBatchesEarly { get; init; }

    /// <summary>Gets the limits and timeouts of grains.</summary>
    public GrainOptions Grains { get; init; } = new();

    /// <summary>Returns these options with getters that run without a copy of the state, as they do in production.</summary>
    internal GrainSimulationOptions WithTrustedGetters() => this with { Grains = Grains with { VerifiesGetters = false } };
}
