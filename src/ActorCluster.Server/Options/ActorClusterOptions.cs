using ActorCluster.Deployments;
using ActorCluster.Grains.Actors;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Membership;
using ActorCluster.Membership.Actors;
using ActorCluster.Raft.Actors;
using ActorCluster.Raft.Storage;

namespace ActorCluster;

/// <summary>
/// The settings of a node. Each layer has its own options record, and the most common settings also have a shortcut property here.
/// <see cref="ActorClusterSettings"/> defines their names in files, environment variables and on the command line;
/// <see cref="ActorClusterOptionsValidator"/> defines the valid values.
/// </summary>
public sealed class ActorClusterOptions
{
    /// <summary>The section of a configuration file that holds these settings.</summary>
    public const string Section = "ActorCluster";

    const long MiB = 1024 * 1024;

    /// <summary>The value assigned to <see cref="Removal"/>, if it could not be parsed.</summary>
    string? _unreadRemoval;

    /// <summary>Gets or sets the membership options. The node fills in its HTTP address, version and load.</summary>
    public MembershipOptions Membership { get; set; } =
        new() { Name = "", Zone = "default", Expect = 0, Roles = new List<string>(), Seeds = new List<string>() };

    /// <summary>Gets or sets the Raft options. The node caps the retained and in-flight log sizes according to its memory.</summary>
    public RaftOptions Raft { get; set; } = new();

    /// <summary>Gets or sets the options of the node's log on disk.</summary>
    public NodeLogOptions Log { get; set; } = new();

    /// <summary>Gets or sets the key-value store options. The node supplies their memory budget.</summary>
    public KeyspaceOptions Keyspace { get; set; } = new();

    /// <summary>Gets or sets the options for virtual actors.</summary>
    public GrainOptions Grains { get; set; } = new();

    /// <summary>Gets or sets the name of this node, which must be unique among the members. An application node defaults to its host.</summary>
    public string Name
    {
        get => Storage || Membership.Name.Length > 0 ? Membership.Name : ApplicationNodeName.OfProcess;
        set => Membership = Membership with { Name = value };
    }

    /// <summary>
    /// Gets or sets whether this node stores data and is a member of the cluster. If false, it is an application node: it runs grains for the storage
    /// nodes that its <see cref="Seeds"/> name, and has no disk, vote or cluster port (docs/guides/application-nodes.md).
    /// </summary>
    public bool Storage { get; set; } = true;

    /// <summary>
    /// Gets or sets the token with which an application node authenticates to storage nodes that require tokens. It needs the role
    /// <c>application</c>. A node with <see cref="Storage"/> does not use it.
    /// </summary>
    public string? ApplicationToken { get; set; }

    /// <summary>Gets or sets a file with the <see cref="ApplicationToken"/>. The node uses a new token within a second, without a restart.</summary>
    public string? ApplicationTokenFile { get; set; }

    /// <summary>Gets or sets the address, as host:port, at which this node listens for other nodes and clients (Proto.Remote).</summary>
    public string Listen { get; set; } = "";

    /// <summary>Gets or sets the address that this node advertises, if it differs from <see cref="Listen"/> (containers, 0.0.0.0).</summary>
    public string? Advertise { get; set; }

    /// <summary>Gets or sets the listening address of the HTTP API, as host:port. Null disables it.</summary>
    public string? Http { get; set; }

    /// <summary>
    /// Gets or sets the address of the Amazon DynamoDB-compatible endpoint, as host:port (docs/guides/dynamodb.md). Null disables it.
    /// </summary>
    public string? DynamoDb { get; set; }

    /// <summary>
    /// Gets or sets the file with the access keys that must sign requests to <see cref="DynamoDb"/>. If null, any caller that can reach the port has
    /// full access.
    /// </summary>
    public string? DynamoDbKeys { get; set; }

    /// <summary>
    /// Gets or sets the URL of the S3 server that clients of <see cref="DynamoDb"/> can export tables to and import them from, or null for none.
    /// </summary>
    public string? DynamoDbS3 { get; set; }

