using System.Globalization;
using ActorCluster.Protocol;
using Microsoft.Extensions.Configuration;
using static ActorCluster.SettingRanges;

namespace ActorCluster;

/// <summary>Describes one setting: its names, its meaning, and how its value is parsed.</summary>
/// <param name="Field">The name in <see cref="ActorClusterOptions"/> and in a configuration section.</param>
/// <param name="Option">The name on the command line.</param>
/// <param name="Placeholder">The placeholder for the value in help text.</param>
/// <param name="Default">The default value as text; empty if the setting is required.</param>
/// <param name="Meaning">A human-readable description.</param>
/// <param name="Set">Parses the text into the options; returns false if it cannot be parsed.</param>
/// <param name="Shape">A description of the expected format.</param>
public sealed record ActorClusterSetting(
    string Field,
    string Option,
    string Placeholder,
    string Default,
    string Meaning,
    Func<ActorClusterOptions, string, bool> Set,
    string Shape)
{
    /// <summary>Gets the name of the environment variable.</summary>
    public string Variable { get; } = "ACTORCLUSTER_" + Option[2..].Replace('-', '_').ToUpperInvariant();

    /// <summary>Gets the check of a fixed range. <see cref="ActorClusterOptionsValidator"/> has the rules for all other settings.</summary>
    internal Func<ActorClusterOptions, OptionProblem?>? CheckRange { get; init; }
}

/// <summary>The table of all settings, which the command line, environment variables, files, help and documentation share.</summary>
public static class ActorClusterSettings
{
    const string Whole = "a whole number";

    static readonly ActorClusterOptions Defaults = new();

