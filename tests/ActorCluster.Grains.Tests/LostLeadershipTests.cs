using System.Collections.Concurrent;
using ActorCluster.Grains.Storage;
using ActorCluster.Protocol.Grains;
using Proto;
using Proto.Cluster;

namespace ActorCluster.Grains.Tests;

/// <summary>
/// A grain has a single writer despite paused leaders, handlers that outlive their leadership, and activations that end during a commit.
/// </summary>
public class LostLeadershipTests
{
    /// <summary>Increments a counter after waiting until the test releases it.</summary>
    sealed class SlowGrain : ReplicatedGrain<CounterState>
    {
        public SlowGrain(Func<string, Task> wait)
        {
            On<CounterAdd>(async add =>
            {
                State.Value += add.Amount;
                await wait(Turn.Current!.Id);
                return new CounterValue { Value = State.Value };
            });
            OnRead<CounterGet>(_ => new CounterValue { Value = State.Value });
        }
    }

    static async Task<long> AddAsync(TestNode node, string kind, string identity = "x") =>
        (await node.Runtime.Grains.CallAsync<CounterValue>(kind, identity, new CounterAdd { Amount = 1 }, TestCluster.Soon())).Value;

    static async Task<long> GetAsync(TestNode node, string kind) =>
        (await node.Runtime.Grains.CallAsync<CounterValue>(kind, "x", new CounterGet(), TestCluster.Soon())).Value;

    internal static async Task HandOverAsync(TestCluster cluster, TestNode to)
    {
        var partition = to.Runtime.State.Map!.Find("x");
        using var again = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        var patience = TestCluster.Soon();
        while (!to.Leads(partition.Id))
        {
            foreach (var node in cluster.Nodes) node.Runtime.State.Replica(partition.Group)!.Group.HandLeadershipTo(to.Uid); // only the leader acts
            await again.WaitForNextTickAsync(patience);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_turn_computed_by_a_paused_leader_is_rejected_even_if_it_leads_again(bool isCalledMeanwhile)
    {
        var hold = new Hold();
        await using var cluster = await TestCluster.StartAsync(partitions: 1, wrap: hold.Wrap);
        var leader = cluster.LeaderOf("x");
        var other = cluster.Nodes.First(n => n != leader);
        var replica = leader.Runtime.State.Replica(leader.Runtime.State.Map!.Find("x").Group)!;
        var pausedIn = replica.Group.Status.Term;
        // A plain message is executed at most once by the node that has it.
        var held = leader.Cluster.RequestAsync<CounterValue>("x", "counter", new CounterAdd { Amount = 1 }, TestCluster.Soon());
        await hold.Taken;

        await HandOverAsync(cluster, other);
        if (isCalledMeanwhile) Assert.Equal(1, await AddAsync(cluster.Nodes[2], "counter"));
        await HandOverAsync(cluster, leader);
        var before = isCalledMeanwhile ? 1 : 0;
        Assert.Equal(before, await GetAsync(leader, "counter")); // served by the new activation while the old one is paused
        hold.Release();

        // The commit is rejected, so the caller retries on the current activation.
        Assert.Equal(before + 1, (await held)!.Value);
        Assert.Equal(before + 1, await GetAsync(other, "counter"));
        var (stored, _) = await replica.ReadAsync(m => m.Part<GrainStatePart>().Find("counter", "x"), TestCluster.Soon());
        Assert.True(stored.Epoch.Term > pausedIn);
    }

    [Fact]
    public async Task A_handler_that_outlives_its_leadership_neither_commits_nor_replies()
    {
        var begun = new ConcurrentQueue<(string Id, TaskCompletionSource GoOn)>();
        var begins = new SemaphoreSlim(0);
        var isOver = false;
        await using var cluster = await TestCluster.StartAsync(
            partitions: 1,
            kinds: () => new GrainKinds().Add("slow", () => new SlowGrain(async id =>
        {
            var goOn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            begun.Enqueue((id, goOn));
            begins.Release();
            if (!Volatile.Read(ref isOver)) await goOn.Task;
        })));
        var leader = cluster.LeaderOf("x");
        var other = cluster.Nodes.First(n => n != leader);
        var call = AddAsync(leader, "slow");
        await begins.WaitAsync(TestCluster.Soon());
        await HandOverAsync(cluster, other);

        // The caller was notified immediately, and retries the call on the current leader.
        await begins.WaitAsync(TestCluster.Soon());
        var (first, second) = (begun.First(), begun.Last());
        Assert.Equal(first.Id, second.Id);
        first.GoOn.SetResult();
        Assert.Equal(0, await GetAsync(other, "slow"));
        Assert.False(call.IsCompleted);
        Volatile.Write(ref isOver, true);
        foreach (var (_, goOn) in begun) goOn.TrySetResult();
        Assert.Equal(1, await call);
        Assert.Equal(1, await GetAsync(leader, "slow"));
    }

    [Fact]
    public async Task No_call_fails_while_leaders_change_under_handlers_of_200_ms()
    {
        await using var cluster = await TestCluster.StartAsync(
            partitions: 1, kinds: () => new GrainKinds().Add("slow", () => new SlowGrain(static _ => Task.Delay(TimeSpan.FromMilliseconds(200)))));
        var callers = Enumerable.Range(0, 20).Select(async i =>
        {
            for (var n = 1; n <= 8; n++) Assert.Equal(n, await AddAsync(cluster.Nodes[i % 3], "slow", $"x-{i}"));
        });
        var calls = Task.WhenAll(callers);
        for (var i = 0; i < 6; i++) await HandOverAsync(cluster, cluster.Nodes[i % 3]);
        await calls;
    }

    [Fact]
    public async Task Async_calls_take_effect_once_when_activations_end_during_a_commit()
    {
        await using var cluster = await TestCluster.StartAsync(
            partitions: 2,
            kinds: () => new GrainKinds().Add("slow", () => new SlowGrain(static async _ => await Task.Yield())),
            wrap: group => new LosingGroup(group));
        var calls = Enumerable.Range(0, 60).Select(async i => (Grain: i % 3, Value: await AddAsync(cluster.Nodes[i % 2], "slow", $"x-{i % 3}")));
        var replies = await Task.WhenAll(calls);
        Assert.All(
            replies.GroupBy(r => r.Grain),
            grain => Assert.Equal(Enumerable.Range(1, 20).Select(n => (long)n), grain.Select(r => r.Value).Order()));
    }
}
