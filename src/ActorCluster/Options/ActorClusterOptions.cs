using ActorCluster.Grains.Actors;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Membership;
using ActorCluster.Membership.Actors;
using ActorCluster.Raft.Actors;
using ActorCluster.Raft.Storage;

namespace ActorCluster;

/// <summary>
/// All settings of a node: those of its layers are in the records of the layers, and the most used of them have a short name here too. <see
/// cref="ActorClusterSettings"/> says what each is called in files, variables and on the command line; <see cref="ActorClusterOptionsValidator"/>
/// says what is allowed.
/// </summary>
public sealed class ActorClusterOptions
{
    /// <summary>The section of a configuration file that holds these settings.</summary>
    public const string Section = "ActorCluster";

    const long MiB = 1024 * 1024;

    /// <summary>What <see cref="Removal"/> was set to, if nobody can read it.</summary>
    string? _unreadRemoval;

    /// <summary>What the node is and wants as a member. Its HTTP address, version and load are filled in by the node.</summary>
    public MembershipOptions Membership { get; set; } =
        new() { Name = "", Zone = "default", Expect = 0, Roles = new List<string>(), Seeds = new List<string>() };

    /// <summary>Consensus. The node bounds what is kept and sent by its memory.</summary>
    public RaftOptions Raft { get; set; } = new();

    /// <summary>The node's log on disk.</summary>
    public NodeLogOptions Log { get; set; } = new();

    /// <summary>Keys and values. Their memory is the node's.</summary>
    public KeyspaceOptions Keyspace { get; set; } = new();

    /// <summary>Virtual actors.</summary>
    public GrainOptions Grains { get; set; } = new();

    /// <summary>What people call this node; unique in the cluster.</summary>
    public string Name
    {
        get => Membership.Name;
        set => Membership = Membership with { Name = value };
    }

    /// <summary>Where other nodes and clients reach this node (Proto.Remote), as host:port.</summary>
    public string Listen { get; set; } = "";

    /// <summary>What this node tells others to call, when that differs from <see cref="Listen"/> (containers, 0.0.0.0).</summary>
    public string? Advertise { get; set; }

    /// <summary>Where the HTTP API listens, as host:port. Null: this process serves none.</summary>
    public string? Http { get; set; }

    /// <summary>Where tables are served to clients of Amazon DynamoDB, as host:port (docs/dynamodb.md). Null: nowhere.</summary>
    public string? DynamoDb { get; set; }

    /// <summary>File with the access keys by which requests to <see cref="DynamoDb"/> must be signed. Null: whoever reaches the port may do everything.</summary>
    public string? DynamoDbKeys { get; set; }

    /// <summary>URL of the S3 server that clients of <see cref="DynamoDb"/> can export tables to and import them from. Null: there is none.</summary>
    public string? DynamoDbS3 { get; set; }

    /// <summary>Where keys are served as an older key-value store served them, as host:port (docs/older-apis.md). Null: nowhere.</summary>
    public string? OlderKeys { get; set; }

    /// <summary>Where that store's Raft status is served. Null: 1000 ports above <see cref="OlderKeys"/>.</summary>
    public string? OlderRaft { get; set; }

    /// <summary>Where tables are served as an older table store served them, as host:port. Null: nowhere.</summary>
    public string? OlderTables { get; set; }

    /// <summary>
    /// PEM file with this node's certificate, and those between it and the authority. Null, as <see cref="TlsKey"/> and <see cref="TlsAuthority"/>
    /// then are too: the cluster speaks without TLS. Renewed files are used without a restart (docs/security.md, TLS).
    /// </summary>
    public string? TlsCertificate { get; set; }

    /// <summary>PEM file with the private key of <see cref="TlsCertificate"/>, without a password.</summary>
    public string? TlsKey { get; set; }

    /// <summary>PEM file with the authority that signs the certificates of all nodes and clients.</summary>
    public string? TlsAuthority { get; set; }

    /// <summary>A name that the certificates of all nodes have, and no client's. Null: each node's has the host by which others call it.</summary>
    public string? TlsMemberName { get; set; }

    /// <summary>Whether the HTTP API and <see cref="DynamoDb"/> speak TLS, with the same certificate.</summary>
    public HttpTls HttpTls { get; set; }

    /// <summary>Whether callers need a token (docs/security.md): at every door, for everything but /health.</summary>
    public bool Tokens { get; set; }

    /// <summary>File with a secret that all nodes have and nobody else. With <see cref="Tokens"/> it tells nodes from clients where there is no TLS.</summary>
    public string? ClusterSecret { get; set; }

    /// <summary>An issuer of OpenID Connect whose people may call too, as it is in its tokens (docs/security.md). Null: nobody but who has a token of the cluster.</summary>
    public string? Issuer { get; set; }