    /// <summary>Gets every setting.</summary>
    public static IReadOnlyList<ActorClusterSetting> All { get; } =
    [
        String("Name", "--name", "NAME", "", "name of this node, unique in the cluster", (o, v) => o.Name = v),
        Flag(
            "Storage",
            "--storage",
            Defaults.Storage,
            "false: an application node, which runs grains without a disk, a vote or a cluster port, and needs only Seeds",
            (o, v) => o.Storage = v),
        String(
            "ApplicationToken", "--application-token", "TOKEN", "none",
            "token with which an application node authenticates; set it in the environment or a secret store, because arguments are visible",
            (o, v) => o.ApplicationToken = v),
        String(
            "ApplicationTokenFile", "--application-token-file", "FILE", "none",
            "file with the ApplicationToken, which is read again when it changes", (o, v) => o.ApplicationTokenFile = v),
        String("Listen", "--listen", "HOST:PORT", "", "address on which this node listens for other nodes and clients", (o, v) => o.Listen = v),
        String(
            "Advertise", "--advertise", "HOST:PORT", "Listen", "address that other nodes and clients connect to, if it differs from Listen", (o, v) =>
                o.Advertise = v),
        String("Http", "--http", "HOST:PORT", "", "address of the HTTP API; only the standalone node requires it", (o, v) => o.Http = v),
        String("DynamoDb", "--dynamodb", "HOST:PORT", "none", "address of the Amazon DynamoDB-compatible endpoint", (o, v) => o.DynamoDb = v),
        String(
            "DynamoDbKeys",
            "--dynamodb-keys",
            "FILE",
            "none",
            "file with the access keys that DynamoDB clients must sign requests with: an id and a secret on each line",
            (o, v) => o.DynamoDbKeys = v),
        String("DynamoDbS3", "--dynamodb-s3", "URL", "none", "S3 server that DynamoDB clients can export tables to and import them from", (o, v) =>
            o.DynamoDbS3 = v),
        String(
            "LegacyKeyValueApi", "--legacy-key-value-api", "HOST:PORT", "none",
            "address of the legacy key-value API; env: configure the node from the legacy store's environment variables",
            (o, v) => o.LegacyKeyValueApi = v),
        String(
            "LegacyRaftApi", "--legacy-raft-api", "HOST:PORT", "LegacyKeyValueApi + 1000", "address of the legacy Raft status API",
            (o, v) => o.LegacyRaftApi = v),
        String("LegacyTableApi", "--legacy-table-api", "HOST:PORT", "none", "address of the legacy table API", (o, v) => o.LegacyTableApi = v),
        String(
            "TlsCertificate",
            "--tls-certificate",
            "FILE",
            "none",
            "PEM file with this node's certificate; enables mutual TLS between nodes and for clients",
            (o, v) => o.TlsCertificate = v),
        String("TlsKey", "--tls-key", "FILE", "none", "PEM file with the private key of TlsCertificate", (o, v) => o.TlsKey = v),
        String(
            "TlsAuthority",
            "--tls-authority",
            "FILE",
            "none",
            "PEM file with the certificate authority that signs the certificates of all nodes and clients",
            (o, v) => o.TlsAuthority = v),
        String(
            "TlsMemberName",
            "--tls-member-name",
            "NAME",
            "none",
            "name that every node's certificate contains; without it, each certificate must contain its node's advertised host",
            (o, v) => o.TlsMemberName = v),
        Choice("HttpTls", "--http-tls", Defaults.HttpTls, "whether the HTTP API uses TLS; mutual: also require a client certificate", (o, v) =>
            o.HttpTls = v),
        Flag("Tokens", "--tokens", Defaults.Tokens, "require a token on every endpoint except /health; ClusterSecret implies it", (o, v) =>
            o.Tokens = v),
        Flag("Insecure", "--insecure", Defaults.Insecure, "serve callers without a token beyond loopback, unless the cluster is closed", (o, v) =>
            o.Insecure = v),
        String(
            "AllowedOrigins", "--allowed-origins", "A,B,C", "none",
            "origins whose web pages may call this node, and its further host names; * allows all",
            (o, v) => o.AllowedOrigins = SplitList(v)),
        String(
            "ClusterSecret",
            "--cluster-secret",
            "FILE",
            "none",
            "file with the secret that all nodes share, which turns on TLS and tokens; required beyond loopback",
            (o, v) => o.ClusterSecret = v),
        String(
            "Issuer",
            "--issuer",
            "URL",
            "none",
            "OpenID Connect issuer whose tokens are also accepted, exactly as it appears in its tokens",
            (o, v) => o.Issuer = v),
        String("IssuerAudience", "--issuer-audience", "TEXT", "IssuerClient", "audience that the issuer's tokens must have", (o, v) =>
            o.IssuerAudience = v),
        String(
            "IssuerNameClaim", "--issuer-name-claim", "CLAIM", Defaults.IssuerNameClaim, "claim that identifies the user in the audit log", (o, v) =>
                o.IssuerNameClaim = v),
        String("IssuerRoleClaim", "--issuer-role-claim", "CLAIM", Defaults.IssuerRoleClaim, "claim whose values grant roles to users", (o, v) =>
            o.IssuerRoleClaim = v),
        String(
            "IssuerRoles",
            "--issuer-roles",
            "VALUE=ROLE,…",
            Defaults.IssuerRoles,
            "mapping from the role claim's values to roles, with optional limits; the first match applies",
            (o, v) => o.IssuerRoles = v),
        String("IssuerClient", "--issuer-client", "ID", "none", "client id with which the dashboard signs users in at the issuer", (o, v) =>
            o.IssuerClient = v),
        String("IssuerClientSecret", "--issuer-client-secret", "FILE", "none", "file with the secret of IssuerClient, if it has one", (o, v) =>
            o.IssuerClientSecret = v),
        String("IssuerScope", "--issuer-scope", "TEXT", Defaults.IssuerScope, "scopes that the dashboard requests from the issuer", (o, v) =>
            o.IssuerScope = v),
        String("Roles", "--roles", "A,B,C", "none", "application-defined roles of this node, visible to all other nodes", (o, v) =>
            o.Roles = SplitList(v)),
        String(
            "Zone",
            "--zone",
            "NAME",
            Defaults.Zone,
            "failure zone of this node, such as a rack or data center; nodes in one zone may fail together",
            (o, v) => o.Zone = v),
        String("Application", "--application", "NAME", "the entry assembly's name", "name of the application that this node runs", (o, v) =>
            o.Application = v),
        String(
            "ApplicationVersion",
            "--application-version",
            "TEXT",
            "the entry assembly's version",
            "version of the application, as actorctl status shows it",
            (o, v) => o.ApplicationVersion = v),
        Flag(
            "ClaimsKinds", "--claims-kinds", Defaults.ClaimsKinds,
            "reject the application nodes of other applications that have a kind of this one", (o, v) => o.ClaimsKinds = v),
        String("Seeds", "--seeds", "A,B,C", "", "cluster addresses through which this node discovers the cluster", (o, v) => o.Seeds = SplitList(v)),
        Integer(
            "Expect", "--expect", range: null, "number of nodes that form the initial cluster; must be the same on every node",
            o => o.Expect, (o, v) => o.Expect = v) with { Default = "" },
        String(
            "DataDirectory",
            "--data",
            "DIR",
            "",
            "directory for this node's identity, log and snapshots; memory: keeps them in memory only",
            (o, v) => o.DataDirectory = v),
        Integer(
            "Partitions", "--partitions", Between(1, ActorClusterOptionsValidator.MaxPartitions), "initial number of partitions of the keyspace",
            o => o.Partitions, (o, v) => o.Partitions = v),
        Integer(
            "ReplicationFactor", "--replication-factor", Between(1, ActorClusterOptionsValidator.MaxReplicationFactor),
            "number of replicas of each partition",
            o => o.ReplicationFactor, (o, v) => o.ReplicationFactor = v),
        Choice(
            "TablesOn", "--tables-on", Defaults.TablesOn, "where this node stores table items; without ActorCluster.RocksDb, the default is memory",
            (o, v) => o.TablesOn = v),
        Choice("KeysOn", "--keys-on", Defaults.KeysOn, "where this node stores keys and values", (o, v) => o.KeysOn = v),
        Choice("GrainsOn", "--grains-on", Defaults.GrainsOn, "where this node stores grain state", (o, v) => o.GrainsOn = v),
        Integer(
            "CacheMegabytes", "--cache-megabytes", Between(0, 1_000_000),
            "size of the read cache for state on disk, in MiB; 0: one eighth of the node's memory",
            o => o.CacheMegabytes, (o, v) => o.CacheMegabytes = v),
        Integer(
            "SnapshotEntries", "--snapshot-entries", Between(1, 10_000_000),
            "number of applied entries between snapshots of a group; unless it is set, a group with a large snapshot waits for more",
            o => o.SnapshotEntries, (o, v) => o.SnapshotEntries = v),
        Integer(
            "MaxLogMegabytes", "--max-log-megabytes", Between(512, 1_000_000), "size limit of this node's log, in MiB",
            o => o.MaxLogMegabytes, (o, v) => o.MaxLogMegabytes = v),
        Duration(
            "SyncInterval", "--sync-interval", range: null,
            "minimum interval between log syncs while writes arrive concurrently; writes wait for the sync",
            o => o.SyncInterval, (o, v) => o.SyncInterval = v),
        Flag(
            "BackgroundCollections",
            "--background-collections",
            Defaults.BackgroundCollections,
            "under load, run a full background garbage collection every 18 s, so that no blocking collection pauses the process",
            (o, v) => o.BackgroundCollections = v),
        Duration(
            "ReplicaCheckInterval", "--replica-check-interval", ZeroOrBetween("1s", "1d"),
            "interval between comparisons of a group's replicas; 0s: never",
            o => o.ReplicaCheckInterval, (o, v) => o.ReplicaCheckInterval = v),
        Integer(
            "ReplicaCheckMegabytesPerSecond", "--replica-check-megabytes-per-second", Between(0, 100_000),
            "rate limit on what this node reads for those comparisons, in MiB per second; 0: no limit",
            o => o.ReplicaCheckMegabytesPerSecond, (o, v) => o.ReplicaCheckMegabytesPerSecond = v),
        Duration(
            "LeaveTimeout", "--leave-timeout", Between("1s", "1d"),
            "with OnStop = leave: how long a stopping node waits until no group needs it; after that it stops and remains a member",
            o => o.LeaveTimeout, (o, v) => o.LeaveTimeout = v),
        Duration(
            "LeaderBalanceAfter", "--leader-balance-after", Between("10ms", "1d"),
            "how long a node must be healthy before partition leadership is rebalanced to it",
            o => o.LeaderBalanceAfter, (o, v) => o.LeaderBalanceAfter = v),
        Integer(
            "SplitMegabytes", "--split-megabytes", Between(0, 1_000_000),
            "state size, in MiB, at which a partition is split in two; 0: never split by size",
            o => o.SplitMegabytes, (o, v) => o.SplitMegabytes = v),
        Integer(
            "SplitRequestsPerSecond", "--split-requests-per-second", Between(0, 10_000_000),
            "requests per second that, sustained for ten seconds, cause a partition to be split; 0: never split by load",
            o => o.SplitRequestsPerSecond, (o, v) => o.SplitRequestsPerSecond = v),
        Integer(
            "MergeMegabytes", "--merge-megabytes", Between(1, 100_000),
            "maximum combined state size, in MiB, of two partitions that are merged; capped at half of SplitMegabytes",
            o => o.MergeMegabytes, (o, v) => o.MergeMegabytes = v),
        Duration(
            "MergeAfter", "--merge-after", ZeroOrBetween("1s", "1d"),
            "idle time after which partitions that resulted from a split are merged again; 0s: never",
            o => o.MergeAfter, (o, v) => o.MergeAfter = v),
        String("BackupTo", "--backup-to", "PLACE", "none", "shared folder, or S3 or Azure URL, of the continuous backup", (o, v) =>
            o.BackupTo = v),
        String("BackupKey", "--backup-key", "FILE", "none", "file with the keys that encrypt the continuous backup", (o, v) => o.BackupKey = v),
        Duration(
            "BackupInterval", "--backup-interval", Between("100ms", "1d"), "time between restorable points",
            o => o.BackupInterval, (o, v) => o.BackupInterval = v),
        Duration(
            "BackupRetention", "--backup-retention", Between("1s", "3650d"), "how far back the continuous backup can be restored",
            o => o.BackupRetention, (o, v) => o.BackupRetention = v),
        Flag("BackupTokens", "--backup-tokens", Defaults.BackupTokens, "include the hashes of tokens in the backup", (o, v) => o.BackupTokens = v),
        Flag("StrictWorkflows", "--strict-workflows", Defaults.StrictWorkflows,
            "pause a workflow if a replay gives its steps other values, or if a result is too large", (o, v) => o.StrictWorkflows = v),
        Integer(
            "SnapshotMegabytesPerSecond", "--snapshot-megabytes-per-second", Between(0, 100_000),
            "rate limit on the snapshots that this node sends, in MiB per second; 0: no limit",
            o => o.SnapshotMegabytesPerSecond, (o, v) => o.SnapshotMegabytesPerSecond = v),
        Duration(
            "PlacementInterval", "--placement-interval", Between("10ms", "1d"),
            "how often the coordinator checks whether partitions need different replicas",
            o => o.PlacementInterval, (o, v) => o.PlacementInterval = v),
        Duration(
            "GracePeriod", "--grace-period", Between("1s", "1d"), "how long a member stays Unreachable before it is Removed",
            o => o.GracePeriod, (o, v) => o.GracePeriod = v),
        String(
            "Removal",
            "--removal",
            "POLICY",
            Defaults.Removal,
            "removal policy for unreachable members: grace-period, static-quorum:N or manual; takes effect once all members have the same policy",
            (o, v) => o.Removal = v),
        Duration(
            "Tick", "--tick", Between("5ms", "1s"), "duration of a tick, the unit of Raft's timers",
            o => o.Tick, (o, v) => o.Tick = v),
        Integer(
            "HeartbeatTicks", "--heartbeat-ticks", Between(1, 100), "ticks between a leader's heartbeats",
            o => o.HeartbeatTicks, (o, v) => o.HeartbeatTicks = v),
        Integer(
            "ElectionTicksMin", "--election-ticks-min", range: null, "minimum election timeout in ticks; the maximum is twice as long",
            o => o.ElectionTicksMin, (o, v) => o.ElectionTicksMin = v),
        Flag(
            "LeaseReads",
            "--lease-reads",
            Defaults.LeaseReads,
            "let partition leaders serve reads under a lease, which depends on bounded clock drift",
            (o, v) => o.LeaseReads = v),
        Integer(
            "MaxClockDriftPercent", "--max-clock-drift-percent", Between(1, 100),
            "with lease reads: maximum difference between the clock rates of two nodes, in percent",
            o => o.MaxClockDriftPercent, (o, v) => o.MaxClockDriftPercent = v),
        Integer(
            "LeaderPriority", "--leader-priority", Between(0, 100),
            "nodes with a higher priority are preferred as leaders; 0: lead only if no other node can",
            o => o.LeaderPriority, (o, v) => o.LeaderPriority = v),
        Duration(
            "ProbeInterval", "--probe-interval", Between("20ms", "1m"), "interval between probes of a node",
            o => o.ProbeInterval, (o, v) => o.ProbeInterval = v),
        Integer(
            "ProbeMisses", "--probe-misses", Between(1, 100), "minimum number of consecutive missed probes that make a node Unreachable",
            o => o.ProbeMisses, (o, v) => o.ProbeMisses = v),
        Duration(
            "GossipInterval", "--gossip-interval", Between("20ms", "1m"), "interval between gossip rounds",
            o => o.GossipInterval, (o, v) => o.GossipInterval = v),
        Duration(
            "Quarantine", "--quarantine", Between("1s", "1h"), "how long this node quarantines a node that belongs to another cluster",
            o => o.Quarantine, (o, v) => o.Quarantine = v),
        Flag("Metrics", "--metrics", Defaults.Metrics, "collect metrics and serve them at /metrics", (o, v) => o.Metrics = v),
        Duration(
            "RequestTimeout", "--request-timeout", Between("1ms", "10m"), "timeout of a request that does not specify one",
            o => o.RequestTimeout, (o, v) => o.RequestTimeout = v),
        Duration(
            "GrainIdle", "--grain-idle", Between("1s", "1d"), "idle time after which a grain is deactivated",
            o => o.GrainIdle, (o, v) => o.GrainIdle = v),
        Integer(
            "MaxActivations", "--max-activations", Between(1, 100_000_000), "maximum number of active virtual actors on this node",
            o => o.MaxActivations, (o, v) => o.MaxActivations = v),
        Duration(
            "BackgroundTimeout", "--background-timeout", Between("1s", "1d"),
            "how long the handler of a reminder, a timer, a sent message or a one-way call may run",
            o => o.BackgroundTimeout, (o, v) => o.BackgroundTimeout = v),
        Flag("OriginalExceptions", "--original-exceptions", Defaults.OriginalExceptions,
            "whether this node's grain calls throw framework exceptions and cancellation as themselves", (o, v) => o.OriginalExceptions = v),
        Flag("AllowRepeatedCalls", "--allow-repeated-calls", Defaults.AllowRepeatedCalls,
            "let a handler that runs again with other values repeat its calls, instead of failing", (o, v) => o.AllowRepeatedCalls = v),
        Duration(
            "DeadLetterAfter", "--dead-letter-after", range: null,
            "how long a message or a reminder whose handler fails is retried before it becomes a dead letter",
            o => o.DeadLetterAfter, (o, v) => o.DeadLetterAfter = v),
        Duration(
            "DeploymentWait", "--deployment-wait", range: null,
            "how long a message or a reminder waits for a deployment before it becomes a dead letter; 0s: no limit",
            o => o.DeploymentWait, (o, v) => o.DeploymentWait = v),
        Integer(
            "DeadLetterMegabytes", "--dead-letter-megabytes", range: null, "MiB of dead letters that one partition stores",
            o => o.DeadLetterMegabytes, (o, v) => o.DeadLetterMegabytes = v),
        Integer(
            "BacklogMegabytes", "--backlog-megabytes", range: null,
            "MiB of delayed messages for one kind in one partition, beyond which turns that send more fail",
            o => o.BacklogMegabytes, (o, v) => o.BacklogMegabytes = v),
        Duration(
            "ShutdownTimeout", "--shutdown-timeout", Between("100ms", "10m"),
            "time for each of the two phases of a graceful restart, which takes up to twice this plus StopDelay",
            o => o.ShutdownTimeout, (o, v) => o.ShutdownTimeout = v),
        Choice(
            "OnStop",
            "--on-stop",
            Defaults.OnStop,
            "behavior on SIGTERM; restart: the node remains a member; leave: it first leaves the cluster permanently",
            (o, v) => o.OnStop = v),
        Duration(
            "StopDelay", "--stop-delay", ZeroOrBetween("1ms", "10m"),
            "how long the node continues to serve after /health starts to return 503, so that load balancers can react",
            o => o.StopDelay, (o, v) => o.StopDelay = v),
        Flag(
            "ExitAfterLeave",
            "--exit-after-leave",
            Defaults.ExitAfterLeave,
            "exit when a drain is complete; false: wait to be stopped, so that a supervisor does not restart the node and make it rejoin",
            (o, v) => o.ExitAfterLeave = v),
    ];

