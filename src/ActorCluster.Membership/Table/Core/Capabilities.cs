using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>
/// The version gate. Every member must understand a command before a new version may write it to a replicated log. Each build has a capability level,
/// and the cluster's level is one that all non-removed members have reached. It rises automatically and never falls. Code checks
/// <c>snapshot.Capability >= N</c> before it proposes a command of level N.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Capabilities
{
    /// <summary>
    /// The level of this build. Levels up to 10 are released and closed, so a new kind of command or a new meaning of one needs a higher level.
    /// </summary>
    public const uint Current = ContinuedRuns;

    /// <summary>The lowest level at which this build serves data. Below it, a node runs only membership and its admin endpoints.</summary>
    public const uint Oldest = 10;

    /// <summary>The level that introduced the effects of grain turns (<c>GrainCommand.effects</c>) and channel sessions.</summary>
    public const uint Effects = 3;

    /// <summary>The level that introduced tables, and key operations other than put, get and delete.</summary>
    public const uint Tables = 4;

    /// <summary>The level that introduced leases: lease commands, and puts and imports that reference a lease.</summary>
    public const uint Leases = 5;

    /// <summary>The level that introduced the commit times of table transactions and the lineage of stream shards.</summary>
    public const uint TableLineage = 6;

    /// <summary>The level that introduced transactions across grains.</summary>
    public const uint GrainTransactions = 6;

    /// <summary>The level that introduced dead letters, stored delivery attempts and the renumbering of delayed messages.</summary>
    public const uint DeadLetters = 6;

    /// <summary>The level that introduced the durable collections of grains.</summary>
    public const uint Collections = 6;

    /// <summary>The level that introduced the indexes of grain state.</summary>
    public const uint GrainIndexes = 6;

    /// <summary>The level from which a node advertises its application, kinds and methods.</summary>
    public const uint Deployments = 6;

    /// <summary>The level that introduced the repair of grains and their time to live.</summary>
    public const uint Repair = 6;

    /// <summary>The level that introduced the export and import of grains.</summary>
    public const uint GrainTransfer = 6;

    /// <summary>The level from which a restore or a forced recovery raises versions and epochs.</summary>
    public const uint NumberFloors = 6;

    /// <summary>The level from which sessions and idempotency keys belong to the caller's token.</summary>
    public const uint BoundCallers = 6;

    /// <summary>The level from which several turns of a grain can share a log entry, and an entry can hold a state as a delta.</summary>
    public const uint GroupCommit = 6;

    /// <summary>The level from which several commands of a partition can share a log entry.</summary>
    public const uint SharedEntries = 6;

    /// <summary>The level from which a call can commit in several entries, and grains detect deadlocks.</summary>
    public const uint Reentrancy = 6;

    /// <summary>The level from which a message that a grain sends can have an idempotency key.</summary>
    public const uint MessageKeys = 7;

    /// <summary>The level from which a message that a grain sends carries the request context.</summary>
    public const uint MessageContexts = 7;

    /// <summary>The level from which an in-memory grain outlasts the leader of its partition.</summary>
    public const uint Survivors = 7;

    /// <summary>The level from which a message can have a receipt, topics can have keys, and other topics keep a history.</summary>
    public const uint KeyedTopics = 7;

    /// <summary>The level from which an operator can set the time of a partition back.</summary>
    public const uint TimeReset = 7;

    /// <summary>The level from which calls with idempotency keys can share a log entry.</summary>
    public const uint BatchedKeys = 7;

    /// <summary>The level from which grains record their last changes, and imports can be conditional.</summary>
    public const uint GrainChanges = 7;

    /// <summary>The level that introduced continuous backups and resumable restores.</summary>
    public const uint Archives = 7;

    /// <summary>The level from which a handler that runs again gets the first replies to its calls.</summary>
    public const uint NestedCalls = 8;

    /// <summary>The level from which an operator can move the offset of a topic's source.</summary>
    public const uint SourceSeeks = 8;

    /// <summary>The level from which the coordinator recognizes a duplicate request to change a partition.</summary>
    public const uint IdempotentOrders = 8;

    /// <summary>The level from which the cluster remembers its archive, and a restore can replace all data.</summary>
    public const uint ExactRestores = 8;

    /// <summary>The level from which every node sends the cause of a rejection.</summary>
    public const uint RefusalCauses = 8;

    /// <summary>The level from which a turn can use the reserve of a full partition or node.</summary>
    public const uint StorageReserve = 8;

    /// <summary>The level from which the calls of a grain share commits although it does not run on its partition's leader.</summary>
    public const uint RemoteBatches = 8;

    /// <summary>The level that introduced application nodes, their builds, their fences and their role.</summary>
    public const uint ApplicationNodes = 8;

    /// <summary>The level from which a partition rejects a handler's call that differs from the committed call of an earlier run.</summary>
    public const uint ComparedCalls = 9;

    /// <summary>The level from which a node reports the memory and the disk space that its data uses. It applies to each node alone.</summary>
    public const uint SpaceReports = 10;

    /// <summary>The level from which a member takes calls for the in-memory grains that it runs for another leader.</summary>
    public const uint DirectCalls = 9;

    /// <summary>The level from which a plain virtual actor outlasts the leader of its partition, and the fences of survivors cover it.</summary>
    public const uint PlainSurvivors = 10;

    /// <summary>The level from which a split gives each half only the idempotency records of its own keys and grains.</summary>
    public const uint DividedReplies = 10;

    /// <summary>The level from which a partition removes expired transaction decisions although it decides no new transaction.</summary>
    public const uint DecisionExpiry = 10;

    /// <summary>The level from which both halves of a split share the files of their rows, which an older node would take for its own rows.</summary>
    public const uint SharedFiles = 10;

    /// <summary>The level from which an operator can store the migrated state of a grain without a turn.</summary>
    public const uint StoredMigrations = 10;

    /// <summary>The level from which a reminder records that it has replaced one whose tick may have been interrupted.</summary>
    public const uint InterruptedTicks = 10;

    /// <summary>The level from which a dead letter keeps the request context of its message.</summary>
    public const uint LetterContexts = 10;

    /// <summary>The level from which every retry of a handler continues its first run, also after the handler's own exception.</summary>
    internal const uint ContinuedRuns = 11;

    /// <summary>The level from which a data directory records the last incarnation that it has announced.</summary>
    internal const uint AnnouncedIncarnations = 11;

    /// <summary>The level from which a data directory records the end of its log.</summary>
    internal const uint RecordedLogEnd = 11;

    /// <summary>The level from which the ID of a new cluster ends with the time at which it formed.</summary>
    internal const uint DatedClusters = 11;

    /// <summary>The level from which a partition remembers the lost members that it has dropped without a replacement.</summary>
    internal const uint LostReplicas = 11;

    /// <summary>The level from which a partition remembers that an operator has chosen its leader.</summary>
    internal const uint OrderedLeaders = 11;

    /// <summary>The level from which a cluster commits that it requires tokens, and its members no longer send their secret.</summary>
    internal const uint ClosedClusters = 11;

    /// <summary>The cluster's level once these are its members: what all of them understand, and never less than before.</summary>
    public static uint Of(IEnumerable<MemberRecord> members, uint before) =>
        Math.Max(before, members.Where(m => m.State != MemberState.Removed).Select(m => m.Node.Capability).DefaultIfEmpty().Min());

    /// <summary>Returns why a node's level is too low for it to be a member, or null if it is high enough.</summary>
    public static string? Refusal(NodeInfo node, uint cluster) => node.Capability >= cluster
        ? null
        : $"node {node.Name} (version {node.Version}) has capability level {node.Capability}, the cluster has level {cluster}: "
            + $"start it with a newer version";
}
