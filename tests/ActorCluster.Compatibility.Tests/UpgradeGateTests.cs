using System.Net;
using ActorCluster.Compatibility.Tests.Fixture;
using ActorCluster.Protocol;
using ActorCluster.Raft.Storage;
using Xunit.Abstractions;

namespace ActorCluster.Compatibility.Tests;

/// <summary>An operator upgrades node by node from a release that is too old for that.</summary>
[Collection(nameof(ApplicationCluster))]
public sealed class UpgradeGateTests(ITestOutputHelper output) : IDisposable
{
    const int Size = 3, Partitions = 3, KeysPerRound = 20;

    readonly string _directory = Directory.CreateTempSubdirectory("actorcluster-gate-").FullName;
    readonly string[] _addresses = Ports.TakeAddresses(Size);
    readonly string[] _httpAddresses = Ports.TakeAddresses(Size);
    readonly Dictionary<int, ApplicationProcess> _nodes = [];

    public void Dispose()
    {
        foreach (var node in _nodes.Values)
        {
            node.Dispose();
            output.WriteLine(node.Log());
        }

        Directory.Delete(_directory, recursive: true);
    }

    [LongFact("ROLLOUTS")]
    public async Task With_a_running_node_of_0_7_a_new_node_writes_nothing_to_a_partition_names_the_remedy_and_can_roll_back()
    {
        var release = await Checkout.BuildReleaseAsync("0.7.0");
        for (var node = 0; node < Size; node++) Start(node, release);
        await AllAreHealthyAsync();
        await WriteAsync(node: 0, "before");

        var first = await UpgradeAsync(node: 0, tooOld: "n2, n3");
        await WriteAsync(node: 1, "during");
        await AssertRejectsWriteAsync(node: 0);
        await AssertApplicationNodeWaitsAsync(seed: _addresses[1]);

        // The new nodes now are a majority of every group.
        var second = await UpgradeAsync(node: 1, tooOld: "n3");
        await AssertRejectsWriteAsync(node: 1);

        await StopAsync(0);
        await StopAsync(1);
        Assert.Equal(first, ReadPartitions(0));
        Assert.Equal(second, ReadPartitions(1));

        Start(0, release);
        Start(1, release);
        await AllAreHealthyAsync();
        await WriteAsync(node: 0, "after");
        foreach (var node in _nodes.Values)
        {
            foreach (var key in new[] { "before", "during", "after" }.SelectMany(KeysOf))
                await UntilAsync(() => SendAsync(node, HttpMethod.Get, $"v1/kv/{key}"), response => response == (HttpStatusCode.OK, key));
            await UntilAsync(() => SendAsync(node, HttpMethod.Get, "v1/kv/rejected"), response => response.Status == HttpStatusCode.NotFound);
        }
    }

    static IEnumerable<string> KeysOf(string round) => Enumerable.Range(0, KeysPerRound).Select(number => $"{round}-{number}");

    static async Task<(HttpStatusCode Status, string Body)> SendAsync(ApplicationProcess node, HttpMethod method, string path, string? body = null)
    {
        using var request = new HttpRequestMessage(method, path) { Content = body is null ? null : new StringContent(body) };
        using var response = await node.Http.SendAsync(request);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    static async Task AssertApplicationNodeWaitsAsync(string seed)
    {
        await using var node = new ClusterNode(new() { Storage = false, Name = "app", Seeds = [seed] }, new());
        await node.StartAsync();
        await UntilAsync(() => node.Warnings.Any(warning => warning.Contains("too old: n2, n3.", StringComparison.Ordinal)));
        Assert.False(node.Joined.IsCompleted);
    }

    /// <summary>Restarts a node with this build, and returns what its partitions held before.</summary>
    async Task<string[]> UpgradeAsync(int node, string tooOld)
    {
        await StopAsync(node);
        var partitions = ReadPartitions(node);
        Assert.Equal(Partitions, partitions.Length);
        Start(node, Checkout.Current);
        await _nodes[node].WaitUntilServingAsync("health/live");
        var health = await UntilAsync(
            () => SendAsync(_nodes[node], HttpMethod.Get, "health"),
            response => response.Body.Contains($"too old: {tooOld}. To continue, stop each of them", StringComparison.Ordinal));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, health.Status);
        await UntilAsync(() => _nodes[node].Log().Contains($"{tooOld}. To continue, stop each of them", StringComparison.Ordinal));
        return partitions;
    }

    async Task AssertRejectsWriteAsync(int node)
    {
        var (status, body) = await SendAsync(_nodes[node], HttpMethod.Put, "v1/kv/rejected", "value");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, status);
        Assert.Contains("these members are too old", body, StringComparison.Ordinal);
    }

    async Task WriteAsync(int node, string round)
    {
        foreach (var key in KeysOf(round))
            await UntilAsync(() => SendAsync(_nodes[node], HttpMethod.Put, $"v1/kv/{key}", key), response => (int)response.Status < 300);
    }

    Task AllAreHealthyAsync() => Task.WhenAll(_nodes.Values.Select(node => node.WaitUntilServingAsync("health/cluster")));

    string[] ReadPartitions(int node)
    {
        using var storage = NodeStorage.Open(OsFileSystem.Instance, DirectoryOf(node));
        return
        [
            .. storage.Groups.Where(group => group.Group != GroupId.Coordinator).OrderBy(group => group.Group.Value)
                .Select(group => $"{group.Group} {group.HardState} {group.Snapshot} {string.Join(' ', group.Entries)}"),
        ];
    }

    string DirectoryOf(int node) => Path.Combine(_directory, $"n{node + 1}");

    /// <summary>The manual policy keeps a slow restart from becoming a removal.</summary>
    void Start(int node, Checkout build) => _nodes[node] = new(
        $"n{node + 1}",
        build.StandaloneNode,
        _httpAddresses[node],
        [],
        [
            ("Name", $"n{node + 1}"), ("Listen", _addresses[node]), ("Http", _httpAddresses[node]), ("Seeds", string.Join(',', _addresses)),
            ("Expect", $"{Size}"), ("Partitions", $"{Partitions}"), ("DataDirectory", DirectoryOf(node)), ("Removal", "manual"),
        ]);

    async Task StopAsync(int node)
    {
        await _nodes[node].StopCleanlyAsync();
        output.WriteLine(_nodes[node].Log());
        _nodes[node].Dispose();
        _nodes.Remove(node);
    }
}
