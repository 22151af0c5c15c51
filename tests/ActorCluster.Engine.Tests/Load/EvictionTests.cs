using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Load;

/// <summary>A node makes room for new activations by ending the least recently used ones.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class EvictionTests : RuleTest
{
    readonly List<string> _evicted = [];
    readonly HashSet<string> _large = [];

    [Fact]
    public void New_grains_replace_idle_ones_at_the_activation_limit()
    {
        Options = Options with { Grains = new() { MaxActivations = 20 } };
        Run(async () =>
        {
            WatchEvictions();
            for (var i = 0; i < 100; i++)
            {
                await Write($"g{i}", 1);
                await Write("hot", 1);
                await Delay(20);
            }

            Assert.Equal(Enumerable.Range(0, _evicted.Count).Select(i => $"g{i}").ToHashSet(), _evicted.ToHashSet());
            Assert.InRange(101 - _evicted.Count, 15, 20);
            Assert.Equal(1, await Probe("g0").Balance());
        });
    }

    [Fact]
    public void Grains_that_run_on_another_node_make_room_too()
    {
        Options = Options with { Nodes = 3, Partitions = 1, Grains = new() { MaxActivations = 20 } };
        ProbeOptions = new() { Placement = new Model.Forms.OnFollower() };
        Run(async () =>
        {
            for (var i = 0; i < 100; i++) await Write($"g{i % 50}", 1);
            Assert.Equal(2, await Probe("g0").Balance());
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Large_states_stay_within_their_share_of_the_memory(bool growWhileActive)
    {
        Options = Options with { Memory = () => new(64 << 20) };
        Run(async () =>
        {
            WatchEvictions();
            if (growWhileActive) await InParallel(100, i => Write($"g{i}", 1));
            for (var i = 0; i < 100; i++) await Write($"g{i}", 100_000);
            await Delay(1_000);
            Assert.InRange(_large.Count * 100_000, 2 << 20, 4 << 20);
        });
    }

    [Fact]
    public void Busy_grains_are_kept_and_the_caller_learns_of_the_overload()
    {
        Options = Options with { Grains = new() { MaxActivations = 2 } };
        Run(async () =>
        {
            await InParallel(2, i => Probe($"busy{i}").OneWay(Script(async me =>
            {
                await me.Delay(10_000);
                me.State.Cents++;
            })));
            await Delay(1_000);
            var rejected = await Assert.ThrowsAnyAsync<RequestFailedException>(() => Probe("new").Add(1));
            Assert.Equal(ErrorCode.Overloaded, rejected.Cause);
            Assert.Contains("MaxActivations", rejected.Message, StringComparison.Ordinal);
            Assert.StartsWith("activations_full", WarningsOf(), StringComparison.Ordinal);

            await Delay(6_000);
            await Probe("new").Add(1);
            Assert.Equal((1, 1), (await Probe("busy0").Balance(), await Probe("busy1").Balance()));
        });
    }

    void WatchEvictions() => Cluster.Run.Running(Cluster.Run.Nodes[0])!.Events.Subscribe<GrainEvent>(happened =>
    {
        if (happened.What != GrainEventKind.Passivated) return;
        _evicted.Add(happened.Identity);
        _large.Remove(happened.Identity);
    });

    Task Write(string identity, int bytes) => Probe(identity).Plain(Script(me =>
    {
        if (bytes > 1) _large.Add(identity);
        me.State.Cents++;
        me.State.Note = new string('x', bytes);
    }));
}