    /// <summary>Gets or sets the address of the legacy key-value API, as host:port (docs/reference/legacy-apis.md). Null disables it.</summary>
    public string? LegacyKeyValueApi { get; set; }

    /// <summary>
    /// Gets or sets the address of the legacy Raft status API. If null, its port is that of <see cref="LegacyKeyValueApi"/> plus 1000.
    /// </summary>
    public string? LegacyRaftApi { get; set; }

    /// <summary>Gets or sets the address of the legacy table API, as host:port. Null disables it.</summary>
    public string? LegacyTableApi { get; set; }

    /// <summary>
    /// Gets or sets the PEM file with this node's certificate and any intermediate certificates, for a cluster with its own authority. It needs
    /// <see cref="TlsKey"/> and <see cref="TlsAuthority"/>. Renewed files are reloaded without a restart (docs/guides/security.md).
    /// </summary>
    public string? TlsCertificate { get; set; }

    /// <summary>Gets or sets the PEM file with the unencrypted private key of <see cref="TlsCertificate"/>.</summary>
    public string? TlsKey { get; set; }

    /// <summary>Gets or sets the PEM file with the certificate authority that signs the certificates of all nodes and clients.</summary>
    public string? TlsAuthority { get; set; }

    /// <summary>
    /// Gets or sets a name that every node's certificate contains and no client's does. If null, each node's certificate must contain its advertised
    /// host.
    /// </summary>
    public string? TlsMemberName { get; set; }

    /// <summary>Gets or sets whether the HTTP API and <see cref="DynamoDb"/> use TLS, with the node's certificate.</summary>
    public HttpTls HttpTls { get; set; }

    /// <summary>Gets or sets whether callers need a token on every endpoint except /health. <see cref="ClusterSecret"/> implies it.</summary>
    public bool Tokens { get; set; }

    /// <summary>Gets or sets whether the node may serve callers without a token beyond loopback, unless its cluster is closed.</summary>
    public bool Insecure { get; set; }

    /// <summary>
    /// Gets or sets the origins (<c>https://ops.example</c>) whose web pages may call the node, and further host names of the node.
    /// The entry <c>*</c> turns both checks off (docs/guides/security.md).
    /// </summary>
    public IList<string> AllowedOrigins { get; set; } = [];

    /// <summary>
    /// Gets or sets the file with the secret that only the nodes share. It gives them mutual TLS, and makes them require tokens. A node that listens
    /// beyond loopback needs it (docs/guides/security.md).
    /// </summary>
    public string? ClusterSecret { get; set; }

    /// <summary>
    /// Gets or sets an OpenID Connect issuer whose tokens are also accepted, exactly as it appears in those tokens (docs/guides/security.md). If
    /// null, only the cluster's own tokens are accepted.
    /// </summary>
    public string? Issuer { get; set; }

    /// <summary>
    /// Gets or sets the audience required in tokens from <see cref="Issuer"/>. Tokens for <see cref="IssuerClient"/> are also accepted.
    /// </summary>
    public string? IssuerAudience { get; set; }

    /// <summary>Gets or sets the claim that identifies the user in the audit log.</summary>
    public string IssuerNameClaim { get; set; } = "sub";

    /// <summary>Gets or sets the claim whose values grant roles. Use a dot to name a nested claim.</summary>
    public string IssuerRoleClaim { get; set; } = "roles";

    /// <summary>
    /// Gets or sets the mapping from values of <see cref="IssuerRoleClaim"/> to roles: comma-separated <c>VALUE=ROLE</c> pairs, each with optional
    /// limits. The first pair that matches a user applies.
    /// </summary>
    public string IssuerRoles { get; set; } = "operator=operator,writer=writer,reader=reader";

    /// <summary>Gets or sets the client id with which the dashboard signs users in at <see cref="Issuer"/>. Null disables that sign-in.</summary>
    public string? IssuerClient { get; set; }

