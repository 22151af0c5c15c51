namespace ActorCluster.Cli.Dev;

/// <summary>Translates the flags of the standalone node into the configuration of an application that hosts a node.</summary>
static class NodeFlags
{
    /// <summary>
    /// The node's settings, except those that <see cref="DevPlan"/> chooses for each node. actorctl does not reference the server, so a test compares
    /// this list with the server's.
    /// </summary>
    static readonly string[] Settings =
    [
        "Insecure", "Storage", "ApplicationToken", "ApplicationTokenFile", "ClaimsKinds",
        "Advertise", "DynamoDb", "DynamoDbKeys", "DynamoDbS3", "LegacyKeyValueApi", "LegacyRaftApi", "LegacyTableApi",
        "TlsCertificate", "TlsKey", "TlsAuthority",
        "TlsMemberName", "HttpTls", "Tokens", "AllowedOrigins", "ClusterSecret", "Issuer", "IssuerAudience", "IssuerNameClaim", "IssuerRoleClaim",
        "IssuerRoles", "IssuerClient", "IssuerClientSecret", "IssuerScope", "Roles", "Zone", "Application", "ApplicationVersion",
        "Partitions", "ReplicationFactor", "TablesOn",
        "KeysOn", "GrainsOn", "CacheMegabytes", "SnapshotEntries", "MaxLogMegabytes", "SyncInterval", "BackgroundCollections",
        "ReplicaCheckInterval", "ReplicaCheckMegabytesPerSecond",
        "LeaveTimeout", "LeaderBalanceAfter", "SplitMegabytes", "SplitRequestsPerSecond", "MergeMegabytes", "MergeAfter",
        "SnapshotMegabytesPerSecond", "PlacementInterval", "GracePeriod", "Removal", "Tick", "HeartbeatTicks", "ElectionTicksMin", "LeaseReads",
        "MaxClockDriftPercent", "LeaderPriority", "ProbeInterval", "ProbeMisses", "GossipInterval", "Quarantine", "Metrics", "RequestTimeout",
        "GrainIdle", "MaxActivations", "BackgroundTimeout", "OriginalExceptions", "AllowRepeatedCalls",
        "DeadLetterAfter", "DeploymentWait", "DeadLetterMegabytes", "BacklogMegabytes", "ShutdownTimeout", "OnStop",
        "StopDelay", "ExitAfterLeave", "BackupTo", "BackupKey", "BackupInterval", "BackupRetention", "BackupTokens", "StrictWorkflows",
    ];

    /// <summary>Returns a configuration variable for each setting, which has the form <c>--flag VALUE</c> or <c>--flag=VALUE</c>.</summary>
    /// <exception cref="ArgumentException">A setting has no value.</exception>
    public static IEnumerable<(string Name, string Value)> VariablesOf(string[] arguments)
    {
        for (var i = 0; i < arguments.Length; i++)
        {
            var parts = arguments[i].Split('=', 2);
            if (!IsFlag(parts[0])) continue;
            var name = parts[0].Replace("-", "", StringComparison.Ordinal);
            if (Array.Find(Settings, known => known.Equals(name, StringComparison.OrdinalIgnoreCase)) is not { } setting) continue;
            var value = parts.Length == 2 ? parts[1]
                : i + 1 < arguments.Length && !IsFlag(arguments[i + 1]) ? arguments[++i]
                : throw new ArgumentException($"the node setting {parts[0]} has no value; expected {parts[0]} VALUE");
            yield return ($"ActorCluster__{setting}", value);
        }
    }

    static bool IsFlag(string argument) => argument.StartsWith("--", StringComparison.Ordinal);
}
