using ActorCluster.Client;
using ActorCluster.Grains;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>A single-node cluster in this process whose HTTP API requires tokens. The shared clusters do not require them.</summary>
sealed class NodeWithTokens : IAsyncDisposable
{
    readonly string _secret = Path.GetTempFileName();
    readonly IHost _host;
    bool _hasTokens;

    NodeWithTokens(string http, Action<ActorClusterOptions>? more, Action<GrainKinds>? kinds, TimeProvider? time)
    {
        Dashboard = new Uri($"http://{http}/");
        File.WriteAllText(_secret, TestSecret.Text);
        var builder = Host.CreateApplicationBuilder();
        if (time is not null) builder.Services.AddSingleton(time);
        builder.Services.AddActorCluster(o =>
        {
            (o.Name, o.Listen, o.Http, o.Seeds, o.Expect, o.Partitions) = ("n1", Address, http, [Address], 1, 1);
            (o.DataDirectory, o.Tokens, o.ClusterSecret) = (ActorClusterOptions.InMemory, true, _secret);
            more?.Invoke(o);
            _hasTokens = o.Tokens;
            if (!_hasTokens) o.ClusterSecret = null;
        }, kinds);
        _host = builder.Build();
    }

    public string Address { get; } = Ports.TakeAddress();

    public Uri Dashboard { get; }

    public ClusterNode Node => _host.Services.GetRequiredService<ClusterNode>();

    /// <summary>Connects an operator's client.</summary>
    public Task<ActorClusterClient> ConnectAsync() => ActorClusterClient.ConnectAsync(
        [Address], new() { RequestTimeout = ProcessCluster.Patience, Token = _hasTokens ? TestSecret.Text : null });

    public static async Task<NodeWithTokens> StartAsync(
        string? http = null, Action<ActorClusterOptions>? more = null, Action<GrainKinds>? kinds = null, TimeProvider? time = null)
    {
        var node = new NodeWithTokens(http ?? Ports.TakeAddress(), more, kinds, time);
        await node._host.StartAsync();
        await node.Node.Joined.WaitAsync(ProcessCluster.Patience);
        return node;
    }

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
        File.Delete(_secret);
    }
}
