using System.Globalization;
using ActorCluster.Protocol;
using Microsoft.Extensions.Configuration;

namespace ActorCluster;

/// <summary>One setting: what it is called everywhere, what it means, and how its text is read.</summary>
/// <param name="Field">Name in <see cref="ActorClusterOptions"/> and in a configuration file's section.</param>
/// <param name="Option">Name on the command line.</param>
/// <param name="Placeholder">What stands for the value in help.</param>
/// <param name="Default">The default as text; empty when the setting must be given.</param>
/// <param name="Meaning">For people.</param>
/// <param name="Set">Reads the text into the options; false when it cannot be read.</param>
/// <param name="Shape">What the text must look like.</param>
public sealed record ActorClusterSetting(
    string Field,
    string Option,
    string Placeholder,
    string Default,
    string Meaning,
    Func<ActorClusterOptions, string, bool> Set,
    string Shape)
{
    /// <summary>Name of the environment variable.</summary>
    public string Variable { get; } = "ACTORCLUSTER_" + Option[2..].Replace('-', '_').ToUpperInvariant();
}

/// <summary>The one table of all settings: command line, environment, files, help and documentation read it.</summary>
public static class ActorClusterSettings
{
    const string Whole = "a whole number";

    static readonly ActorClusterOptions Defaults = new();