    internal static ActorClusterSetting? Find(string field) => All.FirstOrDefault(s => s.Field == field);

    /// <summary>
    /// Reads all settings. Parse errors and validation errors are returned together, so that one startup reports everything. A field that cannot be
    /// parsed is reported only once.
    /// </summary>
    /// <param name="read">Returns the text of a setting, or null if it is not set.</param>
    /// <param name="problems">The settings that are missing or invalid.</param>
    internal static ActorClusterOptions Read(Func<ActorClusterSetting, string?> read, out IReadOnlyList<OptionProblem> problems)
    {
        var options = new ActorClusterOptions();
        problems = Problems(options, Apply(options, read));
        return options;
    }

    /// <summary>
    /// Returns the value of a setting in a configuration section, or null if it is not set. A list can be text ("a,b") or an array. Text takes
    /// precedence, so that an environment variable can override an array in a file.
    /// </summary>
    internal static string? TextOf(IConfiguration section, ActorClusterSetting setting)
    {
        var value = section.GetSection(setting.Field);
        if (value.Value is { Length: > 0 } text) return text;
        var items = value.GetChildren().Select(c => c.Value).OfType<string>().ToArray();
        return items.Length > 0 ? string.Join(',', items) : value.Value;
    }

    /// <summary>Returns the entries of a section that are not settings, and the settings that are objects instead of values or lists.</summary>
    internal static IEnumerable<OptionProblem> UnknownIn(IConfiguration section)
    {
        foreach (var child in section.GetChildren())
        {
            // The value of an unknown entry may be a secret, so it is not reported.
            if (All.FirstOrDefault(s => s.Field.Equals(child.Key, StringComparison.OrdinalIgnoreCase)) is not { } setting)
                yield return new OptionProblem(child.Key, "…", SettingNames.Suggest(child.Key) is { } meant
                    ? $"the name of a setting, probably {meant.Field}"
                    : $"the name of a setting: {string.Join(", ", All.Select(s => s.Field))}");
            else if (child.GetChildren().Any(item => !item.Key.All(char.IsAsciiDigit) || item.GetChildren().Any()))
                yield return new OptionProblem(setting.Field, "{…}", $"{setting.Shape}, not an object");
        }
    }

