using System.Net;
using System.Net.Http.Headers;
using ActorCluster.Client;
using ActorCluster.Grains;
using ActorCluster.Protocol.Access;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Spectre.Console;

namespace ActorCluster.Cli.Tests.Deploying;

/// <summary>Three nodes that require tokens. They run shop 1.0, shop 2.0 and depot 1.0, so the leader of any partition lacks some code.</summary>
public sealed class MixedCluster : IAsyncLifetime
{
    static readonly GrainKindOptions Workers = new() { Workers = 2 };

    readonly string _directory = Directory.CreateTempSubdirectory("actorcluster-").FullName;
    readonly string[] _http = Ports.TakeAddresses(3);
    readonly IHost[] _hosts = new IHost[3];

    public string[] Addresses { get; } = Ports.TakeAddresses(3);

    public Dictionary<string, string> Tokens { get; } = new(StringComparer.Ordinal);

    public ActorClusterClient Client { get; private set; } = null!;

    public IEnumerable<ClusterNode> Nodes => _hosts.Select(host => host.Services.GetRequiredService<ClusterNode>());

    string Secret => Path.Combine(_directory, "secret");

    public async Task InitializeAsync()
    {
        await File.WriteAllTextAsync(Secret, TestSecret.Text);
        await Task.WhenAll(StartAsync(0, "shop", "1.0"), StartAsync(1, "shop", "2.0"), StartAsync(2, "depot", "1.0"));
        await using var first = await ActorClusterClient.ConnectAsync(Addresses, new() { RequestTimeout = WaitTimeout, Token = TestSecret.Text });
        Tokens["operator"] = await first.Access.CreateAsync("operator", AccessRole.Operator);
        Client = await ActorClusterClient.ConnectAsync(Addresses, new() { RequestTimeout = WaitTimeout, Token = Tokens["operator"] });
        Tokens["reader"] = await Client.Access.CreateAsync("reader", AccessRole.Reader);
        Tokens["limited"] = await Client.Access.CreateAsync("limited", AccessRole.Writer, new AccessLimits { Kinds = { "trolley", "shelfaudit" } });
        await KnowEachOtherAsync(1, "2.0");
    }

    public async Task DisposeAsync()
    {
        await Client.DisposeAsync();
        await Task.WhenAll(_hosts.Select(host => host.StopAsync()));
        foreach (var host in _hosts) host.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    public async Task DeployShopAsync(int node, string version)
    {
        await _hosts[node].StopAsync();
        _hosts[node].Dispose();
        await StartAsync(node, "shop", version);
        await KnowEachOtherAsync(node, version);
    }

    /// <summary>Sends a GET request, or a POST request if there is a body.</summary>
    public async Task<(HttpStatusCode Status, string Body)> HttpAsync(
        int node, string path, string? body = null, string token = "operator", string? idempotencyKey = null)
    {
        using var client = new HttpClient { BaseAddress = new Uri($"http://{_http[node]}") };
        client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", Tokens[token]);
        if (idempotencyKey is not null) client.DefaultRequestHeaders.Add("Idempotency-Key", idempotencyKey);
        using var response = await (body is null ? client.GetAsync(path) : client.PostAsync(path, new StringContent(body)));
        return (response.StatusCode, (await response.Content.ReadAsStringAsync()).Trim());
    }

    public async Task<(int Code, string Output)> ActorCtlAsync(string command, string token = "reader")
    {
        using var text = new StringWriter();
        var console = AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(text), Ansi = AnsiSupport.No });
        console.Profile.Width = 300;
        string[] arguments = ["--seeds", string.Join(',', Addresses), "--timeout", "60", command];
        var code = await new ActorCtl(text, text, console, name => name == "ACTORCLUSTER_TOKEN" ? Tokens[token] : null).RunAsync(arguments, Soon);
        return (code, text.ToString());
    }

    static GrainKinds Register(GrainKinds kinds, string application, string version) => (application, version) switch
    {
        ("shop", "1.0") => kinds.Add<Version1.TrolleyGrain>("trolley").Add<Version1.PricerGrain>("pricer", Workers),
        ("shop", _) => kinds.Add<Version2.TrolleyGrain>("trolley").Add<Version2.PricerGrain>("pricer", Workers).Add<Version2.ShelfGrain>("shelf"),
        _ => kinds.Add<Version2.RackGrain>("rack").Add<Version2.PricerGrain>("freight", Workers),
    };

    Task KnowEachOtherAsync(int node, string version) => Task.WhenAll(Addresses.Select(address => UntilAsync(
        () => Client.Admin.DeploymentAsync(address),
        report => report is { Silent.Count: 0, Nodes.Count: 3 } && report.Nodes.All(n => n.Available) && report.Nodes[node].Version == version)));

    async Task StartAsync(int index, string application, string version)
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddActorCluster(
            node =>
            {
                (node.Application, node.ApplicationVersion, node.Name) = (application, version, $"n{index + 1}");
                (node.Listen, node.Http, node.Seeds, node.Expect, node.Partitions) = (Addresses[index], _http[index], Addresses, 3, 3);
                (node.DataDirectory, node.Tokens, node.ClusterSecret) = (Path.Combine(_directory, node.Name), true, Secret);
                (node.RequestTimeout, node.ShutdownTimeout) = (TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(1));
            },
            kinds => Register(kinds, application, version));
        await (_hosts[index] = builder.Build()).StartAsync();
        await _hosts[index].Services.GetRequiredService<ClusterNode>().Joined.WaitAsync(WaitTimeout);
    }
}