    public static IReadOnlyList<ActorClusterSetting> All { get; } =
    [
        String("Name", "--name", "NAME", "", "name of this node, unique in the cluster", (o, v) => o.Name = v),
        String("Listen", "--listen", "HOST:PORT", "", "where other nodes and clients reach this node", (o, v) => o.Listen = v),
        String("Advertise", "--advertise", "HOST:PORT", "Listen", "what others call, when it differs from Listen", (o, v) => o.Advertise = v),
        String("Http", "--http", "HOST:PORT", "", "where the HTTP API listens", (o, v) => o.Http = v),
        String("DynamoDb", "--dynamodb", "HOST:PORT", "none", "where tables are served to clients of Amazon DynamoDB", (o, v) => o.DynamoDb = v),
        String("DynamoDbKeys", "--dynamodb-keys", "FILE", "none", "file with the access keys that those clients must sign with: an id and a secret in each line", (o, v) => o.DynamoDbKeys = v),
        String("DynamoDbS3", "--dynamodb-s3", "URL", "none", "S3 server that those clients can export tables to and import them from", (o, v) => o.DynamoDbS3 = v),
        String("OlderKeys", "--older-keys", "HOST:PORT", "none", "where keys are served as an older key-value store served them; env: by that store's variables", (o, v) => o.OlderKeys = v),
        String("OlderRaft", "--older-raft", "HOST:PORT", "OlderKeys + 1000", "where that store's Raft status is served", (o, v) => o.OlderRaft = v),
        String("OlderTables", "--older-tables", "HOST:PORT", "none", "where tables are served as an older table store served them", (o, v) => o.OlderTables = v),
        String("TlsCertificate", "--tls-certificate", "FILE", "none", "PEM file with this node's certificate; with it, everything between nodes and from clients is mutual TLS", (o, v) => o.TlsCertificate = v),
        String("TlsKey", "--tls-key", "FILE", "none", "PEM file with that certificate's private key", (o, v) => o.TlsKey = v),
        String("TlsAuthority", "--tls-authority", "FILE", "none", "PEM file with the authority that signs the certificates of all nodes and clients", (o, v) => o.TlsAuthority = v),
        String("TlsMemberName", "--tls-member-name", "NAME", "none", "name that the certificates of all nodes have; without it each has the host by which others call its node", (o, v) => o.TlsMemberName = v),
        Choice("HttpTls", "--http-tls", Defaults.HttpTls, "whether the HTTP API speaks TLS; mutual: only with callers that have a certificate", (o, v) => o.HttpTls = v),
        Flag("Tokens", "--tokens", Defaults.Tokens, "callers need a token, for everything but /health", (o, v) => o.Tokens = v),
        String("ClusterSecret", "--cluster-secret", "FILE", "none", "file with a secret that all nodes have; with Tokens it tells nodes from clients where there is no TLS", (o, v) => o.ClusterSecret = v),
        String("Issuer", "--issuer", "URL", "none", "issuer of OpenID Connect whose people may call too, as it is in its tokens", (o, v) => o.Issuer = v),
        String("IssuerAudience", "--issuer-audience", "TEXT", "IssuerClient", "for whom a token of the issuer must be", (o, v) => o.IssuerAudience = v),
        String("IssuerNameClaim", "--issuer-name-claim", "CLAIM", Defaults.IssuerNameClaim, "claim of such a token that says whose it is, for the audit log", (o, v) => o.IssuerNameClaim = v),
        String("IssuerRoleClaim", "--issuer-role-claim", "CLAIM", Defaults.IssuerRoleClaim, "claim whose values give people their roles", (o, v) => o.IssuerRoleClaim = v),
        String("IssuerRoles", "--issuer-roles", "VALUE=ROLE,…", Defaults.IssuerRoles, "what those values give, and what it is limited to; the first one that somebody has counts", (o, v) => o.IssuerRoles = v),
        String("IssuerClient", "--issuer-client", "ID", "none", "client's id at the issuer with which the dashboard signs people in there", (o, v) => o.IssuerClient = v),
        String("IssuerClientSecret", "--issuer-client-secret", "FILE", "none", "file with the secret of that client, if it has one", (o, v) => o.IssuerClientSecret = v),
        String("IssuerScope", "--issuer-scope", "TEXT", Defaults.IssuerScope, "what the dashboard asks the issuer for", (o, v) => o.IssuerScope = v),
        String("Roles", "--roles", "A,B,C", "none", "what this node is there for, told to all others", (o, v) => o.Roles = SplitList(v)),
        String("Zone", "--zone", "NAME", Defaults.Zone, "rack or data centre of this node: nodes of one zone may be lost together", (o, v) => o.Zone = v),
        String("Seeds", "--seeds", "A,B,C", "", "cluster addresses to find the cluster through", (o, v) => o.Seeds = SplitList(v)),
        Integer("Expect", "--expect", "", "nodes that form the first cluster together, the same on each", (o, v) => o.Expect = v),
        String("DataDirectory", "--data", "DIR", "", "directory of this node's identity, log and snapshots; memory: keeps them in memory only", (o, v) => o.DataDirectory = v),
        Integer("Partitions", "--partitions", Text(Defaults.Partitions), "partitions of the key space that the cluster begins with", (o, v) => o.Partitions = v),
        Integer("ReplicationFactor", "--replication-factor", Text(Defaults.ReplicationFactor), "replicas of a partition", (o, v) => o.ReplicationFactor = v),
        Choice("TablesOn", "--tables-on", Defaults.TablesOn, "where this node keeps the items of tables", (o, v) => o.TablesOn = v),
        Choice("KeysOn", "--keys-on", Defaults.KeysOn, "where this node keeps keys and values", (o, v) => o.KeysOn = v),
        Choice("GrainsOn", "--grains-on", Defaults.GrainsOn, "where this node keeps the states of grains", (o, v) => o.GrainsOn = v),
        Integer("CacheMegabytes", "--cache-megabytes", Text(Defaults.CacheMegabytes), "MiB of memory for what is read of the state on disk; 0 is an eighth of the node's memory", (o, v) => o.CacheMegabytes = v),
        Integer("SnapshotEntries", "--snapshot-entries", Text(Defaults.SnapshotEntries), "applied entries between snapshots of a group", (o, v) => o.SnapshotEntries = v),
        Integer("MaxLogMegabytes", "--max-log-megabytes", Text(Defaults.MaxLogMegabytes), "MiB that the log of this node is held to", (o, v) => o.MaxLogMegabytes = v),
        Duration("SyncInterval", "--sync-interval", Defaults.SyncInterval, "shortest time between syncs of the log while writes come side by side; they wait for it", (o, v) => o.SyncInterval = v),
        Flag("BackgroundCollections", "--background-collections", Defaults.BackgroundCollections, "under load, collect all garbage in the background every 18 s, so that no full collection stops the process", (o, v) => o.BackgroundCollections = v),
        Duration("ReplicaCheckInterval", "--replica-check-interval", Defaults.ReplicaCheckInterval, "time between comparisons of a group's replicas; 0s: never", (o, v) => o.ReplicaCheckInterval = v),
        Duration("LeaveTimeout", "--leave-timeout", Defaults.LeaveTimeout, "with OnStop = leave: how long a node that stops waits until no group needs it; then it stops as a member", (o, v) => o.LeaveTimeout = v),
        Duration("LeaderBalanceAfter", "--leader-balance-after", Defaults.LeaderBalanceAfter, "how long a node must have been well before it is handed the partitions that it should lead", (o, v) => o.LeaderBalanceAfter = v),
        Integer("SplitMegabytes", "--split-megabytes", Text(Defaults.SplitMegabytes), "MiB of state from which a partition is split in two; 0: not for its size", (o, v) => o.SplitMegabytes = v),
        Integer("SplitRequestsPerSecond", "--split-requests-per-second", Text(Defaults.SplitRequestsPerSecond), "requests a second from which a partition is split when they go on for ten seconds; 0: not for its load", (o, v) => o.SplitRequestsPerSecond = v),
        Integer("MergeMegabytes", "--merge-megabytes", Text(Defaults.MergeMegabytes), "MiB of state that two partitions may have together to be merged, and never more than half of SplitMegabytes", (o, v) => o.MergeMegabytes = v),
        Duration("MergeAfter", "--merge-after", Defaults.MergeAfter, "time without load after which partitions that came out of one by splits are merged again; 0s: never", (o, v) => o.MergeAfter = v),
        Integer("SnapshotMegabytesPerSecond", "--snapshot-megabytes-per-second", Text(Defaults.SnapshotMegabytesPerSecond), "MiB of snapshots that this node sends in a second; 0 is no limit", (o, v) => o.SnapshotMegabytesPerSecond = v),
        Duration("PlacementInterval", "--placement-interval", Defaults.PlacementInterval, "how often the coordinator looks whether partitions need other replicas", (o, v) => o.PlacementInterval = v),
        Duration("GracePeriod", "--grace-period", Defaults.GracePeriod, "time from Unreachable to Removed", (o, v) => o.GracePeriod = v),
        String("Removal", "--removal", "POLICY", Defaults.Removal, "who removes unreachable members: grace-period, static-quorum:N or manual; in force is what all members ask for", (o, v) => o.Removal = v),
        Duration("Tick", "--tick", Defaults.Tick, "unit of Raft's timers", (o, v) => o.Tick = v),
        Integer("HeartbeatTicks", "--heartbeat-ticks", Text(Defaults.HeartbeatTicks), "ticks between a leader's heartbeats", (o, v) => o.HeartbeatTicks = v),
        Integer("ElectionTicksMin", "--election-ticks-min", Text(Defaults.ElectionTicksMin), "shortest election timeout in ticks; the longest is twice that", (o, v) => o.ElectionTicksMin = v),
        Flag("LeaseReads", "--lease-reads", Defaults.LeaseReads, "leaders of partitions answer reads by a lease that depends on clocks", (o, v) => o.LeaseReads = v),
        Integer("MaxClockDriftPercent", "--max-clock-drift-percent", Text(Defaults.MaxClockDriftPercent), "with lease reads: bound on the difference in speed of two nodes' clocks", (o, v) => o.MaxClockDriftPercent = v),
        Integer("LeaderPriority", "--leader-priority", Text(Defaults.LeaderPriority), "nodes of higher priority should lead; 0: only when nobody else can", (o, v) => o.LeaderPriority = v),
        Duration("ProbeInterval", "--probe-interval", Defaults.ProbeInterval, "time between probes of a node", (o, v) => o.ProbeInterval = v),
        Integer("ProbeMisses", "--probe-misses", Text(Defaults.ProbeMisses), "fewest probes missed in a row that make a node Unreachable", (o, v) => o.ProbeMisses = v),
        Duration("GossipInterval", "--gossip-interval", Defaults.GossipInterval, "time between gossip rounds", (o, v) => o.GossipInterval = v),
        Duration("Quarantine", "--quarantine", Defaults.Quarantine, "how long this node keeps away from a node of another cluster", (o, v) => o.Quarantine = v),
        Flag("Metrics", "--metrics", Defaults.Metrics, "gather metrics and serve them at /metrics", (o, v) => o.Metrics = v),
        Duration("RequestTimeout", "--request-timeout", Defaults.RequestTimeout, "deadline of a request that brings none", (o, v) => o.RequestTimeout = v),
        Duration("GrainIdle", "--grain-idle", Defaults.GrainIdle, "idle time after which a grain is unloaded", (o, v) => o.GrainIdle = v),
        Integer("MaxActivations", "--max-activations", Text(Defaults.MaxActivations), "most virtual actors that are loaded on this node", (o, v) => o.MaxActivations = v),
        Duration("ShutdownTimeout", "--shutdown-timeout", Defaults.ShutdownTimeout, "longest clean shutdown", (o, v) => o.ShutdownTimeout = v),
        Choice("OnStop", "--on-stop", Defaults.OnStop, "what SIGTERM means: restart: the node will be back and stays a member; leave: it leaves the cluster for good first", (o, v) => o.OnStop = v),
        Duration("StopDelay", "--stop-delay", Defaults.StopDelay, "how long the node serves on after its /health has turned 503, for load balancers to notice", (o, v) => o.StopDelay = v),
    ];