    /// <summary>Gets or sets the file with the secret of <see cref="IssuerClient"/>, or null if the client has no secret.</summary>
    public string? IssuerClientSecret { get; set; }

    /// <summary>Gets or sets the scopes that the dashboard requests from <see cref="Issuer"/>.</summary>
    public string IssuerScope { get; set; } = "openid profile email";

    /// <summary>Gets or sets the roles of this node. Every node knows the roles of all others, and applications can place work by role.</summary>
    public IList<string> Roles
    {
        get => Listed(Membership.Roles);
        set => Membership = Membership with { Roles = Read(value) };
    }

    /// <summary>Gets or sets the name of the application that this node runs. The default is the name of the entry assembly.</summary>
    public string Application { get; set; } = EntryAssembly.Name;

    /// <summary>
    /// Gets or sets the version of the application, which operators see. The default is the informational version of the entry assembly.
    /// </summary>
    public string ApplicationVersion { get; set; } = EntryAssembly.Version;

    /// <summary>
    /// Gets or sets whether the application claims its kinds. The cluster then rejects an application node that has one of them and belongs to
    /// another <see cref="Application"/>. With false, other applications may host the same kinds.
    /// </summary>
    public bool ClaimsKinds { get; set; } = true;

    /// <summary>Gets or sets the failure zone of this node. Nodes in one zone (rack, data center) may fail together.</summary>
    public string Zone
    {
        get => Membership.Zone;
        set => Membership = Membership with { Zone = value };
    }

    /// <summary>
    /// Gets or sets the cluster addresses of the nodes through which this node discovers the cluster. They may include its own address.
    /// </summary>
    public IList<string> Seeds
    {
        get => Listed(Membership.Seeds);
        set => Membership = Membership with { Seeds = Read(value) };
    }

    /// <summary>
    /// Gets or sets the number of blank nodes that form the initial cluster. It must be the same on every node, and is ignored once the cluster
    /// exists.
    /// </summary>
    public int Expect
    {
        get => Membership.Expect;
        set => Membership = Membership with { Expect = value };
    }

    /// <summary>The <see cref="DataDirectory"/> of a node without a disk.</summary>
    public const string InMemory = "memory:";

    /// <summary>
    /// Gets or sets the directory for this node's identity, log and snapshots. Each node needs its own. With <see cref="InMemory"/>, the data is kept
    /// in memory and lost when the process exits; the next start is a new node with a new uid (docs/internals/disk.md).
    /// </summary>
    public string DataDirectory { get; set; } = "";

    /// <summary>Gets a value that indicates whether the node keeps its data in memory only.</summary>
    public bool IsInMemory => DataDirectory == InMemory;

    /// <summary>Gets or sets the initial number of partitions of the keyspace. It is used only when the cluster forms.</summary>
    public int Partitions
    {
        get => Membership.Partitions;
        set => Membership = Membership with { Partitions = value };
    }

    /// <summary>Gets or sets the number of replicas of each partition. A smaller cluster has one replica on each node.</summary>
    public int ReplicationFactor
    {
        get => Membership.ReplicationFactor;
        set => Membership = Membership with { ReplicationFactor = value };
    }

    /// <summary>
    /// Gets or sets where this node keeps the items of tables. The default is disk if the application references the package ActorCluster.RocksDb,
    /// and otherwise memory. A change requires a restart.
    /// </summary>
    public StatePlace TablesOn { get; set; } = Features.OptionalPackage.RocksDb.IsInstalled ? StatePlace.Disk : StatePlace.Memory;

    /// <summary>Gets or sets where this node stores keys and values. A change takes effect after a restart.</summary>
    public StatePlace KeysOn { get; set; }

    /// <summary>Gets or sets where this node stores grain states, reminders and outgoing messages. A change takes effect after a restart.</summary>
    public StatePlace GrainsOn { get; set; }

    /// <summary>Gets or sets the size of the read cache for state on disk, in MiB. Zero means one eighth of the node's memory.</summary>
    public int CacheMegabytes { get; set; }

