using ActorCluster.Processes.Tests.Fixture;

namespace ActorCluster.Dashboard.Tests;

/// <summary>Two nodes in this process that run different versions, require tokens and hold some parcels.</summary>
public sealed class Parcels() : SharedCluster(
    new ClusterBuilder(2).InMemory().Http().Tokens().Kinds(kinds => kinds.Add<ParcelGrain>("parcel")).EachNode((number, node) =>
        node.Options(o => (o.Application, o.ApplicationVersion, o.DeadLetterAfter) = ("post", $"{number + 1}.0", TimeSpan.FromHours(1)))))
{
    public const string Hostile = "<img src=x onerror=alert(1)>/?#&%2F\"";

    public Uri Dashboard => new($"http://{HttpAddress()}/");

    /// <summary>Opens a view of the dashboard, as an operator unless another token is given.</summary>
    public async Task<BrowserWindow> OpenAsync(LocalBrowser browser, string view, string token = "operator")
    {
        using var http = Http(token: token);
        await UntilAsync(async () => (await http.GetAsync("v1/session")).IsSuccessStatusCode);
        var window = await browser.OpenAsync(new Uri(Dashboard, $"#/{view}"));
        await window.ShowsAsync("#live", "Signed out");
        await window.SubmitAsync("#sign-in", TokenOf(token));
        await window.ShowsAsync("#live", "Live");
        return window;
    }

    protected override async Task PrepareAsync()
    {
        await Client.Parcel(Hostile).Label(Hostile);
        await Client.Parcel(Hostile).Scan(60);
        await Client.Parcel(Hostile).DeliverLater();
        await Task.WhenAll(Enumerable.Range(10, 30).Select(i => Client.Parcel($"p-{i}").Label(i % 10 == 0 ? "Ann" : "Bob")));
    }
}