    /// <summary>For whom a token of <see cref="Issuer"/> must be. Those for <see cref="IssuerClient"/> are good too.</summary>
    public string? IssuerAudience { get; set; }

    /// <summary>The claim that says who somebody is, for the audit log.</summary>
    public string IssuerNameClaim { get; set; } = "sub";

    /// <summary>The claim whose values give roles. One within another is named by both, with a dot between.</summary>
    public string IssuerRoleClaim { get; set; } = "roles";

    /// <summary>What the values of <see cref="IssuerRoleClaim"/> give: <c>VALUE=ROLE</c> with commas between, each with limits if there are any. The first one that somebody has counts.</summary>
    public string IssuerRoles { get; set; } = "operator=operator,writer=writer,reader=reader";

    /// <summary>The client's id at <see cref="Issuer"/> with which the dashboard signs people in there. Null: it does not.</summary>
    public string? IssuerClient { get; set; }

    /// <summary>File with the secret of <see cref="IssuerClient"/>. Null: it has none.</summary>
    public string? IssuerClientSecret { get; set; }

    /// <summary>What the dashboard asks <see cref="Issuer"/> for.</summary>
    public string IssuerScope { get; set; } = "openid profile email";

    /// <summary>What this node is there for. Every node knows the roles of all others; applications place work by them.</summary>
    public IList<string> Roles
    {
        get => Listed(Membership.Roles);
        set => Membership = Membership with { Roles = Read(value) };
    }

    /// <summary>Where this node stands: nodes of one zone (rack, data centre) may be lost together.</summary>
    public string Zone
    {
        get => Membership.Zone;
        set => Membership = Membership with { Zone = value };
    }

    /// <summary>Cluster addresses of nodes to find the cluster through. This node's own address may be among them.</summary>
    public IList<string> Seeds
    {
        get => Listed(Membership.Seeds);
        set => Membership = Membership with { Seeds = Read(value) };
    }

    /// <summary>
    /// How many blank nodes form the first cluster together: the same number on every node. Means nothing once the
    /// cluster exists.
    /// </summary>
    public int Expect
    {
        get => Membership.Expect;
        set => Membership = Membership with { Expect = value };
    }

    /// <summary>The <see cref="DataDirectory"/> of a node without a disk.</summary>
    public const string InMemory = "memory:";

    /// <summary>
    /// Where this node keeps its identity, log and snapshots. One node per directory. <see cref="InMemory"/>: in the process's memory, so
    /// that nothing survives it; the next start is a new node with a new uid (docs/disk.md).
    /// </summary>
    public string DataDirectory { get; set; } = "";

    /// <summary>Whether the node keeps its data in memory only.</summary>
    public bool IsInMemory => DataDirectory == InMemory;

    /// <summary>Number of partitions of the key space; fixed when the cluster forms.</summary>
    public int Partitions
    {
        get => Membership.Partitions;
        set => Membership = Membership with { Partitions = value };
    }

    /// <summary>Replicas of a partition, or as many as there are nodes.</summary>
    public int ReplicationFactor
    {
        get => Membership.ReplicationFactor;
        set => Membership = Membership with { ReplicationFactor = value };
    }

    /// <summary>Where this node keeps the items of tables. Changed by a restart.</summary>
    public StatePlace TablesOn { get; set; } = StatePlace.Disk;

    /// <summary>Where this node keeps keys and values. Changed by a restart.</summary>
    public StatePlace KeysOn { get; set; }

    /// <summary>Where this node keeps the states of grains, their reminders and what they send. Changed by a restart.</summary>
    public StatePlace GrainsOn { get; set; }

    /// <summary>MiB of memory for what is read of the state on disk. 0: an eighth of the node's memory.</summary>
    public int CacheMegabytes { get; set; }

    /// <summary>A group takes a snapshot and releases its log after so many applied entries.</summary>
    public int SnapshotEntries
    {
        get => Raft.SnapshotEntries;
        set => Raft = Raft with { SnapshotEntries = value };
    }

    /// <summary>What the log of this node is held to, in MiB (docs/disk.md).</summary>
    public int MaxLogMegabytes
    {
        get => (int)(Log.MaxLogBytes / MiB);
        set => Log = Log with { MaxLogBytes = value * MiB };
    }

    /// <summary>
    /// How often the states of a group's replicas are compared, if anything was written since the last time (docs/architecture.md, Consensus).
    /// Zero: never.
    /// </summary>
    public TimeSpan ReplicaCheckInterval
    {
        get => Raft.ReplicaCheckInterval;
        set => Raft = Raft with { ReplicaCheckInterval = value };
    }

    /// <summary>With <see cref="StopMeaning.Leave"/>: how long the node waits until no group needs it. Then it stops as a member.</summary>
    public TimeSpan LeaveTimeout { get; set; } = TimeSpan.FromMinutes(2);

