using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Model;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Membership;
using Google.Protobuf.WellKnownTypes;
using Proto;
using Proto.Cluster;

namespace ActorCluster.Grains.Tests;

/// <summary>Grains are activated, found, unloaded and recovered on three real nodes in one process.</summary>
public sealed class ClusterGrainTests
{
    [Fact]
    public async Task B51_B52_The_first_request_activates_at_the_partitions_leader_and_later_ones_find_it_there()
    {
        await using var cluster = await TestCluster.StartAsync();
        var pids = new List<PID?>();
        foreach (var node in cluster.Nodes)
        {
            Assert.Equal(
                pids.Count + 1,
                (await node.Cluster.RequestAsync<CounterValue>("x", "counter", new CounterAdd { Amount = 1 }, TestCluster.Soon())).Value);
            pids.Add(await node.Cluster.GetAsync("x", "counter", TestCluster.Soon()));
        }

        var leader = cluster.LeaderOf("x");
        Assert.All(pids, pid => Assert.Equal((leader.System.Address, pids[0]!.Id), (pid!.Address, pid.Id)));
        Assert.True(GrainAddress.TryParse(pids[0]!.Id, out var address, out _));
        Assert.Equal(("counter", "x"), (address.Kind, address.Identity));
        var activated = Assert.Single(leader.Events, e => e is { Kind: "counter", Identity: "x" });
        Assert.Equal((GrainEventKind.Activated, address.Epoch), (activated.What, activated.Epoch));
    }

    [Fact]
    public async Task Many_grains_count_exactly_under_concurrent_calls_from_all_nodes()
    {
        await using var cluster = await TestCluster.StartAsync();
        var calls = Enumerable.Range(0, 300).Select(i =>
            cluster.Nodes[i % 3].Runtime.Grains.CallAsync<CounterValue>(
                "counter", $"word-{i % 20}", new CounterAdd { Amount = 1 }, TestCluster.Soon()));
        await Task.WhenAll(calls);
        for (var i = 0; i < 20; i++)
            Assert.Equal(
                15,
                (await cluster.Nodes[0].Runtime.Grains.CallAsync<CounterValue>("counter", $"word-{i}", new CounterGet(), TestCluster.Soon())).Value);
    }

    [Fact]
    public async Task B54_E11_Grains_survive_the_loss_of_their_node_and_count_every_call_once()
    {
        await using var cluster = await TestCluster.StartAsync();
        var victim = cluster.LeaderOf("word-0");
        var callers = cluster.Nodes.Where(n => n != victim).ToArray();
        var acknowledged = 0;
        var half = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var calls = Enumerable.Range(0, 8).Select(async c =>
        {
            for (var i = 0; i < 60; i++)
            {
                await callers[c % 2].Runtime.Grains.CallAsync<CounterValue>(
                    "counter", $"word-{i % 6}", new CounterAdd { Amount = 1 }, TestCluster.Soon());
                if (Interlocked.Increment(ref acknowledged) == 160) half.SetResult();
            }
        }).ToArray();

        await half.Task.WaitAsync(TestCluster.Soon());
        await cluster.KillAsync(victim);
        await Task.WhenAll(calls);
        for (var i = 0; i < 6; i++)
            Assert.Equal(
                80,
                (await callers[0].Runtime.Grains.CallAsync<CounterValue>("counter", $"word-{i}", new CounterGet(), TestCluster.Soon())).Value);
        await cluster.LedAsync();
        Assert.Contains(cluster.LeaderOf("word-0").Events, e => e is { What: GrainEventKind.Reactivated, Identity: "word-0" });
    }

    [Fact]
    public async Task A_stale_activation_rejects_calls_and_the_lookup_finds_the_new_one()
    {
        // Proto.Actor may silently drop messages while it closes the lost node's connection (docs/internals/engine.md). The cluster request then
        // retries.
        await using var cluster = await TestCluster.StartAsync(
            partitions: 1,
            configure: config => config.WithActorRequestTimeout(TimeSpan.FromSeconds(2)));
        var node = cluster.Nodes.First(n => !n.Leads(0));
        await node.Runtime.Grains.CallAsync<CounterValue>("counter", "x", new CounterAdd { Amount = 5 }, TestCluster.Soon());
        var stale = await node.Cluster.GetAsync("x", "counter", TestCluster.Soon());
        await cluster.KillAsync(cluster.LeaderOf("x"));
        Assert.Equal(6, (await node.Runtime.Grains.CallAsync<CounterValue>("counter", "x", new CounterAdd { Amount = 1 }, TestCluster.Soon())).Value);
        // A caller that still uses the old activation is rejected or gets no reply, and looks it up again.
        Assert.Equal(6, (await node.Cluster.RequestAsync<CounterValue>("x", "counter", new CounterGet(), TestCluster.Soon())).Value);
        var now = await node.Runtime.Lookup.GetAsync(ClusterIdentity.Create("x", "counter"), TestCluster.Soon());
        Assert.NotEqual(stale!.Address, now!.Address);
        Assert.True(
            GrainAddress.TryParse(stale.Id, out var old, out _) && GrainAddress.TryParse(now.Id, out var fresh, out _) && old.Epoch < fresh.Epoch);
    }

    [Fact]
    public async Task B22_Nothing_is_resolved_at_an_unreachable_node()
    {
        await using var cluster = await TestCluster.StartAsync(partitions: 1);
        var leader = cluster.LeaderOf("x");
        var node = cluster.Nodes.First(n => n != leader);
        await node.Runtime.Grains.CallAsync<CounterValue>("counter", "x", new CounterGet(), TestCluster.Soon());
        cluster.SetState(leader, MemberState.Unreachable);
        var result = node.Runtime.Lookup.ResolvePid($"{leader.System.Address}/counter/x@1.1.2");
        Assert.Equal(ResolveStatus.Unreachable, result.Status);
    }

