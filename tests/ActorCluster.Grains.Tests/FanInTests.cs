using ActorCluster.Grains.Actors;
using ActorCluster.Grains.BuiltIn;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf.WellKnownTypes;
using Proto.Cluster;

namespace ActorCluster.Grains.Tests;

/// <summary>One grain that many others call or send to at the same time, while its commits are slow.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class FanInTests
{
    sealed class SenderGrain : ReplicatedGrain<Empty>
    {
        public SenderGrain(Action heard)
        {
            On<Empty>(_ => Subscribe("hot"));
            On<CounterAdd>(add => Send("tally", "hot", add));
            On<StringValue>(_ => heard());
        }
    }

    sealed class TallyGrain : ReplicatedGrain<CounterState>
    {
        public TallyGrain()
        {
            On<CounterAdd>(add => new CounterValue { Value = State.Value += add.Amount });
            OnRead<CounterGet>(_ => new CounterValue { Value = State.Value });
        }
    }

    static readonly int Senders = Sweep.Size("FAN_IN_SENDERS", usual: 1_000, large: 10_000);

    readonly Rendezvous _meeting = new();
    readonly SlowCommits _commits = new("hot", TimeSpan.FromMilliseconds(3));
    int _heard;

    Task<TestCluster> StartAsync(int nodes) => TestCluster.StartAsync(
        nodes, 4, nodes, () => new GrainKinds().Add("sender", () => new SenderGrain(Heard)).Add<TallyGrain>("tally"),
        wrap: _commits.Wrap);

    void Heard()
    {
        if (Interlocked.Increment(ref _heard) == TopicGrain.MaxSubscribers) _meeting.Open("all heard");
    }

    static Task CallSendersAsync(GrainClient grains, int count, Google.Protobuf.IMessage message) => Parallel.ForAsync(
        0, count, new ParallelOptions { MaxDegreeOfParallelism = 128 },
        async (i, _) => await grains.CallAsync<Empty>("sender", $"s{i}", message, TestCluster.Soon()));

    /// <summary>Waits for as long as the count keeps rising.</summary>
    static async Task RisesToAsync(long expected, Func<Task<long>> count)
    {
        var deadline = TestCluster.Soon();
        for (long before = 0, now; (now = await count()) < expected; before = now)
        {
            if (now > before) deadline = TestCluster.Soon();
            await Task.Delay(50, deadline);
        }
    }

    [Fact]
    public async Task A_grain_that_all_others_send_to_drains_in_fewer_commits_than_messages()
    {
        await using var cluster = await StartAsync(nodes: 3);
        var grains = cluster.Nodes[0].Runtime.Grains;
        await CallSendersAsync(grains, Senders, new CounterAdd { Amount = 1 });
        await RisesToAsync(Senders, CountAsync);
        Assert.Equal(Senders, await CountAsync());
        Assert.InRange(_commits.Count, 1, Senders - 1);

        async Task<long> CountAsync() => (await grains.CallAsync<CounterValue>("tally", "hot", new CounterGet(), TestCluster.Soon())).Value;
    }

    [Fact]
    public async Task A_topic_that_a_thousand_grains_subscribe_to_delivers_and_accepts_more()
    {
        await using var cluster = await StartAsync(nodes: 3);
        var grains = cluster.Nodes[0].Runtime.Grains;
        await CallSendersAsync(grains, TopicGrain.MaxSubscribers, new Empty());
        await RisesToAsync(TopicGrain.MaxSubscribers, async () => (await grains.GetSubscribersAsync("hot")).Grains.Count);
        await grains.PublishAsync("hot", new StringValue());
        await _meeting.Reached("all heard");
        Assert.InRange(_commits.Count, 1, TopicGrain.MaxSubscribers * 1.5);

        Assert.Equal(TopicGrain.MaxSubscribers + 1u, (await grains.SubscribeAsync("hot", "sender", "late", TestCluster.Soon())).Count);
    }

    [Fact]
    public async Task Calls_that_arrive_during_a_commit_count_against_MaxWaiting_and_expire()
    {
        var hold = new Hold();
        var kinds = new GrainKinds().Configure("counter", new GrainKindOptions { MaxWaiting = 1 });
        var time = new JumpingTime();
        var options = new GrainOptions { RequestTimeout = TestCluster.Patience };
        await using var cluster = await TestCluster.StartAsync(1, 1, 1, () => kinds, grains: options, wrap: hold.Wrap, time: time);
        var node = cluster.Nodes[0];
        var first = AddAsync(1);
        await hold.Taken;

        // The second call expires in the only queue slot, which the third one then takes. The fourth one finds the queue full.
        Assert.NotNull((await node.CallWithinAsync(TimeSpan.FromMilliseconds(100), "counter", "x", new CounterAdd { Amount = 10 })).Failure);
        await UntilTheMailboxIsEmptyAsync();
        time.Jump(TimeSpan.FromMilliseconds(200));
        var third = AddAsync(100);
        Assert.Equal(ErrorCode.Overloaded, (await Assert.ThrowsAsync<GrainCallException>(() => AddAsync(1000))).Error);
        hold.Release();
        Assert.Equal((1, 101), ((await first).Value, (await third).Value));

        // The activation rejects an unknown message from its mailbox, without a turn.
        Task UntilTheMailboxIsEmptyAsync() => node.CallWithinAsync(TestCluster.Patience, "counter", "x", new BoolValue());

        Task<CounterValue> AddAsync(long amount) =>
            node.Runtime.Grains.CallAsync<CounterValue>("counter", "x", new CounterAdd { Amount = amount }, TestCluster.Soon());
    }

    [Fact]
    public async Task A_plain_read_does_not_overtake_the_plain_messages_before_it()
    {
        await using var cluster = await StartAsync(nodes: 1);
        var node = cluster.Nodes[0];
        var pid = (await node.Cluster.GetAsync("hot", "tally", TestCluster.Soon()))!;
        for (var i = 0; i < 10; i++) node.System.Root.Send(pid, new CounterAdd { Amount = 1 });
        Assert.Equal(10, (await node.System.Root.RequestAsync<CounterValue>(pid, new CounterGet(), TestCluster.Soon())).Value);
    }
}
