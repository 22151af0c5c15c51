using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;
using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Load;

/// <summary>A receiver that is slower than its senders slows them down, and affects no other grain.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class SlowReceiverTests : RuleTest
{
    const int Backlog = 10;

    public SlowReceiverTests() => Options = Options with { Partitions = 1, Grains = new() { MaxBacklogBytes = Backlog * 512 } };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_producer_waits_for_its_consumer(bool isRelayed)
    {
        var consume = Script(async me =>
        {
            await me.Delay(500);
            me.State.Cents++;
        });
        Run(kinds => kinds.Add("middleman", () => new Relay("slow", consume)), async () =>
        {
            var produce = Script(me => me.Send(to => to.Probe("slow").Plain(consume)));
            if (isRelayed) produce = Script(me => me.Send(to => to.Middleman("r").Forward()));
            for (var i = 0; i < 100; i++)
            {
                while (await Record.ExceptionAsync(() => Probe("producer").Plain(produce)) is { } failed)
                    Assert.Equal(OutcomeKind.NotExecuted, Assert.IsAssignableFrom<RequestFailedException>(failed).Outcome);
                await Delay(50);
                Assert.InRange(Cluster.Sent.Count, 0, 4 * Backlog);
            }

            await Cluster.HealAsync();
            Assert.Equal(100, await Probe("slow").Balance());
        });
    }

    [Fact]
    public void The_rejection_names_the_receiver_and_spares_other_grains_of_its_kind() => Run(async () =>
    {
        var consume = Script(me => me.Delay(4_000));
        await SendMany("slow", consume, Backlog + 5);
        await Delay(200);
        await SendMany("fast", Script(me => me.State.Cents++), 1);
        var rejected = await Assert.ThrowsAnyAsync<RequestFailedException>(() => SendMany("slow", consume, 1));
        Assert.Contains("subject/slow", rejected.Message, StringComparison.Ordinal);
        Assert.StartsWith("deliveries_delayed: subject/slow", WarningsOf(), StringComparison.Ordinal);
        Assert.Equal(1, await Probe("fast").Balance());
    });

    [Theory]
    [InlineData("sends to itself")]
    [InlineData("sends through a relay")]
    [InlineData("calls a relay")]
    public void A_backlog_drains_although_its_receiver_adds_to_it(string how)
    {
        var count = Script(me => me.State.Cents++);
        var consume = Script(async me =>
        {
            await me.Delay(100);
            if (how == "sends to itself") me.Send(to => to.Probe("a").Plain(count));
            else if (how == "sends through a relay") me.Send(to => to.Middleman("r").Forward());
            else await me.Grains.Middleman("r").Forward();
        });
        Run(kinds => kinds.Add("middleman", () => new Relay("a", count)), async () =>
        {
            await SendMany("a", consume, 5 * Backlog);
            await Cluster.HealAsync();
            Assert.Equal(5 * Backlog, await Probe("a").Balance());
        });
    }

    Task SendMany(string receiver, int script, int count) => Probe("producer").Plain(Script(me =>
    {
        for (var i = 0; i < count; i++) me.Send(to => to.Probe(receiver).Plain(script));
    }));

    sealed class Relay(string receiver, int script) : Grain<Money>, IMiddleman
    {
        public Task Forward()
        {
            Send(to => to.Probe(receiver).Plain(script));
            return Task.CompletedTask;
        }
    }
}

[Grain("middleman")]
public interface IMiddleman : IGrain
{
    Task Forward();
}
