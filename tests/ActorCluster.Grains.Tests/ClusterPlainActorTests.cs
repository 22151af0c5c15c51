using System.Collections.Concurrent;
using ActorCluster.Grains.Actors;
using ActorCluster.Membership.Actors;
using ActorCluster.Protocol.Grains;
using Google.Protobuf.WellKnownTypes;
using Proto;
using Proto.Cluster;

namespace ActorCluster.Grains.Tests;

/// <summary>Plain virtual actors are placed and fenced like grains, on three real nodes in one process.</summary>
public sealed class ClusterPlainActorTests
{
    sealed class PlainActor : IActor
    {
        public Task ReceiveAsync(IContext context)
        {
            switch (context.Message)
            {
                case Started when context.ClusterIdentity()!.Identity == "unlucky": throw new InvalidOperationException("cannot start");
                case StringValue text:
                    context.Respond(new StringValue { Value = $"{context.ClusterIdentity()!.ToDiagnosticString()}: {text.Value}" });
                    break;
            }

            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task G3_A_plain_virtual_actor_does_not_reply_while_leadership_is_unconfirmed()
    {
        var groups = new ConcurrentBag<UnconfirmedLeaderGroup>();
        await using var cluster = await TestCluster.StartAsync(
            nodes: 1,
            replicas: 1,
            configure: config => config.WithClusterKind("plain", Props.FromProducer(() => new PlainActor())),
            wrap: group =>
            {
                var doubtful = new UnconfirmedLeaderGroup(group);
                groups.Add(doubtful);
                return doubtful;
            });
        var node = cluster.Nodes[0];
        await node.Cluster.RequestAsync<StringValue>("x", "plain", new StringValue { Value = "hello" }, TestCluster.Soon());
        var plain = await node.Cluster.GetAsync("x", "plain", TestCluster.Soon());

        foreach (var group in groups) group.IsInDoubt = true;
        await Assert.ThrowsAsync<DeadLetterException>(
            () => node.System.Root.RequestAsync<StringValue>(plain!, new StringValue { Value = "again" }, TestCluster.Soon()));

        foreach (var group in groups) group.IsInDoubt = false;

        // A failed reply does not block later ones.
        var threw = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        groups.Single(g => g.Id == node.Runtime.State.Map!.Find("x").Group).Throws = threw;
        using var given = new CancellationTokenSource();
        var lost = node.System.Root.RequestAsync<StringValue>(plain!, new StringValue { Value = "lost" }, given.Token);
        await threw.Task.WaitAsync(TestCluster.Soon());
        await given.CancelAsync();
        await Assert.ThrowsAsync<TimeoutException>(() => lost);
        var answers = Enumerable.Range(0, 20).Select(
            i => node.System.Root.RequestAsync<StringValue>(plain!, new StringValue { Value = $"{i}" }, TestCluster.Soon()));
        Assert.Equal(Enumerable.Range(0, 20).Select(i => $"plain/x: {i}"), (await Task.WhenAll(answers)).Select(a => a.Value));
    }

    [Fact]
    public async Task Plain_virtual_actors_are_placed_by_the_same_lookup()
    {
        await using var cluster = await TestCluster.StartAsync(
            configure: config => config.WithClusterKind("plain", Props.FromProducer(() => new PlainActor())));
        foreach (var node in cluster.Nodes)
        {
            var reply = await node.Cluster.RequestAsync<StringValue>("x", "plain", new StringValue { Value = "hello" }, TestCluster.Soon());
            Assert.Equal("plain/x: hello", reply.Value);
            Assert.Equal(cluster.LeaderOf("x").System.Address, (await node.Cluster.GetAsync("x", "plain", TestCluster.Soon()))!.Address);
        }

        cluster.ProvokedError = "cannot start";
        var failed = await Assert.ThrowsAsync<GrainActivationException>(
            () => cluster.Nodes[0].Cluster.RequestAsync<StringValue>("unlucky", "plain", new StringValue(), TestCluster.Soon()));
        Assert.Contains("cannot start", failed.Message, StringComparison.Ordinal);
    }

    /// <summary>A caller that retries such a request must not crash one node after another.</summary>
    [Theory]
    [InlineData("throws when asked")]
    [InlineData("throws when constructed")]
    public async Task An_exception_during_activation_fails_the_call_and_not_the_node(string kind)
    {
        await using var cluster = await TestCluster.StartAsync(configure: config => config
            .WithClusterKind(new ClusterKind("throws when asked", Props.FromProducer(() => new PlainActor())).WithSpawnPredicate(
                (_, _) => throw new InvalidOperationException("as planned")))
            .WithClusterKind("throws when constructed", Props.FromProducer(() => throw new InvalidOperationException("as planned"))));
        cluster.ProvokedError = "as planned";
        foreach (var node in cluster.Nodes)
        {
            var failed = await Assert.ThrowsAsync<GrainActivationException>(
                () => node.Cluster.RequestAsync<StringValue>("x", kind, new StringValue(), TestCluster.Soon()));
            Assert.Contains("as planned", failed.Message, StringComparison.Ordinal);
        }

        foreach (var node in cluster.Nodes)
            Assert.True(
                (await node.Runtime.Grains.CallAsync<CounterValue>("counter", "x", new CounterAdd { Amount = 1 }, TestCluster.Soon())).Value > 0);
    }

    [Fact]
    public async Task G8_A_removed_node_drops_its_activations_and_their_successors_resume_from_the_state()
    {
        await using var cluster = await TestCluster.StartAsync(
            configure: config => config.WithClusterKind("plain", Props.FromProducer(() => new PlainActor())));
        var leader = cluster.LeaderOf("x");
        await leader.Runtime.Grains.CallAsync<CounterValue>("counter", "x", new CounterAdd { Amount = 7 }, TestCluster.Soon());
        await leader.Cluster.RequestAsync<StringValue>("x", "plain", new StringValue { Value = "hello" }, TestCluster.Soon());
        var plain = await leader.Cluster.GetAsync("x", "plain", TestCluster.Soon());
        var dropped = 0;
        var both = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        leader.System.EventStream.Subscribe<GrainEvent>(e =>
        {
            if (e is { What: GrainEventKind.Deactivated, Identity: "x" } && e.Reason.Contains("removed", StringComparison.Ordinal)
                && Interlocked.Increment(ref dropped) == 2)
                both.TrySetResult();
        });

        leader.System.EventStream.Publish(new RejoiningAfterRemoval("unreachable for 30 s", 1, 2));
        await both.Task.WaitAsync(TestCluster.Soon());

        Assert.Equal(
            8,
            (await leader.Runtime.Grains.CallAsync<CounterValue>("counter", "x", new CounterAdd { Amount = 1 }, TestCluster.Soon())).Value);
        await leader.Cluster.RequestAsync<StringValue>("x", "plain", new StringValue { Value = "hello" }, TestCluster.Soon());
        Assert.NotEqual(plain!.Id, (await leader.Cluster.GetAsync("x", "plain", TestCluster.Soon()))!.Id);
    }
}