    /// <summary>
    /// Gets or sets the number of applied entries after which a group takes a snapshot and releases its log. Unless it is set, a group also waits
    /// until its log has about an eighth of the last snapshot's size.
    /// </summary>
    public int SnapshotEntries
    {
        get => Raft.SnapshotEntries;
        set => Raft = Raft with { SnapshotEntries = value };
    }

    /// <summary>Gets or sets the size limit of this node's log, in MiB (docs/internals/disk.md).</summary>
    public int MaxLogMegabytes
    {
        get => (int)(Log.MaxLogBytes / MiB);
        set => Log = Log with { MaxLogBytes = value * MiB };
    }

    /// <summary>
    /// Gets or sets how often the states of a group's replicas are compared, if the group was written to since the last comparison
    /// (docs/internals/consensus.md). Zero disables the comparison.
    /// </summary>
    public TimeSpan ReplicaCheckInterval
    {
        get => Raft.ReplicaCheckInterval;
        set => Raft = Raft with { ReplicaCheckInterval = value };
    }

    /// <summary>
    /// Gets or sets how many MiB per second this node reads to compare its replicas with the others. Zero means no limit. If more data changes in
    /// one <see cref="ReplicaCheckInterval"/> than the node can read in it, the comparisons become less frequent.
    /// </summary>
    public int ReplicaCheckMegabytesPerSecond
    {
        get => (int)(Raft.ReplicaCheckBytesPerSecond / MiB);
        set => Raft = Raft with { ReplicaCheckBytesPerSecond = value * MiB };
    }

    /// <summary>
    /// Gets or sets how long a node with <see cref="StopMeaning.Leave"/> waits until no group needs it. After that time it stops and remains a
    /// member.
    /// </summary>
    public TimeSpan LeaveTimeout { get; set; } = TimeSpan.FromMinutes(2);

    /// <summary>Gets or sets how long a node must be healthy before leadership of partitions is rebalanced to it.</summary>
    public TimeSpan LeaderBalanceAfter
    {
        get => TimeSpan.FromMilliseconds(Keyspace.LeaderBalance.AfterMs);
        set => Keyspace = Keyspace with { LeaderBalance = Keyspace.LeaderBalance with { AfterMs = (long)value.TotalMilliseconds } };
    }

    /// <summary>Gets or sets the state size, in MiB, at which a partition is split. Zero disables splitting by size.</summary>
    public int SplitMegabytes
    {
        get => (int)(Keyspace.Splits.Bytes / MiB);
        set => Keyspace = Keyspace with { Splits = Keyspace.Splits with { Bytes = value * MiB } };
    }

    /// <summary>
    /// Gets or sets the requests per second that, sustained for ten seconds, cause a partition to be split. Zero disables splitting by load.
    /// </summary>
    public int SplitRequestsPerSecond
    {
        get => Keyspace.Splits.RequestsPerSecond;
        set => Keyspace = Keyspace with { Splits = Keyspace.Splits with { RequestsPerSecond = value } };
    }

    /// <summary>
    /// Gets or sets the maximum combined state size, in MiB, of two partitions that are merged. The effective limit is at most half of
    /// <see cref="SplitMegabytes"/>.
    /// </summary>
    public int MergeMegabytes
    {
        get => (int)(Keyspace.Merges.Bytes / MiB);
        set => Keyspace = Keyspace with { Merges = Keyspace.Merges with { Bytes = value * MiB } };
    }

    /// <summary>
    /// Gets or sets where the cluster writes its continuous backup: a folder that all nodes share, <c>s3://BUCKET/FOLDER</c> (with the package
    /// ActorCluster.S3) or <c>https://ACCOUNT.blob.core.windows.net/CONTAINER/FOLDER</c> (with ActorCluster.AzureBlobs). Null disables it.
    /// </summary>
    public string? BackupTo { get; set; }

    /// <summary>
    /// Gets or sets the path of a file with the keys that encrypt the continuous backup, one on each line. The first key encrypts, and all decrypt.
    /// A location is either encrypted or not, so set this together with a new <see cref="BackupTo"/>.
    /// </summary>
    public string? BackupKey { get; set; }

