using System.Globalization;
using System.Net;
using ActorCluster.Benchmarks.Load;
using ActorCluster.Protocol;

namespace ActorCluster.Benchmarks.Systems;

/// <summary>Local ActorCluster nodes, driven through the HTTP API.</summary>
sealed class ActorClusterSystem : KvSystem
{
    /// <summary>Prepares three standalone nodes.</summary>
    public ActorClusterSystem(string nodeDll, string directory, int partitions)
        : this(_ => [nodeDll], ServerProcess.FreeEndpoints(6), directory, partitions)
    {
    }

    /// <summary>Prepares the nodes of a program that accepts the standalone node's flags.</summary>
    /// <param name="program">Returns the assembly and the first arguments for the node with the given index.</param>
    /// <param name="ports">The cluster port of each node, followed by the HTTP port of each node.</param>
    /// <param name="directory">The parent of the data directories.</param>
    /// <param name="partitions">The number of partitions.</param>
    /// <param name="applicationNodes">How many of the nodes, at the end, are not members.</param>
    public ActorClusterSystem(Func<int, string[]> program, IPEndPoint[] ports, string directory, int partitions, int applicationNodes = 0)
    {
        var nodes = ports.Length / 2;
        Addresses = [.. ports.Take(nodes - applicationNodes).Select(p => p.ToString())];
        var seeds = string.Join(',', Addresses);
        Servers =
        [
            .. Enumerable.Range(0, nodes).Select(i =>
            {
                var name = string.Create(CultureInfo.InvariantCulture, $"n{i + 1}");
                return new ServerProcess(name, ports[nodes + i], Path.Combine(directory, name + ".log"), "dotnet",
                [
                    .. program(i), "--name", name, "--listen", ports[i].ToString(), "--http", ports[nodes + i].ToString(), "--seeds", seeds,
                    "--expect", Addresses.Count.ToString(CultureInfo.InvariantCulture), "--data", Path.Combine(directory, name),
                    "--partitions", partitions.ToString(CultureInfo.InvariantCulture),
                ]);
            }),
        ];
    }

    public override string Name => "ActorCluster";

    public override IReadOnlyList<ServerProcess> Servers { get; }

    /// <summary>Where .NET clients connect.</summary>
    public IReadOnlyList<string> Addresses { get; }

    /// <summary>Gets whether a node that serves requests but reports a warning, such as a slow sync during startup, counts as started.</summary>
    public bool AcceptsWarnings { get; init; }

    /// <summary>Gets the cluster's secret, or null if the nodes require no token.</summary>
    public string? Secret { get; init; }

    public override byte[] Put(string key, byte[] value) => Workload.Http("PUT", "/v1/kv/" + key, "application/octet-stream", value);

    public override byte[] Get(string key) => Workload.Http("GET", "/v1/kv/" + key, "", []);

    protected override async Task<bool> IsHealthyAsync(IPEndPoint server, CancellationToken ct)
    {
        using var health = await AskAsync(server, Workload.Http("GET", "/health", "", []), ct);
        var status = health.RootElement.GetProperty("status").GetString();
        return status == "Healthy" || (AcceptsWarnings && status == "Degraded");
    }

    public override async Task<(ServerProcess Leader, string Key)> FindLeaderAsync(IReadOnlyList<string> keys, CancellationToken ct)
    {
        var (leader, key, _) = await FindLedPartitionAsync(keys, ct);
        return (leader, key);
    }

    /// <summary>Waits until every partition has a leader that the first node knows of.</summary>
    public async Task WaitAllLedAsync(CancellationToken ct)
    {
        while ((await PartitionsAsync(ct)).Any(p => string.IsNullOrEmpty(p.Leader))) await Task.Delay(TimeSpan.FromMilliseconds(200), ct);
    }

    /// <summary>Returns the number of partitions that each node leads.</summary>
    public async Task<int[]> LeaderCountsAsync(CancellationToken ct)
    {
        var partitions = await PartitionsAsync(ct);
        return [.. Servers.Select(server => partitions.Count(p => p.Leader == server.Name))];
    }

    /// <summary>Returns the number of replicas that are awake, on all nodes. The others have no ticks and no messages.</summary>
    public async Task<int> AwakeReplicasAsync(CancellationToken ct)
    {
        var awake = 0;
        foreach (var server in Servers)
        {
            using var response = await AskAsync(server.Http, Workload.Http("GET", "/v1/groups", "", []), ct);
            var groups = response.RootElement.GetProperty("groups").EnumerateArray();
            awake += groups.Count(group => !(group.TryGetProperty("asleep", out var asleep) && asleep.GetBoolean()));
        }

        return awake;
    }

    /// <summary>Returns a function that maps a key to the leader of its partition.</summary>
    public async Task<Func<string, string?>> LeadersAsync(CancellationToken ct)
    {
        var partitions = await PartitionsAsync(ct);
        return key => partitions.FindLast(p => p.FirstHash <= StableHash.Of(key))!.Leader;
    }

    /// <summary>The node that leads most partitions, a key of one of them, and its group.</summary>
    public async Task<(ServerProcess Leader, string Key, ulong Group)> FindLedPartitionAsync(IReadOnlyList<string> keys, CancellationToken ct)
    {
        var partitions = await PartitionsAsync(ct);
        var name = partitions.GroupBy(p => p.Leader, StringComparer.Ordinal).OrderByDescending(g => g.Count()).First().Key;
        var key = keys.First(k => PartitionOf(k).Leader == name);
        return (Servers.Single(s => s.Name == name), key, PartitionOf(key).Group);

        LedPartition PartitionOf(string key) => partitions.FindLast(p => p.FirstHash <= StableHash.Of(key))!;
    }

    async Task<List<LedPartition>> PartitionsAsync(CancellationToken ct)
    {
        using var answer = await AskAsync(Servers[0].Http, Workload.Http("GET", "/v1/partitions", "", [], Secret), ct);
        return
        [
            .. answer.RootElement.GetProperty("partitions").EnumerateArray()
                .Select(p => new LedPartition(
                    ulong.Parse(
                        p.GetProperty("partition").GetProperty("firstHash").GetString()!.Replace("-", "0", StringComparison.Ordinal),
                        NumberStyles.HexNumber,
                        CultureInfo.InvariantCulture),
                    ulong.Parse(p.GetProperty("partition").GetProperty("group").ToString(), NumberStyles.None, CultureInfo.InvariantCulture),
                    p.GetProperty("leaderName").GetString()))
                .OrderBy(p => p.FirstHash),
        ];
    }

    sealed record LedPartition(ulong FirstHash, ulong Group, string? Leader);
}