    public static ActorClusterSetting? Find(string field) => All.FirstOrDefault(s => s.Field == field);

    /// <summary>
    /// Reads all settings. What cannot be read and what is not allowed comes back together, so that one start names
    /// everything; a field whose text cannot be read is not reported a second time.
    /// </summary>
    /// <param name="read">The text of a setting, or null when nobody gave it.</param>
    /// <param name="problems">Everything missing or wrong.</param>
    public static ActorClusterOptions Read(Func<ActorClusterSetting, string?> read, out IReadOnlyList<OptionProblem> problems)
    {
        var options = new ActorClusterOptions();
        problems = Problems(options, Apply(options, read));
        return options;
    }

    /// <summary>
    /// What a section of a configuration says of a setting; null: nothing. A list may be written as text ("a,b") or as an array. Text comes first: that is how a
    /// variable replaces the array of a file.
    /// </summary>
    public static string? TextOf(IConfiguration section, ActorClusterSetting setting)
    {
        var value = section.GetSection(setting.Field);
        if (value.Value is { Length: > 0 } text) return text;
        var items = value.GetChildren().Select(c => c.Value).OfType<string>().ToArray();
        return items.Length > 0 ? string.Join(',', items) : value.Value;
    }

    /// <summary>What a section of a configuration names that is no setting.</summary>
    public static IEnumerable<OptionProblem> UnknownIn(IConfiguration section) =>
        from child in section.GetChildren()
        where !All.Any(s => s.Field.Equals(child.Key, StringComparison.OrdinalIgnoreCase))
        select new OptionProblem(child.Key, child.Value ?? "…", $"a setting that there is: {string.Join(", ", All.Select(s => s.Field))}");

