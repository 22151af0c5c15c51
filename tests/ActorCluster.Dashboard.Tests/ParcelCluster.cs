using ActorCluster.Client;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Protocol.Access;

namespace ActorCluster.Dashboard.Tests;

/// <summary>Two nodes in this process that run different versions, require tokens and hold some parcels.</summary>
public sealed class ParcelCluster : IAsyncLifetime
{
    public const string Hostile = "<img src=x onerror=alert(1)>/?#&%2F\"";

    NodeWithTokens[] _nodes = [];

    public ActorClusterClient Client { get; private set; } = null!;

    public string Operator { get; private set; } = "";

    public Uri Dashboard => _nodes[0].Dashboard;

    public async Task InitializeAsync()
    {
        string[] seeds = [Ports.TakeAddress(), Ports.TakeAddress()];
        _nodes = await Task.WhenAll(seeds.Select((address, i) => NodeWithTokens.StartAsync(
            more: node =>
            {
                (node.Name, node.Listen, node.Seeds, node.Expect, node.Partitions) = ($"n{i + 1}", address, seeds, seeds.Length, 4);
                (node.Application, node.ApplicationVersion) = ("post", $"{i + 1}.0");
                (node.RequestTimeout, node.DeadLetterAfter) = (TimeSpan.FromSeconds(30), TimeSpan.FromHours(1));
            },
            kinds: kinds => kinds.Add<ParcelGrain>("parcel"))));
        Client = await ActorClusterClient.ConnectAsync(seeds, new() { RequestTimeout = ProcessCluster.Patience, Token = TestSecret.Text });
        await Client.Parcel(Hostile).Label(Hostile);
        await Client.Parcel(Hostile).Scan(60);
        await Client.Parcel(Hostile).DeliverLater();
        await Task.WhenAll(Enumerable.Range(10, 30).Select(i => Client.Parcel($"p-{i}").Label(i % 10 == 0 ? "Ann" : "Bob")));
        Operator = await Client.Access.CreateAsync("me", AccessRole.Operator);
        await Client.DisposeAsync();
        Client = await ActorClusterClient.ConnectAsync(seeds, new() { RequestTimeout = ProcessCluster.Patience, Token = Operator });
    }

    /// <summary>Opens a view of the dashboard, as an operator unless another token is given.</summary>
    public async Task<BrowserWindow> OpenAsync(LocalBrowser browser, string view, string? token = null)
    {
        var authorization = $"Bearer {token ?? Operator}";
        using var http = new HttpClient { BaseAddress = Dashboard, DefaultRequestHeaders = { { "Authorization", authorization } } };
        await UntilAsync(async () => (await http.GetAsync("v1/session")).IsSuccessStatusCode);
        var window = await browser.OpenAsync(new Uri(Dashboard, $"#/{view}"));
        await window.ShowsAsync("#live", "Signed out");
        await window.SubmitAsync("#sign-in", token ?? Operator);
        await window.ShowsAsync("#live", "Live");
        return window;
    }

    public async Task DisposeAsync()
    {
        await Client.DisposeAsync();
        await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));
    }
}
