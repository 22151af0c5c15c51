using System.Collections.Concurrent;
using ActorCluster.Protocol.V1;
using Microsoft.AspNetCore.Builder;

namespace ActorCluster.Links.Tests;

/// <summary>Tests which gRPC service clients and nodes connect to when the peer has no direct links.</summary>
public sealed class DialedServiceTests
{
    [Fact]
    public async Task Clients_dial_the_versioned_service_and_nodes_their_own()
    {
        var paths = new ConcurrentQueue<string>();
        await using var called = await LinkedSystem.StartAsync(
            new LinkOptions { IsDirect = false, ConnectTimeout = WaitTimeout },
            prepare: (_, port) => port.Map(server => ((IApplicationBuilder)server).Use(next => http =>
        {
            paths.Enqueue(http.Request.Path);
            return next(http);
        })));
        foreach (var address in (string[])["", "127.0.0.1:1"])
        {
            await using var links = new NodeLinks(new LinkOptions { ConnectTimeout = TimeSpan.FromSeconds(60) }, TimeProvider.System);
            links.IntroduceAs(address, "caller");
            Assert.Equal(
                LinkOutcome.Answered,
                (await links.AskAsync(called.Address, LinkedNode.Get("x"), TimeSpan.FromSeconds(60), CancellationToken.None)).Outcome);
        }

        Assert.Equal([$"/{Streams.Descriptor.FullName}/{Streams.Descriptor.Methods[0].Name}", "/actorcluster.links.Nodes/Open"], paths);
    }
}