    /// <summary>How long a node must have been well before it is handed the partitions that it should lead.</summary>
    public TimeSpan LeaderBalanceAfter
    {
        get => TimeSpan.FromMilliseconds(Keyspace.LeaderBalance.AfterMs);
        set => Keyspace = Keyspace with { LeaderBalance = Keyspace.LeaderBalance with { AfterMs = (long)value.TotalMilliseconds } };
    }

    /// <summary>MiB of state from which a partition is split; 0: not for its size.</summary>
    public int SplitMegabytes
    {
        get => (int)(Keyspace.Splits.Bytes / MiB);
        set => Keyspace = Keyspace with { Splits = Keyspace.Splits with { Bytes = value * MiB } };
    }

    /// <summary>Requests a second from which a partition is split when they go on for ten seconds; 0: not for its load.</summary>
    public int SplitRequestsPerSecond
    {
        get => Keyspace.Splits.RequestsPerSecond;
        set => Keyspace = Keyspace with { Splits = Keyspace.Splits with { RequestsPerSecond = value } };
    }

    /// <summary>MiB of state that two partitions may have together to be merged, and never more than half of <see cref="SplitMegabytes"/>.</summary>
    public int MergeMegabytes
    {
        get => (int)(Keyspace.Merges.Bytes / MiB);
        set => Keyspace = Keyspace with { Merges = Keyspace.Merges with { Bytes = value * MiB } };
    }

    /// <summary>Two partitions that came out of one become one again when they had next to nothing to do for so long; zero: only when somebody asks for it.</summary>
    public TimeSpan MergeAfter
    {
        get => TimeSpan.FromMilliseconds(Keyspace.Merges.IdleMs);
        set => Keyspace = Keyspace with { Merges = Keyspace.Merges with { IdleMs = (long)value.TotalMilliseconds } };
    }

    /// <summary>MiB of snapshots that this node sends in a second, over all groups; 0: no limit.</summary>
    public int SnapshotMegabytesPerSecond
    {
        get => (int)(Raft.Snapshots.BytesPerSecond / MiB);
        set => Raft = Raft with { Snapshots = Raft.Snapshots with { BytesPerSecond = value * MiB } };
    }

    /// <summary>How often the coordinator looks whether partitions need other replicas.</summary>
    public TimeSpan PlacementInterval
    {
        get => Keyspace.PlacementInterval;
        set => Keyspace = Keyspace with { PlacementInterval = value };
    }

    /// <summary>How long a node stays Unreachable before the coordinator removes it.</summary>
    public TimeSpan GracePeriod
    {
        get => TimeSpan.FromMilliseconds(Membership.Policy.GraceMs);
        set => Membership = Membership with { Policy = Membership.Policy with { GraceMs = (long)value.TotalMilliseconds } };
    }

    /// <summary>Who removes members that are Unreachable: <see cref="RemovalPolicies.Texts"/>. The same on every node.</summary>
    public string Removal
    {
        get => _unreadRemoval ?? RemovalPolicies.Text(Membership.Removal);
        set
        {
            var policy = RemovalPolicies.Parse(value);
            _unreadRemoval = policy is null ? value : null;
            if (policy is not null) Membership = Membership with { Removal = policy };
        }
    }

    /// <summary>
    /// While writes come side by side, the log is synced at most once in this time: each waits a little longer, and all cost less processor time.
    /// Nothing is acknowledged before it is synced. Zero: a sync begins as soon as it can.
    /// </summary>
    public TimeSpan SyncInterval { get; set; }

    /// <summary>
    /// While the process allocates, a full garbage collection runs in the background at least every 18 s: .NET then does not stop the process for
    /// one. It takes a node that <c>AddActorCluster</c> has added.
    /// </summary>
    public bool BackgroundCollections { get; set; }

    /// <summary>The unit of Raft's timers.</summary>
    public TimeSpan Tick
    {
        get => Raft.Tick;
        set => Raft = Raft with { Tick = value };
    }

    /// <summary>A leader sends heartbeats every so many ticks.</summary>
    public int HeartbeatTicks
    {
        get => Raft.HeartbeatTicks;
        set => Raft = Raft with { HeartbeatTicks = value };
    }

    /// <summary>An election timeout is drawn between this many ticks and twice as many.</summary>
    public int ElectionTicksMin
    {
        get => Raft.ElectionTicks;
        set => Raft = Raft with { ElectionTicks = value, SleepAfterTicks = 3 * value };
    }

    /// <summary>
    /// Leaders of partitions answer reads by a lease, without asking a majority: faster, and right only within <see cref="MaxClockDriftPercent"/>.
    /// </summary>
    public bool LeaseReads
    {
        get => Raft.LeaseReads;
        set => Raft = Raft with { LeaseReads = value };
    }

