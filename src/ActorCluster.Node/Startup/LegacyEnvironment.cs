using System.Globalization;

namespace ActorCluster.Node.Startup;

/// <summary>
/// Translates the legacy key-value store's environment variables into node settings, so that its start scripts start an ActorCluster cluster:
/// <c>KVSTORE_PORT</c> or <c>PORT</c>, <c>RAFT_PORT</c>, <c>NODE_ID</c>, <c>PEERS</c>, <c>RAFT_DATA_DIR</c> and <c>RAFT_SNAPSHOT_THRESHOLD</c>. The
/// functions are pure.
/// </summary>
static class LegacyEnvironment
{
    /// <summary>The value of <c>--legacy-key-value-api</c> that enables these variables.</summary>
    public const string Name = "env";

    /// <summary>The offsets of the ports that the legacy store did not have: the cluster port and the HTTP API.</summary>
    const int ClusterDistance = 1000;

    const int HttpDistance = 3000;

    /// <summary>Returns the settings by field name.</summary>
    /// <param name="environment">Returns a variable's value, or null.</param>
    /// <param name="machine">The name of this machine.</param>
    /// <param name="problems">Receives the parse errors.</param>
    public static IReadOnlyDictionary<string, string> Read(Func<string, string?> environment, string machine, List<string> problems)
    {
        var port = Number("KVSTORE_PORT") ?? Number("PORT") ?? 8080;
        var raft = Number("RAFT_PORT") ?? port + 1000;
        var name = Text("NODE_ID") ?? string.Create(CultureInfo.InvariantCulture, $"node-{port}");
        var peers = PeersOf(Text("PEERS") ?? "", problems);
        var isHere = peers.TrueForAll(peer => peer.Host == Loopback);
        var own = peers.Find(peer => peer.Port == raft && (peer.Host == Loopback || peer.Host == name || peer.Host == machine));
        if (own == default) own = new HostPort(isHere ? Loopback : machine, raft);
        peers.Remove(own);
        var cluster = peers.Append(own).Select(peer => (peer with { Port = peer.Port + ClusterDistance }).ToString()).Order(StringComparer.Ordinal)
            .ToArray();
        return new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["Name"] = name,
            ["LegacyKeyValueApi"] = Listen(port),
            ["LegacyRaftApi"] = Listen(raft),
            ["Listen"] = Listen(raft + ClusterDistance),
            ["Advertise"] = (own with { Port = raft + ClusterDistance }).ToString(),
            ["Http"] = Listen(port + HttpDistance),
            ["Seeds"] = string.Join(',', cluster),
            ["Expect"] = Written(cluster.Length),
            ["DataDirectory"] = Path.Combine(Text("RAFT_DATA_DIR") ?? "./data", name),
            ["SnapshotEntries"] = Written(Number("RAFT_SNAPSHOT_THRESHOLD") ?? 50),

            // The legacy store had a single group, whose leader changed only when it failed.
            ["Partitions"] = "1",
            ["SplitMegabytes"] = "0",
            ["LeaderBalanceAfter"] = "24h",
        };

        string Listen(int at) => string.Create(CultureInfo.InvariantCulture, $"{(isHere ? Loopback : "0.0.0.0")}:{at}");

        string? Text(string variable) => environment(variable)?.Trim() is { Length: > 0 } text ? text : null;

        int? Number(string variable)
        {
            if (Text(variable) is not { } text) return null;
            if (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)) return number;
            problems.Add($"{variable} is \"{text}\"; expected a whole number");
            return null;
        }
    }

    const string Loopback = "127.0.0.1";

    static string Written(int number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>Parses the peers. Each is the host:port of a node's Raft endpoint, or a URL that contains it.</summary>
    static List<HostPort> PeersOf(string text, List<string> problems)
    {
        var peers = new List<HostPort>();
        foreach (var item in text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            var scheme = item.IndexOf("://", StringComparison.Ordinal);
            if (!HostPort.TryParse(item[(scheme < 0 ? 0 : scheme + 3)..].TrimEnd('/'), out var peer))
                problems.Add($"PEERS contains \"{item}\"; expected the host:port of each node's Raft endpoint, separated by commas");
            else if (peer.Host is "localhost") peers.Add(peer with { Host = Loopback });
            else peers.Add(peer);
        }

        return [.. peers.Distinct()];
    }
}
