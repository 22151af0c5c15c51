using ActorCluster.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Simulation.Tests.Rules;

/// <summary>Work that ends its process becomes a dead letter, and the work that ran concurrently does not.</summary>
public sealed class CrashLoopTests : RuleTest
{
    /// <summary>Each of the three nodes can crash twice before one of them crashes for the third time.</summary>
    const int MostCrashes = 9;

    const int Innocents = 6;

    int _crashes;

    public CrashLoopTests() => Options = Options with
    {
        Nodes = 3,
        Partitions = 1,
        RecordsCrashes = true,
        Grains = new() { Patience = TimeSpan.FromSeconds(5) },
    };

    [Theory]
    [InlineData(Trigger.Reminder)]
    [InlineData(Trigger.Send)]
    public void A_delivery_that_ends_its_process_becomes_a_dead_letter(Trigger trigger) => Run(async () =>
    {
        var crash = Script(_ => CrashAsync());
        await AssertContainedAsync("Plain of subject/a", () => Schedule(trigger, a => a.Plain(crash)));
    });

    [Fact]
    public void So_does_one_whose_nested_call_ends_the_process() => Run(async () =>
    {
        var crash = Script(_ => CrashAsync());
        var relay = Script(me => me.Probe("b").Plain(crash));
        await AssertContainedAsync("Plain of subject/", () => Schedule(Trigger.Send, a => a.Plain(relay)));
    });

    [Fact]
    public void So_does_one_whose_activation_ends_the_process() => Run(kinds => kinds.Add("fatal", () => new Fatal(CrashAsync)), async () =>
    {
        var send = Script(me => me.Send(to => to.CallAsync(Fatal.Method, "fatal", "a", new Empty())));
        await AssertContainedAsync("OnActivateAsync of fatal/a", () => Probe("sender").Plain(send));
    });

    async Task AssertContainedAsync(string culprit, Func<Task> begin)
    {
        var slow = Script(async me =>
        {
            await me.Delay(1_500);
            me.State.Cents++;
        });
        await InParallel(Innocents, i => Probe($"innocent {i}").Plain(Script(me => me.Remind(0, self => self.Plain(slow)))));
        await begin();
        await Delay(120_000);

        Assert.InRange(_crashes, 3, MostCrashes);
        Assert.Contains(culprit, Assert.Single(Cluster.DeadLetters).Failure.Message, StringComparison.Ordinal);
        Assert.Contains(Enumerable.Range(0, 3).Select(WarningsOf), warnings => warnings.Contains(culprit, StringComparison.Ordinal));
        for (var i = 0; i < Innocents; i++) Assert.Equal(1, await Probe($"innocent {i}").Balance());
    }

    async Task CrashAsync()
    {
        await Delay(200);
        Assert.InRange(++_crashes, 1, 20);
        await Cluster.FailLeaderAsync("a");
    }

    sealed class Fatal : ReplicatedGrain<Empty>
    {
        public static readonly GrainMethod<Empty, Empty> Method =
            new(Empty.Descriptor.FullName, GrainFormat.Protobuf<Empty>(), GrainFormat.Protobuf<Empty>());

        readonly Func<Task> _crash;

        public Fatal(Func<Task> crash)
        {
            _crash = crash;
            On<Empty>(empty => empty);
        }

        protected override Task OnActivateAsync(CancellationToken ct) => _crash();
    }
}