    sealed class FailingGrain : ReplicatedGrain<StringValue>
    {
        public static bool ConstructorFails { get; set; }

        public FailingGrain()
        {
            if (ConstructorFails) throw new InvalidOperationException("no grain today");
            On<StringValue>(text =>
            {
                State.Value = text.Value;
                if (text.Value == "bad") throw new InvalidOperationException("bad text");
                return new StringValue(State);
            });
            On<Empty>(_ => State);
        }
    }

    [Fact]
    public async Task An_error_in_a_grain_immediately_returns_a_typed_failure()
    {
        FailingGrain.ConstructorFails = false;
        await using var cluster = await TestCluster.StartAsync(kinds: () => new GrainKinds().Add<FailingGrain>("failing"));
        var node = cluster.Nodes[0];
        await node.Runtime.Grains.CallAsync<StringValue>("failing", "x", new StringValue { Value = "good" }, TestCluster.Soon());

        var thrown = await Assert.ThrowsAsync<GrainCallException>(
            () => node.Runtime.Grains.CallAsync<StringValue>("failing", "x", new StringValue { Value = "bad" }, TestCluster.Soon()));
        Assert.Equal((OutcomeKind.NotExecuted, ErrorCode.GrainFailed), (thrown.Failure.Outcome, thrown.Failure.Code));
        Assert.Equal("good", (await node.Runtime.Grains.CallAsync<StringValue>("failing", "x", new Empty(), TestCluster.Soon())).Value);

        var unknownKind = await Assert.ThrowsAsync<GrainCallException>(
            () => node.Runtime.Grains.CallAsync<Empty>("nobody", "x", new Empty(), TestCluster.Soon()));
        Assert.Equal(ErrorCode.UnknownKind, unknownKind.Failure.Code);
        var unhandled = await Assert.ThrowsAsync<GrainCallException>(
            () => node.Runtime.Grains.CallAsync<Empty>("failing", "x", new CounterGet(), TestCluster.Soon()));
        Assert.Equal(ErrorCode.InvalidArgument, unhandled.Failure.Code);

        FailingGrain.ConstructorFails = true;
        foreach (var asker in cluster.Nodes)
        {
            var failed = await Assert.ThrowsAsync<GrainActivationException>(
                () => asker.Cluster.RequestAsync<StringValue>("y", "failing", new Empty(), TestCluster.Soon()));
            Assert.Equal((OutcomeKind.NotExecuted, ErrorCode.ActivationFailed), (failed.Failure.Outcome, failed.Failure.Code));
            Assert.Contains("no grain today", failed.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task B53_An_idle_grain_is_unloaded_and_reactivated_with_its_state_and_a_higher_epoch()
    {
        var (time, idle) = (new JumpingTime(), TimeSpan.FromMinutes(1));

        // With one node, no election can move the grain away from the node whose events the test awaits.
        await using var cluster = await TestCluster.StartAsync(nodes: 1, replicas: 1, grains: new GrainOptions { Idle = idle }, time: time);
        var leader = cluster.LeaderOf("x");
        var passivated = new TaskCompletionSource<GrainEvent>(TaskCreationOptions.RunContinuationsAsynchronously);
        leader.System.EventStream.Subscribe<GrainEvent>(e =>
        {
            if (e.What == GrainEventKind.Passivated) passivated.TrySetResult(e);
        });
        await cluster.Nodes[0].Runtime.Grains.CallAsync<CounterValue>("counter", "x", new CounterAdd { Amount = 7 }, TestCluster.Soon());
        await UntilAsync(() =>
        {
            // A sweep can come before the turn has ended.
            if (!passivated.Task.IsCompleted) time.Jump(idle / 4);
            return passivated.Task.IsCompleted;
        });
        var before = await passivated.Task;
        Assert.Equal("x", before.Identity);

        Assert.Equal(
            8,
            (await cluster.Nodes[0].Runtime.Grains.CallAsync<CounterValue>("counter", "x", new CounterAdd { Amount = 1 }, TestCluster.Soon())).Value);
        var again = Assert.Single(leader.Events, e => e.What == GrainEventKind.Reactivated);
        Assert.True(before.Epoch < again.Epoch);
    }

    [Theory]
    [InlineData(true, 100_000, "memory is low")]
    [InlineData(false, 1, "near its activation limit")]
    public async Task An_idle_grain_is_unloaded_sooner_when_capacity_is_low(bool isMemoryShort, int maxActivations, string why)
    {
        var options = new GrainOptions { Idle = TimeSpan.FromSeconds(2), IsMemoryShort = () => isMemoryShort, MaxActivations = maxActivations };
        await using var cluster = await TestCluster.StartAsync(nodes: 1, replicas: 1, grains: options);
        var passivated = new TaskCompletionSource<GrainEvent>(TaskCreationOptions.RunContinuationsAsynchronously);
        cluster.Nodes[0].System.EventStream.Subscribe<GrainEvent>(e =>
        {
            if (e.What == GrainEventKind.Passivated) passivated.TrySetResult(e);
        });
        await cluster.Nodes[0].Runtime.Grains.CallAsync<CounterValue>("counter", "x", new CounterAdd { Amount = 7 }, TestCluster.Soon());
        Assert.Contains(why, (await passivated.Task.WaitAsync(TestCluster.Soon())).Reason, StringComparison.Ordinal);
    }
}