    /// <summary>Applies the settings that are specified.</summary>
    /// <returns>The values that cannot be parsed.</returns>
    internal static IReadOnlyList<OptionProblem> Apply(ActorClusterOptions options, Func<ActorClusterSetting, string?> read)
    {
        var unread = new List<OptionProblem>();
        foreach (var setting in All)
        {
            if (read(setting) is not { } text) continue;
            if (setting.Set(options, text.Trim())) continue;
            unread.Add(new(setting.Field, text, setting.Shape == TimeText.Shape ? TimeText.ShapeFor(text.Trim()) : setting.Shape));
        }

        return unread;
    }

    /// <summary>Returns the parse errors and the validation errors, in the order of the settings.</summary>
    internal static IReadOnlyList<OptionProblem> Problems(ActorClusterOptions options, IReadOnlyList<OptionProblem> unread, TimeProvider? time = null)
    {
        var known = unread.Select(p => p.Field).ToHashSet(StringComparer.Ordinal);
        return
        [
            .. unread.Concat(ActorClusterOptionsValidator.Check(options, time).Where(p => !known.Contains(p.Field))).OrderBy(p => Position(p.Field)),
        ];
    }

    /// <summary>Parses a duration such as "500ms", "30s", "5m", "1h", "30d" or "00:00:30".</summary>
    internal static bool TryTime(string text, out TimeSpan time) => TimeText.TryRead(text, out time);