    /// <summary>Sets what was given.</summary>
    /// <returns>What cannot be read.</returns>
    internal static IReadOnlyList<OptionProblem> Apply(ActorClusterOptions options, Func<ActorClusterSetting, string?> read)
    {
        var unread = new List<OptionProblem>();
        foreach (var setting in All)
        {
            if (read(setting) is not { } text) continue;
            if (!setting.Set(options, text.Trim())) unread.Add(new(setting.Field, text, setting.Shape));
        }

        return unread;
    }

    /// <summary>What could not be read, with all that is not allowed, in the order of the settings.</summary>
    internal static IReadOnlyList<OptionProblem> Problems(ActorClusterOptions options, IReadOnlyList<OptionProblem> unread, TimeProvider? time = null)
    {
        var known = unread.Select(p => p.Field).ToHashSet(StringComparer.Ordinal);
        return [.. unread.Concat(ActorClusterOptionsValidator.Check(options, time).Where(p => !known.Contains(p.Field))).OrderBy(p => Position(p.Field))];
    }

    /// <summary>Reads "500ms", "30s", "5m", "1h", "00:00:30".</summary>
    public static bool TryTime(string text, out TimeSpan time) => TimeText.TryRead(text, out time);

    /// <summary>The shortest text that <see cref="TryTime"/> reads back.</summary>
    public static string Text(TimeSpan time)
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

    static ActorClusterSetting String(string field, string option, string placeholder, string byDefault, string meaning, Action<ActorClusterOptions, string> set) =>
        new(field, option, placeholder, byDefault, meaning, (o, text) => { set(o, text); return true; }, "text");

    static ActorClusterSetting Integer(string field, string option, string byDefault, string meaning, Action<ActorClusterOptions, int> set) =>
        new(field, option, "N", byDefault, meaning, (o, text) =>
        {
            if (!int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value)) return false;
            set(o, value);
            return true;
        }, Whole);

    static ActorClusterSetting Flag(string field, string option, bool byDefault, string meaning, Action<ActorClusterOptions, bool> set) =>
        new(field, option, "true|false", byDefault ? "true" : "false", meaning, (o, text) =>
        {
            if (!bool.TryParse(text, out var value)) return false;
            set(o, value);
            return true;
        }, "true or false");

    static ActorClusterSetting Choice<T>(string field, string option, T byDefault, string meaning, Action<ActorClusterOptions, T> set) where T : struct, Enum
    {
        var names = Enum.GetNames<T>().Select(n => n.ToLowerInvariant()).ToArray();
        return new(field, option, string.Join('|', names), byDefault.ToString().ToLowerInvariant(), meaning, (o, text) =>
        {
            if (!names.Contains(text, StringComparer.OrdinalIgnoreCase)) return false; // the parser would take numbers too
            set(o, Enum.Parse<T>(text, ignoreCase: true));
            return true;
        }, string.Join(" or ", names));
    }

    static ActorClusterSetting Duration(string field, string option, TimeSpan byDefault, string meaning, Action<ActorClusterOptions, TimeSpan> set) =>
        new(field, option, "TIME", Text(byDefault), meaning, (o, text) =>
        {
            if (!TryTime(text, out var value)) return false;
            set(o, value);
            return true;
        }, TimeText.Shape);
}
