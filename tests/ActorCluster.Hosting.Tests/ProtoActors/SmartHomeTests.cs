using System.Net.Http.Json;
using ActorCluster.Client;
using ActorCluster.Testing.Commands;
using Proto.Cluster;
using Proto.Cluster.PubSub;

namespace ActorCluster.Hosting.Tests.ProtoActors;

/// <summary>Runs examples/SmartHome as three processes.</summary>
public sealed class SmartHomeTests : IDisposable
{
    const int Partitions = 6;

    readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("actorcluster-smarthome-");
    readonly string[] _addresses = Ports.TakeAddresses(3), _urls = [.. Ports.TakeAddresses(3).Select(address => $"http://{address}")];
    readonly string[] _lamps = Hosts.Identities("lamp", 30), _meters = Hosts.Identities("meter", 6);
    readonly Command?[] _nodes = new Command?[3];
    readonly HttpClient _http = new() { Timeout = WaitTimeout };

    sealed record LampReply(string Lamp, bool IsOn, int Toggles, string Node);

    sealed record Reading(string[] LampsOn, decimal CentsPerHour);

    public void Dispose()
    {
        foreach (var node in _nodes) node?.Dispose();
        _http.Dispose();
        _directory.Delete(recursive: true);
    }

    [Fact]
    public async Task Only_the_actors_of_a_killed_node_start_again_and_subscriptions_outlast_it()
    {
        await Task.WhenAll(Enumerable.Range(0, 3).Select(StartAsync));
        await using var client = await ActorClusterClient.ConnectAsync(_addresses, new() { RequestTimeout = WaitTimeout }, Soon);
        await BalancedAsync(client, 0, 1, 2);
        foreach (var meter in _meters) (await _http.PutAsync($"{_urls[0]}/meters/{meter}", null)).EnsureSuccessStatusCode();
        var first = await ToggleAllAsync(0, 1, 2);
        Assert.All(first, lamp => Assert.Equal(1, lamp.Toggles));
        await MetersShowAsync(first, node: 1);

        var topic = await UntilAsync(() => client.Cluster.GetAsync("switches", TopicActor.Kind, Soon), pid => pid is not null);
        var killed = Array.IndexOf(_addresses, topic!.Address);
        int[] others = [(killed + 1) % 3, (killed + 2) % 3];
        Assert.Contains(first, lamp => lamp.Node == topic.Address);
        _nodes[killed]!.Dispose();
        _nodes[killed] = null;
        await BalancedAsync(client, others);
        var second = await ToggleAllAsync(others);
        Assert.Equal(first.Select(lamp => lamp.Node == topic.Address ? 1 : 2), second.Select(lamp => lamp.Toggles));

        await StartAsync(killed);
        await BalancedAsync(client, 0, 1, 2);
        var third = await ToggleAllAsync(killed);
        Assert.Equal(second.Select(lamp => lamp with { IsOn = !lamp.IsOn, Toggles = lamp.Toggles + 1 }), third);
        await MetersShowAsync(third, killed);
        Assert.Contains("SmartHome.Toggle", (await _http.GetFromJsonAsync<Dictionary<string, int>>($"{_urls[others[0]]}/traffic"))!);
    }

    async Task StartAsync(int node)
    {
        string[] settings =
        [
            $"Name=n{node + 1}", $"Listen={_addresses[node]}", $"DataDirectory=n{node + 1}", $"Seeds={string.Join(',', _addresses)}", "Expect=3",
            $"Partitions={Partitions}", "RequestTimeout=60s",
        ];
        var process = _nodes[node] = Command.Start(
            _directory.FullName, "dotnet", [Example.Dll("SmartHome"), $"--urls={_urls[node]}", .. settings.Select(each => $"--ActorCluster:{each}")]);
        await process.LineAsync("Application started");
    }

    /// <summary>Waits until the running nodes list each other and lead all partitions, in equal shares if no node is missing.</summary>
    async Task BalancedAsync(ActorClusterClient client, params int[] nodes)
    {
        foreach (var node in nodes)
            await UntilAsync(() => _http.GetFromJsonAsync<string[]>($"{_urls[node]}/members"), members => members!.Length == nodes.Length);
        await UntilAsync(
            () => client.Admin.PartitionsAsync(Soon),
            map => nodes.Select(node => map.Partitions_.Count(each => each.LeaderAddress == _addresses[node])).ToList() is var shares
                && shares.Sum() == Partitions && (nodes.Length < 3 || shares.Distinct().Count() == 1));
    }

    Task<LampReply[]> ToggleAllAsync(params int[] nodes) => Task.WhenAll(_lamps.Select(async (lamp, i) =>
    {
        using var response = await _http.PostAsync($"{_urls[nodes[i % nodes.Length]]}/lamps/{lamp}/toggle", null);
        return (await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<LampReply>())!;
    }));

    async Task MetersShowAsync(LampReply[] lamps, int node)
    {
        var on = lamps.Where(lamp => lamp.IsOn).Select(lamp => lamp.Lamp).ToHashSet(StringComparer.Ordinal);
        foreach (var meter in _meters)
        {
            var url = $"{_urls[node]}/meters/{meter}";
            var reading = await UntilAsync(() => _http.GetFromJsonAsync<Reading>(url), read => on.SetEquals(read!.LampsOn));
            Assert.Equal(on.Count * 0.25m, reading!.CentsPerHour);
        }
    }
}
