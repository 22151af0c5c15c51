using ActorCluster.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Engine.Tests.Rules;

/// <summary>The leader moves a reminder whose tick has become a dead letter. The activation must still run the next tick.</summary>
public sealed class MovedReminderTests : RuleTest
{
    static readonly TimeSpan Period = TimeSpan.FromSeconds(20);

    bool _isBroken = true;
    int _ticks;

    public MovedReminderTests() => Options = Options with { Grains = new() { DeadLetterAfter = TimeSpan.FromMilliseconds(200) } };

    [Theory]
    [InlineData("plain")]
    [InlineData("transactional")]
    [InlineData("unchecked")]
    public void The_tick_after_a_dead_letter_runs(string kind) => Run(AddKinds, async () =>
    {
        await Cluster.Client().CallAsync<Empty>(kind, "a", new BoolValue());
        await Delay(30_000);
        Assert.Single(Cluster.DeadLetters);

        _isBroken = false;
        await Delay(20_000);
        Assert.Equal(1, _ticks);
    });

    GrainKinds AddKinds(GrainKinds kinds) => kinds
        .Add("plain", () => new Durable(_ => Tick()))
        .Add("transactional", () => new Durable([Transaction] (_) => Tick()))
        .Add("unchecked", () => new Unchecked(_ => Tick()));

    void Tick()
    {
        if (_isBroken) throw new TimeoutException();
        _ticks++;
    }

    sealed class Durable : Grain<Money>
    {
        public Durable(Action<Empty> tick)
        {
            On<BoolValue>(_ => RemindEvery("tick", Period, new Empty()));
            On(tick);
        }
    }

    [SkipQuorumCheck]
    sealed class Unchecked : InMemoryGrain
    {
        public Unchecked(Action<Empty> tick)
        {
            On<BoolValue>(_ => RemindEvery("tick", Period, new Empty()));
            On(tick);
        }
    }
}
