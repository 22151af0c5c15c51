using System.Net;
using ActorCluster.Grains;
using ActorCluster.Protocol.Access;

namespace ActorCluster.Cli.Tests.Deploying;

/// <summary>Three nodes that require tokens. They run shop 1.0, shop 2.0 and depot 1.0, so the leader of any partition lacks some code.</summary>
public sealed class ShopAndDepot() : SharedCluster(
    new ClusterBuilder(3).Partitions(3).RequestTimeout(TimeSpan.FromMinutes(1)).Http().Tokens()
        .Options(options => options.ShutdownTimeout = TimeSpan.FromMinutes(1))
        .EachNode((number, node) => Deploy(node, number < 2 ? "shop" : "depot", number == 1 ? "2.0" : "1.0")))
{
    static readonly GrainKindOptions Workers = new() { Workers = 2 };

    public async Task DeployShopAsync(int number, string version)
    {
        await RestartAsync(number, node => Deploy(node, "shop", version));
        await KnowEachOtherAsync(number, version);
    }

    /// <summary>Sends a GET request, or a POST request if there is a body.</summary>
    public async Task<(HttpStatusCode Status, string Body)> HttpAsync(
        int node, string path, string? body = null, string token = "operator", string? idempotencyKey = null)
    {
        var response = await HttpAsync(body is null ? "GET" : "POST", path, token, node, body, idempotencyKey);
        return (response.Status, response.Body.Trim());
    }

    protected override async Task PrepareAsync()
    {
        await CreateTokenAsync("reader", AccessRole.Reader);
        await CreateTokenAsync("limited", AccessRole.Writer, new AccessLimits { Kinds = { "trolley", "shelfaudit" } });
        await KnowEachOtherAsync(1, "2.0");
    }

    static ClusterBuilder Deploy(ClusterBuilder node, string application, string version) => node
        .Options(options => (options.Application, options.ApplicationVersion) = (application, version))
        .Kinds(kinds => Register(kinds, application, version));

    static GrainKinds Register(GrainKinds kinds, string application, string version) => (application, version) switch
    {
        ("shop", "1.0") => kinds.Add<Version1.TrolleyGrain>("trolley").Add<Version1.PricerGrain>("pricer", Workers),
        ("shop", _) => kinds.Add<Version2.TrolleyGrain>("trolley").Add<Version2.PricerGrain>("pricer", Workers).Add<Version2.ShelfGrain>("shelf"),
        _ => kinds.Add<Version2.RackGrain>("rack").Add<Version2.PricerGrain>("freight", Workers),
    };

    Task KnowEachOtherAsync(int node, string version) => Task.WhenAll(Addresses.Select(address => UntilAsync(
        () => Client.Admin.DeploymentAsync(address),
        report => report is { Silent.Count: 0, Nodes.Count: 3 } && report.Nodes.All(n => n.Available) && report.Nodes[node].Version == version)));
}
