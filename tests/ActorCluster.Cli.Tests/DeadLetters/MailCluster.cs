using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Headers;
using ActorCluster.Client;
using ActorCluster.Grains;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Grains;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Spectre.Console;

namespace ActorCluster.Cli.Tests.DeadLetters;

/// <summary>
/// Two nodes that require tokens and host a grain whose mail server can be down. There is one partition, so one node leads nothing.
/// </summary>
public sealed class MailCluster : IAsyncLifetime
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    readonly string _secret = Path.GetTempFileName();
    readonly string[] _http = Ports.TakeAddresses(2);
    readonly List<IHost> _hosts = [];
    readonly Dictionary<string, string> _tokens = new(StringComparer.Ordinal);

    public string[] Addresses { get; } = Ports.TakeAddresses(2);

    /// <summary>The identities whose mail can be sent. All other mail fails.</summary>
    public ConcurrentDictionary<string, bool> Reachable { get; } = new(StringComparer.Ordinal);

    public ClusterNode Node => _hosts[0].Services.GetRequiredService<ClusterNode>();

    internal Action<ActorClusterOptions>? Configure { get; init; }

    internal Func<GrainKinds, GrainKinds> MoreKinds { get; init; } = kinds => kinds;

    public async Task InitializeAsync()
    {
        await File.WriteAllTextAsync(_secret, TestSecret.Text);
        _hosts.AddRange(Enumerable.Range(0, 2).Select(Build));
        await Task.WhenAll(_hosts.Select(host => host.StartAsync()));
        await Task.WhenAll(_hosts.Select(host => host.Services.GetRequiredService<ClusterNode>().Joined)).WaitAsync(Timeout);
        await using var first = await ActorClusterClient.ConnectAsync(Addresses, new() { RequestTimeout = Timeout, Token = TestSecret.Text });
        _tokens["operator"] = await first.Access.CreateAsync("operator", AccessRole.Operator);
        await using var client = await ActorClusterClient.ConnectAsync(Addresses, new() { RequestTimeout = Timeout, Token = _tokens["operator"] });
        _tokens["reader"] = await client.Access.CreateAsync("reader", AccessRole.Reader);
        _tokens["writer"] = await client.Access.CreateAsync("writer", AccessRole.Writer);
        _tokens["limited"] = await client.Access.CreateAsync("limited", AccessRole.Writer, new AccessLimits { Kinds = { "mail" } });
    }

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_hosts.Select(host => host.StopAsync()));
        foreach (var host in _hosts) host.Dispose();
        File.Delete(_secret);
    }

    /// <summary>Commits a turn that sends a text to a grain.</summary>
    public Task SendAsync(string kind, string identity, string text) =>
        Node.Grains.CallAsync<Empty>("order", identity, new ListValue { Values = { Value.ForString(kind), Value.ForString(text) } });

    /// <summary>Sends mail that fails, and returns the id of its dead letter.</summary>
    public async Task<string> MakeLetterAsync(string identity, string text = "hello", string kind = "mail")
    {
        await SendAsync(kind, identity, text);
        string? id = null;
        await UntilAsync(
            async () => (id = (await Node.DeadLetters.ListAsync(kind)).Letters.FirstOrDefault(l => l.Identity == identity)?.Id) is not null);
        return id!;
    }

    public async Task<long> DeliveredAsync(string identity) => (await Node.Grains.CallAsync<CounterValue>("mail", identity, new CounterGet())).Value;

    public async Task<(HttpStatusCode Status, string Body)> HttpAsync(
        string method, string path, string? token = "operator", int node = 0, string? body = null)
    {
        using var client = new HttpClient { BaseAddress = new Uri($"http://{_http[node]}") };
        using var request = new HttpRequestMessage(new HttpMethod(method), path) { Content = body is null ? null : new StringContent(body) };
        if (token is not null) request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", _tokens[token]);
        using var response = await client.SendAsync(request);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    public Grpc.Core.CallOptions GrpcAs(string token) => new([new("authorization", "Bearer " + _tokens[token])], DateTime.UtcNow + Timeout);

    /// <summary>Runs actorctl with a token.</summary>
    public async Task<(int Code, string Output)> RunAsync(string token, params string[] args)
    {
        using var output = new StringWriter { NewLine = "\n" };
        var console = AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(output), Ansi = AnsiSupport.No });
        console.Profile.Width = 400;
        var ctl = new ActorCtl(output, output, console, name => name == "ACTORCLUSTER_TOKEN" ? _tokens[token] : null);
        var code = await ctl.RunAsync(["--seeds", string.Join(',', Addresses), "--timeout", "60", .. args], CancellationToken.None);
        return (code, output.ToString());
    }

    IHost Build(int index)
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddActorCluster(
            node =>
            {
                (node.Name, node.Listen, node.Http, node.Seeds, node.Expect) = ($"n{index + 1}", Addresses[index], _http[index], Addresses, 2);
                (node.DataDirectory, node.Partitions, node.Tokens, node.ClusterSecret) = (ActorClusterOptions.InMemory, 1, true, _secret);
                (node.RequestTimeout, node.DeadLetterAfter) = (Timeout, TimeSpan.FromMilliseconds(50));
                Configure?.Invoke(node);
            },
            kinds => MoreKinds(kinds).Add<OrderGrain>("order").Add("mail", () => new MailGrain(this)).Add("fax", () => new MailGrain(this))
                .Add("broken", () => _tokens.Count == 0 ? new MailGrain(this) : throw new InvalidOperationException("Cannot send after startup")));
        return builder.Build();
    }

    sealed class OrderGrain : ReplicatedGrain<CounterState>
    {
        public OrderGrain()
        {
            On<ListValue>(order => Send(order.Values[0].StringValue, Identity, new StringValue { Value = order.Values[1].StringValue }));
            On<StringValue>(async (mail, ct) => await Grains.CallAsync<Empty>("mail", Identity, mail, ct));
        }
    }

    sealed class MailGrain : ReplicatedGrain<CounterState>
    {
        public MailGrain(MailCluster cluster)
        {
            On<StringValue>(mail => Deliver(cluster, mail.Value));
            OnRead<CounterGet>(_ => new CounterValue { Value = State.Value });
        }

        [System.Runtime.CompilerServices.MethodImpl(System.Runtime.CompilerServices.MethodImplOptions.NoInlining)]
        void Deliver(MailCluster cluster, string text)
        {
            if (!cluster.Reachable.ContainsKey(Identity))
                throw new InvalidOperationException($"Cannot send {text}", new IOException("The server is down."));
            State.Value++;
        }
    }
}