    /// <summary>With lease reads: by how many percent the clocks of two nodes may differ in speed.</summary>
    public int MaxClockDriftPercent
    {
        get => (int)Math.Round(Raft.MaxClockDrift * 100);
        set => Raft = Raft with { MaxClockDrift = value / 100.0 };
    }

    /// <summary>Nodes of higher priority should lead groups; 0: only when nobody else can.</summary>
    public int LeaderPriority
    {
        get => Raft.LeaderPriority;
        set => Raft = Raft with { LeaderPriority = value };
    }

    /// <summary>Every node is probed this often.</summary>
    public TimeSpan ProbeInterval
    {
        get => TimeSpan.FromMilliseconds(Membership.Detector.ProbeMs);
        set => Membership = Membership with { Detector = Membership.Detector with { ProbeMs = Milliseconds(value) } };
    }

    /// <summary>So many probes missed in a row, at least, make a node Unreachable; without confirmation by others it takes longer.</summary>
    public int ProbeMisses
    {
        get => Membership.Detector.Misses;
        set => Membership = Membership with { Detector = Membership.Detector with { Misses = value } };
    }

    /// <summary>Gossip rounds are this far apart.</summary>
    public TimeSpan GossipInterval
    {
        get => TimeSpan.FromMilliseconds(Membership.Gossip.IntervalMs);
        set => Membership = Membership with { Gossip = Membership.Gossip with { IntervalMs = Milliseconds(value) } };
    }

    /// <summary>How long this node keeps away from a process that turned out to belong to another cluster.</summary>
    public TimeSpan Quarantine
    {
        get => Membership.Quarantine;
        set => Membership = Membership with { Quarantine = value };
    }

    /// <summary>Whether the process gathers its metrics and serves them at /metrics.</summary>
    public bool Metrics { get; set; } = true;

    /// <summary>Deadline of a request that brings none.</summary>
    public TimeSpan RequestTimeout
    {
        get => Keyspace.RequestTimeout;
        set => (Keyspace, Grains) = (Keyspace with { RequestTimeout = value }, Grains with { RequestTimeout = value });
    }

    /// <summary>A grain without requests for so long is unloaded; the next request activates it again.</summary>
    public TimeSpan GrainIdle
    {
        get => Grains.Idle;
        set => Grains = Grains with { Idle = value };
    }

    /// <summary>Most virtual actors that are loaded on this node. One more is refused as Overloaded; before that, idle ones are unloaded sooner.</summary>
    public int MaxActivations
    {
        get => Grains.MaxActivations;
        set => Grains = Grains with { MaxActivations = value };
    }

    /// <summary>How long a clean shutdown may take.</summary>
    public TimeSpan ShutdownTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>What SIGTERM means.</summary>
    public StopMeaning OnStop { get; set; }

    /// <summary>For how long the node at least goes on serving after it has said that it stops, so that load balancers can turn to others.</summary>
    public TimeSpan StopDelay { get; set; } = TimeSpan.Zero;

    /// <summary>From the signal to the end, at the longest: what whoever stops the process must allow.</summary>
    public TimeSpan LongestStop => StopDelay + ShutdownTimeout + (OnStop == StopMeaning.Leave ? LeaveTimeout : ShutdownTimeout);

    /// <summary>What others call: <see cref="Advertise"/>, else <see cref="Listen"/>.</summary>
    public string AdvertisedAddress => string.IsNullOrEmpty(Advertise) ? Listen : Advertise;

    /// <summary>What others call for the HTTP API: <see cref="Http"/>, with the host of <see cref="Advertise"/> when it listens everywhere.</summary>
    public string AdvertisedHttp
    {
        get
        {
            if (!HostPort.TryParse(Http, out var http) || !http.IsAnyAddress || !HostPort.TryParse(AdvertisedAddress, out var advertised)) return Http ?? "";
            return (advertised with { Port = http.Port }).ToString();
        }
    }

    /// <summary>Gives another instance the same settings.</summary>
    public void CopyTo(ActorClusterOptions other)
    {
        foreach (var setting in typeof(ActorClusterOptions).GetProperties())
        {
            if (setting.CanWrite) setting.SetValue(other, setting.GetValue(this));
        }

        // Last, because a short name may round what a record holds.
        (other.Membership, other.Raft, other.Log, other.Keyspace, other.Grains) = (Membership, Raft, Log, Keyspace, Grains);
    }

    static IList<string> Listed(IReadOnlyList<string> texts) => texts as IList<string> ?? [.. texts];

    static IReadOnlyList<string> Read(IList<string> texts) => texts as IReadOnlyList<string> ?? [.. texts];

    static int Milliseconds(TimeSpan time) => (int)Math.Clamp(time.TotalMilliseconds, int.MinValue, int.MaxValue);
}