    /// <summary>Gets or sets the time between two restorable points of the continuous backup.</summary>
    public TimeSpan BackupInterval { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>Gets or sets how far back the continuous backup can be restored.</summary>
    public TimeSpan BackupRetention { get; set; } = TimeSpan.FromDays(7);

    /// <summary>Gets or sets whether the continuous backup also holds the tokens, with the hashes of their secrets.</summary>
    public bool BackupTokens { get; set; }

    /// <summary>
    /// Gets or sets whether a workflow pauses if a replay gives its steps other values, or if a result is too large. The default is true.
    /// </summary>
    public bool StrictWorkflows { get; set; } = true;

    /// <summary>
    /// Gets or sets how long two partitions that resulted from a split must be nearly idle before they are merged. Zero disables automatic merging.
    /// </summary>
    public TimeSpan MergeAfter
    {
        get => TimeSpan.FromMilliseconds(Keyspace.Merges.IdleMs);
        set => Keyspace = Keyspace with { Merges = Keyspace.Merges with { IdleMs = (long)value.TotalMilliseconds } };
    }

    /// <summary>
    /// Gets or sets the rate limit on the snapshots that this node sends, in MiB per second across all groups. Zero means no limit.
    /// </summary>
    public int SnapshotMegabytesPerSecond
    {
        get => (int)(Raft.Snapshots.BytesPerSecond / MiB);
        set => Raft = Raft with { Snapshots = Raft.Snapshots with { BytesPerSecond = value * MiB } };
    }

    /// <summary>Gets or sets how often the coordinator checks whether partitions need different replicas.</summary>
    public TimeSpan PlacementInterval
    {
        get => Keyspace.PlacementInterval;
        set => Keyspace = Keyspace with { PlacementInterval = value };
    }

    /// <summary>Gets or sets how long a node stays Unreachable before the coordinator removes it.</summary>
    public TimeSpan GracePeriod
    {
        get => TimeSpan.FromMilliseconds(Membership.Policy.GraceMs);
        set => Membership = Membership with { Policy = Membership.Policy with { GraceMs = (long)value.TotalMilliseconds } };
    }

    /// <summary>
    /// Gets or sets the removal policy for Unreachable members: <see cref="RemovalPolicies.Texts"/>. It must be the same on every node.
    /// </summary>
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
    /// Gets or sets the minimum interval between log syncs while writes arrive concurrently. Each write waits slightly longer, but uses less CPU
    /// time. Nothing is acknowledged before it is synced. Zero starts each sync as soon as possible.
    /// </summary>
    public TimeSpan SyncInterval { get; set; }

    /// <summary>
    /// Gets or sets whether a full background garbage collection runs at least every 18 s while the process allocates, so that .NET does not run a
    /// blocking one. It applies only to a node that <c>AddActorCluster</c> registered.
    /// </summary>
    public bool BackgroundCollections { get; set; }

    /// <summary>Gets or sets the duration of a tick, the unit of Raft's timers.</summary>
    public TimeSpan Tick
    {
        get => Raft.Tick;
        set => Raft = Raft with { Tick = value };
    }

    /// <summary>Gets or sets the number of ticks between a leader's heartbeats.</summary>
    public int HeartbeatTicks
    {
        get => Raft.HeartbeatTicks;
        set => Raft = Raft with { HeartbeatTicks = value };
    }

    /// <summary>
    /// Gets or sets the minimum election timeout in ticks. Each timeout is chosen at random between this value and twice this value.
    /// </summary>
    public int ElectionTicksMin
    {
        get => Raft.ElectionTicks;
        set => Raft = Raft with { ElectionTicks = value, SleepAfterTicks = 3 * value };
    }

    /// <summary>
    /// Gets or sets whether partition leaders serve reads under a lease, without contacting a quorum. Lease reads are faster, but are correct only
    /// while clock drift stays within <see cref="MaxClockDriftPercent"/>.
    /// </summary>
    public bool LeaseReads
    {
        get => Raft.LeaseReads;
        set => Raft = Raft with { LeaseReads = value };
    }

    /// <summary>Gets or sets the maximum difference between the clock rates of two nodes, in percent, that lease reads assume.</summary>
    public int MaxClockDriftPercent
    {
        get => (int)Math.Round(Raft.MaxClockDrift * 100);
        set => Raft = Raft with { MaxClockDrift = value / 100.0 };
    }

    /// <summary>
    /// Gets or sets this node's leadership priority. Nodes with a higher priority are preferred; with 0, it leads only if no other node can.
    /// </summary>
    public int LeaderPriority
    {
        get => Raft.LeaderPriority;
        set => Raft = Raft with { LeaderPriority = value };
    }

    /// <summary>Gets or sets how often each node is probed.</summary>
    public TimeSpan ProbeInterval
    {
        get => TimeSpan.FromMilliseconds(Membership.Detector.ProbeMs);
        set => Membership = Membership with { Detector = Membership.Detector with { ProbeMs = Milliseconds(value) } };
    }

    /// <summary>
    /// Gets or sets the minimum number of consecutive missed probes that make a node Unreachable. Without confirmation from other nodes it takes
    /// longer.
    /// </summary>
    public int ProbeMisses
    {
        get => Membership.Detector.Misses;
        set => Membership = Membership with { Detector = Membership.Detector with { Misses = value } };
    }

    /// <summary>Gets or sets the interval between gossip rounds.</summary>
    public TimeSpan GossipInterval
    {
        get => TimeSpan.FromMilliseconds(Membership.Gossip.IntervalMs);
        set => Membership = Membership with { Gossip = Membership.Gossip with { IntervalMs = Milliseconds(value) } };
    }

    /// <summary>Gets or sets how long this node quarantines a process that turned out to belong to another cluster.</summary>
    public TimeSpan Quarantine
    {
        get => Membership.Quarantine;
        set => Membership = Membership with { Quarantine = value };
    }

    /// <summary>Gets or sets whether the process collects metrics and serves them at /metrics.</summary>
    public bool Metrics { get; set; } = true;

    /// <summary>Gets or sets the timeout of a request that does not specify one.</summary>
    public TimeSpan RequestTimeout
    {
        get => Keyspace.RequestTimeout;
        set => (Keyspace, Grains) = (Keyspace with { RequestTimeout = value }, Grains with { RequestTimeout = value });
    }

    /// <summary>Gets or sets how long a grain can be idle before it is deactivated. The next request activates it again.</summary>
    public TimeSpan GrainIdle
    {
        get => Grains.Idle;
        set => Grains = Grains with { Idle = value };
    }

    /// <summary>
    /// Gets or sets the maximum number of active virtual actors on this node. Beyond it, the least recently used are unloaded; near the limit, idle
    /// actors are deactivated sooner.
    /// </summary>
    public int MaxActivations
    {
        get => Grains.MaxActivations;
        set => Grains = Grains with { MaxActivations = value };
    }

    /// <summary>Gets or sets how long the handler of a reminder, a timer, a sent message or a one-way call may run.</summary>
    public TimeSpan BackgroundTimeout
    {
        get => Grains.BackgroundTimeout;
        set => Grains = Grains with { BackgroundTimeout = value };
    }

    /// <inheritdoc cref="GrainOptions.OriginalExceptions"/>
    public bool OriginalExceptions
    {
        get => Grains.OriginalExceptions;
        set => Grains = Grains with { OriginalExceptions = value };
    }

    /// <inheritdoc cref="GrainOptions.AllowRepeatedCalls"/>
    public bool AllowRepeatedCalls
    {
        get => Grains.AllowRepeatedCalls;
        set => Grains = Grains with { AllowRepeatedCalls = value };
    }

    /// <summary>Gets or sets how long a message or a reminder whose handler fails is retried before it becomes a dead letter.</summary>
    public TimeSpan DeadLetterAfter
    {
        get => Grains.DeadLetterAfter;
        set => Grains = Grains with { DeadLetterAfter = value };
    }

    /// <summary>Gets or sets how long a message or a reminder waits for a deployment before it becomes a dead letter. Zero means no limit.</summary>
    public TimeSpan DeploymentWait
    {
        get => Grains.MaxDeploymentWait ?? TimeSpan.Zero;
        set => Grains = Grains with { MaxDeploymentWait = value == TimeSpan.Zero ? null : value };
    }

    /// <summary>Gets or sets the capacity of each partition's dead-letter queue, in MiB.</summary>
    public int DeadLetterMegabytes
    {
        get => int.CreateSaturating(Grains.MaxDeadLetterBytes / MiB);
        set => Grains = Grains with { MaxDeadLetterBytes = value * MiB };
    }

    /// <summary>Gets or sets how many MiB of messages for one kind may wait in a partition behind failing handlers or missing deployments.</summary>
    public int BacklogMegabytes
    {
        get => int.CreateSaturating(Grains.MaxBacklogBytes / MiB);
        set => Grains = Grains with { MaxBacklogBytes = value * MiB };
    }

    /// <summary>Gets or sets the time for each of the two phases of a graceful restart. <see cref="LongestStop"/> is the total.</summary>
    public TimeSpan ShutdownTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>Gets or sets how the node responds to SIGTERM.</summary>
    public StopMeaning OnStop { get; set; }

    /// <summary>
    /// Gets or sets the minimum time that the node continues to serve after it announces its stop, so that load balancers can switch to other nodes.
    /// </summary>
    public TimeSpan StopDelay { get; set; } = TimeSpan.Zero;

    /// <summary>
    /// Gets or sets whether the application stops when its node has left the cluster. Set it to false under a supervisor that restarts every process,
    /// such as Kubernetes, because a restarted node rejoins. The node then stays alive, but not ready, until it is stopped.
    /// </summary>
    public bool ExitAfterLeave { get; set; } = true;

    /// <summary>Gets the maximum time from the stop signal to process exit. A process supervisor must allow at least this long.</summary>
    public TimeSpan LongestStop => StopDelay + ShutdownTimeout + (OnStop == StopMeaning.Leave ? LeaveTimeout : ShutdownTimeout);

    /// <summary>Gets the address that other nodes and clients use: <see cref="Advertise"/> if it is set, otherwise <see cref="Listen"/>.</summary>
    public string AdvertisedAddress => string.IsNullOrEmpty(Advertise) ? Listen : Advertise;

    /// <summary>
    /// Gets the advertised address of the HTTP API: <see cref="Http"/>, with the host of <see cref="Advertise"/> if it listens on all interfaces.
    /// </summary>
    public string AdvertisedHttp
    {
        get
        {
            if (!HostPort.TryParse(Http, out var http) || !http.IsAnyAddress || !HostPort.TryParse(AdvertisedAddress, out var advertised))
                return Http ?? "";
            return (advertised with { Port = http.Port }).ToString();
        }
    }

    /// <summary>Copies these settings to another instance.</summary>
    public void CopyTo(ActorClusterOptions other)
    {
        foreach (var setting in typeof(ActorClusterOptions).GetProperties())
        {
            if (setting.CanWrite) setting.SetValue(other, setting.GetValue(this));
        }

        // The records are copied last, because a shortcut property may round the value that a record holds.
        (other.Membership, other.Raft, other.Log, other.Keyspace, other.Grains) = (Membership, Raft, Log, Keyspace, Grains);
    }

    static IList<string> Listed(IReadOnlyList<string> texts) => texts as IList<string> ?? [.. texts];

    static IReadOnlyList<string> Read(IList<string> texts) => texts as IReadOnlyList<string> ?? [.. texts];

    static int Milliseconds(TimeSpan time) => (int)Math.Clamp(time.TotalMilliseconds, int.MinValue, int.MaxValue);
}
