using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Engine.Tests.Topics;

/// <summary>Two topics feed each other. An event's number says how often it is still passed on.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class TopicCycleTests : RuleTest
{
    const int Burst = 100;

    static readonly KeyedTopic Ask = new("ask") { Shards = 1, MaxShardBytes = 1024 * 1024 };
    static readonly KeyedTopic Answer = new("answer") { Shards = 1, MaxShardBytes = 1024 * 1024 };
    static readonly string Padding = new('x', 30_000);

    bool _isOver;

    public TopicCycleTests() => Options = Options with { Grains = new() { MaxBacklogBytes = 200_000 }, Limit = TimeSpan.FromMinutes(30) };

    public enum Hop
    {
        Publish,
        AwaitedPublish,
        SendAndPublish,
    }

    [Theory]
    [InlineData(Hop.Publish)]
    [InlineData(Hop.AwaitedPublish)]
    [InlineData(Hop.SendAndPublish)]
    [Trait(Suite.Name, Suite.Full)]
    public void A_finite_program_finishes(Hop hop) => Run(kinds => AddRelays(kinds, hop), async () =>
    {
        for (var i = 0; i < Burst; i++) await PublishAsync(hops: 3);
        while (Cluster.State<Money>("answerer", "k").Cents < 2 * Burst) await Delay(1_000);
        await Cluster.HealAsync();
        Assert.Equal((2 * Burst, 2 * Burst), (Cluster.State<Money>("asker", "k").Cents, Cluster.State<Money>("answerer", "k").Cents));
        Assert.Empty(Cluster.DeadLetters);
    });

    [Fact]
    public void A_pipeline_of_full_topics_is_no_cycle_and_makes_its_publisher_wait()
    {
        var isStalled = true;
        Run(AddKinds, async () =>
        {
            var published = 0;
            while (await Record.ExceptionAsync(() => Client.PublishAsync(Ask, "k", new Posting("test", 1, Padding))) is null)
            {
                await Delay(1_000);
                Assert.InRange(++published, 1, 100);
            }

            await Delay(60_000);
            foreach (var topic in new[] { Ask, Answer }) Assert.InRange((await StatusOf(topic)).Bytes, 1ul, (ulong)topic.MaxShardBytes);
            Assert.InRange(Cluster.Sent.Count, 1, 20);
            isStalled = false;
        });

        GrainKinds AddKinds(GrainKinds kinds) => kinds
            .Add("asker", () => new Relay(Ask, Answer, Hop.Publish, () => Task.CompletedTask, () => 1))
            .Add("stalled", () => new ViewGrain(Answer, async _ =>
            {
                while (isStalled) await Delay(1_000);
            }));
    }

    [Fact]
    public void An_endless_program_stays_within_the_memory_and_is_named()
    {
        var memory = new MemoryBudget(available: 1);
        Options = Options with { Memory = () => memory };
        Run(kinds => AddRelays(kinds, Hop.Publish, copies: 3), async () =>
        {
            await PublishAsync(hops: int.MaxValue);
            var node = Cluster.Run.Running(Cluster.Run.Nodes[0])!;
            for (var step = 0; step < 600; step++)
            {
                await Delay(100);
                memory.State.Measured(node.Map!.Partitions.Sum(partition => node.Replica(partition.Group)!.Bytes));

                // The turns between two measurements can exceed the limit.
                Assert.InRange(memory.State.Used, 0, 2 * memory.State.Limit);
            }

            Assert.InRange(memory.State.Used, memory.State.Limit / 2, long.MaxValue);
            Assert.Matches("topic_nearly_full.*topic '(ask|answer)'", WarningsOf());
            _isOver = true;
            memory.State.Measured(0);
        });
    }

    Task<TopicStatus> StatusOf(KeyedTopic topic) => new TopicOperations(Client).GetStatusAsync(topic.Name);

    async Task PublishAsync(int hops)
    {
        while (await Record.ExceptionAsync(() => Client.PublishAsync(Ask, "k", new Posting("test", hops, Padding))) is RequestFailedException full)
            Assert.Equal(OutcomeKind.NotExecuted, full.Outcome);
    }

    GrainKinds AddRelays(GrainKinds kinds, Hop hop, int copies = 1) => kinds
        .Add("asker", () => new Relay(Ask, Answer, hop, () => Task.CompletedTask, () => _isOver ? 0 : copies))
        .Add("answerer", () => new Relay(Answer, Ask, hop, () => Delay(500), () => 1))
        .Add("to-ask", () => new Forwarder(Ask))
        .Add("to-answer", () => new Forwarder(Answer));

    sealed class Relay : Grain<Money>
    {
        public Relay(KeyedTopic from, KeyedTopic to, Hop hop, Func<Task> work, Func<int> copies) => OnEvents<Posting>(from, async events =>
        {
            await work();
            State.Cents += events.Count;
            var next = events
                .Where(e => e.Value.Number > 0)
                .SelectMany(e => Enumerable.Repeat(e.Value with { Number = e.Value.Number - 1 }, copies()))
                .ToList();
            if (hop == Hop.AwaitedPublish) await Grains.PublishAsync(to, next.Select(posting => new KeyedEvent(Identity, posting)));
            else if (hop == Hop.Publish) next.ForEach(posting => Publish(to, Identity, posting));
            else next.ForEach(posting => Send(grains => grains.GetGrain<IForwarder>(Identity, kind: $"to-{to.Name}").Forward(posting)));
        });
    }

    sealed class Forwarder(KeyedTopic topic) : Grain<Money>, IForwarder
    {
        public async Task Forward(Posting posting) => Publish(topic, Identity, posting);
    }
}

public interface IForwarder : IGrain
{
    Task Forward(Posting posting);
}
