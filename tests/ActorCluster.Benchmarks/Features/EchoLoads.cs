using System.Text.Json;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Shapes;
using ActorCluster.Benchmarks.VirtualActors;
using ActorCluster.Protocol.V1;
using Grpc.Net.Client;
using GrainsClient = ActorCluster.Protocol.V1.Grains.GrainsClient;

namespace ActorCluster.Benchmarks.Features;

/// <summary>Creates loads that call <see cref="IEcho"/> through the gRPC API, or through the .NET client.</summary>
sealed class EchoLoads(ActorClusterShapes nodes, CancellationToken ct) : IDisposable
{
    const int Callers = 64;

    readonly string[] _identities = [.. Enumerable.Range(0, 1000).Select(GrainLoad.Identity)];
    readonly GrpcChannel[] _channels = [.. nodes.Servers.Select(node => GrpcChannel.ForAddress($"http://{nodes.AddressOf(node)}"))];

    /// <summary>A gRPC client does not know the leaders, so the calls go to the nodes in turn.</summary>
    public CallLoad Grpc(string name, int bytes)
    {
        var json = JsonSerializer.Serialize(new string('x', bytes));
        var clients = Array.ConvertAll(_channels, channel => new GrainsClient(channel));
        return new(name, Callers, async call =>
        {
            var request = new CallGrainRequest { Kind = "echo", Identity = IdentityOf(call), Method = nameof(IEcho.Repeat), Json = json };
            Expect.Equal("The reply", json, (await clients[call % clients.Length].CallAsync(request, cancellationToken: ct)).Json);
        });
    }

    public CallLoad Direct(string name, int bytes)
    {
        var text = new string('x', bytes);
        return new(name, Callers, async call => Expect.Equal("The reply", text, await nodes.Client.Echo(IdentityOf(call)).Repeat(text)));
    }

    public void Dispose()
    {
        foreach (var channel in _channels) channel.Dispose();
    }

    string IdentityOf(long call) => _identities[call % _identities.Length];
}
