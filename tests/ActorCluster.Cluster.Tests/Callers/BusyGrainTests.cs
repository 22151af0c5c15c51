using ActorCluster.Client;
using ActorCluster.Cluster.Tests.Hosting;
using ActorCluster.Cluster.Tests.Observers;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Cluster.Tests.Callers;

/// <summary>Calls that wait for a busy grain do not delay the same caller's calls to the other grains of its partition.</summary>
public sealed class BusyGrainTests
{
    [Theory]
    [InlineData(false, 1, 2000)]
    [InlineData(false, 8, 300)]
    [InlineData(true, 1, 4500)]
    public async Task Idle_grains_respond_while_busy_ones_have_more_calls_than_a_session(bool isNode, int busy, int callsOfEach)
    {
        var opened = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var app = await TestApplication.Of(
            services => services.AddSingleton(opened).AddGrain<GateGrain>().AddGrain<SimpleJar>(),
            node =>
            {
                node.RequestTimeout = WaitTimeout;

                // The busy grain also takes all the requests that the node allows.
                node.Keyspace = node.Keyspace with { AttemptTimeout = WaitTimeout, MaxInFlight = 4500 };
            }).StartAsync();
        await using var client = await ActorClusterClient.ConnectAsync([app.Node.System.Address], Bulletins.Patient);
        var grains = isNode ? app.Grains : client;
        await grains.Jar("first").Fill(1);
        var waiting = Enumerable.Range(0, busy * callsOfEach).Select(i => grains.Gate($"g{i % busy}").Pass()).ToList();

        // These calls use more sequence numbers than a client's session has, and some of their grains share an identity with a busy one.
        for (var round = 1; round <= 20; round++)
        {
            var counts = await Task.WhenAll(Enumerable.Range(0, 60).Select(i => grains.Jar($"g{i}").Fill(1)));
            Assert.All(counts, count => Assert.Equal(round, count));
        }

        Assert.DoesNotContain(waiting, call => call.IsCompleted);
        opened.SetResult();
        var passed = await Task.WhenAll(waiting);
        foreach (var ofGrain in passed.Index().GroupBy(call => call.Index % busy, call => call.Item))
            Assert.Equal(Enumerable.Range(1, callsOfEach), ofGrain.Order());
    }
}