    /// <summary>Formats a duration as the shortest text that <see cref="TryTime"/> can parse.</summary>
    internal static string Text(TimeSpan time)
    {
        var ms = (long)time.TotalMilliseconds;
        var (count, unit) = ms switch
        {
            0 => (0, "s"),
            _ when ms % 3_600_000 == 0 => (ms / 3_600_000, "h"),
            _ when ms % 60_000 == 0 => (ms / 60_000, "m"),
            _ when ms % 1000 == 0 => (ms / 1000, "s"),
            _ => (ms, "ms"),
        };
        return string.Create(CultureInfo.InvariantCulture, $"{count}{unit}");
    }

    static int Position(string field)
    {
        for (var i = 0; i < All.Count; i++)
        {
            if (All[i].Field == field) return i;
        }

        return All.Count;
    }

    static string Text(int value) => value.ToString(CultureInfo.InvariantCulture);

    static string[] SplitList(string text) => text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    static ActorClusterSetting String(
        string field, string option, string placeholder, string byDefault, string meaning, Action<ActorClusterOptions, string> set) =>
        new(field, option, placeholder, byDefault, meaning, (o, text) => { set(o, text); return true; }, "text");

    static ActorClusterSetting Integer(
        string field, string option, SettingRange<int>? range, string meaning,
        Func<ActorClusterOptions, int> get, Action<ActorClusterOptions, int> set) =>
        new(field, option, "N", Text(get(Defaults)), meaning, (o, text) =>
        {
            if (!int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value)) return false;
            set(o, value);
            return true;
        }, Whole)
        {
            CheckRange = o => range?.Invoke(field, get(o)),
        };

    static ActorClusterSetting Flag(string field, string option, bool byDefault, string meaning, Action<ActorClusterOptions, bool> set) =>
        new(field, option, "true|false", byDefault ? "true" : "false", meaning, (o, text) =>
        {
            if (FlagOf(text) is not { } value) return false;
            set(o, value);
            return true;
        }, "true or false");

    /// <summary>Reads the common spellings of a flag, and returns null for any other text.</summary>
    internal static bool? FlagOf(string text) => text.Trim().ToLowerInvariant() switch
    {
        "true" or "yes" or "on" or "1" => true,
        "false" or "no" or "off" or "0" => false,
        _ => null,
    };

    static ActorClusterSetting Choice<T>(string field, string option, T byDefault, string meaning, Action<ActorClusterOptions, T> set)
        where T : struct, Enum
    {
        var names = Enum.GetNames<T>().Select(n => n.ToLowerInvariant()).ToArray();
        return new(field, option, string.Join('|', names), byDefault.ToString().ToLowerInvariant(), meaning, (o, text) =>
        {
            if (!names.Contains(text, StringComparer.OrdinalIgnoreCase)) return false; // Enum.Parse would also accept numbers
            set(o, Enum.Parse<T>(text, ignoreCase: true));
            return true;
        }, string.Join(" or ", names));
    }

    static ActorClusterSetting Duration(
        string field, string option, SettingRange<TimeSpan>? range, string meaning,
        Func<ActorClusterOptions, TimeSpan> get, Action<ActorClusterOptions, TimeSpan> set) =>
        new(field, option, "TIME", Text(get(Defaults)), meaning, (o, text) =>
        {
            if (!TryTime(text, out var value)) return false;
            set(o, value);
            return true;
        }, TimeText.Shape)
        {
            CheckRange = o => range?.Invoke(field, get(o)),
        };
}
