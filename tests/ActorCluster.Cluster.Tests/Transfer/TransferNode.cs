using System.Net;
using System.Text;
using ActorCluster.Cli;
using ActorCluster.Client;
using ActorCluster.Cluster.Tests.Transfer.FromOrleans;
using ActorCluster.Grains;
using ActorCluster.Protocol.Access;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Spectre.Console;

namespace ActorCluster.Cluster.Tests.Transfer;

/// <summary>A node with four partitions that requires tokens.</summary>
public sealed class TransferNode : IAsyncLifetime
{
    const int SpareKinds = 64;

    readonly string[] _addresses = Ports.TakeAddresses(2);
    readonly string _directory = Directory.CreateTempSubdirectory("actorcluster-").FullName;
    readonly Dictionary<string, string> _tokens = new(StringComparer.Ordinal);
    IHost _host = null!;
    int _usedKinds;

    /// <summary>Gets an operator's client.</summary>
    public ActorClusterClient Client { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        await File.WriteAllTextAsync(PathOf("secret"), TestSecret.Text);
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddActorCluster(
            node =>
            {
                (node.Name, node.Listen, node.Http, node.Seeds, node.Expect) = ("n1", _addresses[0], _addresses[1], [_addresses[0]], 1);
                (node.DataDirectory, node.Partitions, node.RequestTimeout) = (ActorClusterOptions.InMemory, 4, WaitTimeout);
                (node.Tokens, node.ClusterSecret) = (true, PathOf("secret"));
            },
            AddKinds);
        await (_host = builder.Build()).StartAsync();
        await _host.Services.GetRequiredService<ClusterNode>().Joined.WaitAsync(WaitTimeout);
        await using var first = await ActorClusterClient.ConnectAsync(
            [_addresses[0]], new() { RequestTimeout = WaitTimeout, Token = TestSecret.Text });
        _tokens["operator"] = await first.Access.CreateAsync("operator", AccessRole.Operator);
        Client = await ActorClusterClient.ConnectAsync([_addresses[0]], new() { RequestTimeout = WaitTimeout, Token = _tokens["operator"] });
        _tokens["limited"] = await Client.Access.CreateAsync("limited", AccessRole.Writer, new AccessLimits { Kinds = { "shelf" } });
    }

    public async Task DisposeAsync()
    {
        await Client.DisposeAsync();
        await _host.StopAsync();
        _host.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    public string PathOf(string name) => Path.Combine(_directory, name);

    /// <summary>Returns a kind of <see cref="ShelfGrain"/> that has no grains yet.</summary>
    public string NewKind() => $"spare{_usedKinds++}";

    /// <summary>Runs <c>actorctl grain</c>.</summary>
    public async Task<(int Code, string Output, string Errors)> RunAsync(
        string[] args, byte[]? input = null, string token = "operator", IAnsiConsole? terminal = null)
    {
        var (output, errors, bytes) = (new StringWriter { NewLine = "\n" }, new StringWriter { NewLine = "\n" }, new MemoryStream());
        var console = AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(output) });
        var ctl = new ActorCtl(output, errors, console, name => name == "ACTORCLUSTER_TOKEN" ? _tokens[token] : null)
        {
            Bytes = (() => System.IO.Pipelines.PipeReader.Create(new MemoryStream(input ?? [])).AsStream(), () => bytes),
            ErrorConsole = terminal,
            IsForPeople = false,
        };
        var code = await ctl.RunAsync(["--seeds", _addresses[0], "--timeout", "120", "grain", .. args], CancellationToken.None);
        return (code, Encoding.UTF8.GetString(bytes.ToArray()) + output, errors.ToString());
    }

    public async Task<(HttpStatusCode Status, string Body)> HttpAsync(string path, string? body = null, string token = "operator")
    {
        using var http = new HttpClient { BaseAddress = new Uri($"http://{_addresses[1]}/v1/kinds/") };
        http.DefaultRequestHeaders.Authorization = new("Bearer", _tokens[token]);
        using var response = await (body is null ? http.GetAsync(path) : http.PostAsync(path, new StringContent(body)));
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    static void AddKinds(GrainKinds kinds)
    {
        kinds.Add<ShelfGrain>("shelf").Add<LedgerGrain>("ledger").Add<BasketGrain>("basket").Add<MeterGrain>("meter");
        kinds.Add<AccountGrain>("account").Add<SnapshotGrain>("snapshots").Add<LogGrain>("logs");
        kinds.Add<StateGrain<Contacts>>("contacts").Add<StateGrain<OrleansShop.Profile>>("profile");
        kinds.Add<StateGrain<Funds>>("remarks").Add<StateGrain<Funds>>("spent").Add<StateGrain<StateInputTests.Delivery>>("delivery");
        kinds.Add<ShelfGrain>("migrated", new()
        {
            StateVersion = 2,
            Migrate = (_, state) => ByteString.CopyFromUtf8(state.ToStringUtf8().Replace("Sum", "Total", StringComparison.Ordinal)),
        });
        for (var i = 0; i < SpareKinds; i++) kinds.Add<ShelfGrain>($"spare{i}");
    }
}
