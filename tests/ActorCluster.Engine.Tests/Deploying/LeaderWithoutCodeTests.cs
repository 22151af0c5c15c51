using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;
using ActorCluster.Protocol.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Engine.Tests.Deploying;

/// <summary>A leader applies the options and handlers of a kind that only a canary has.</summary>
public sealed class LeaderWithoutCodeTests : RuleTest
{
    const string Topic = "bonuses";

    int _activations;

    public LeaderWithoutCodeTests() =>
        Options = Options with { Nodes = 3, Partitions = 1, Grains = new() { DeadLetterAfter = TimeSpan.FromSeconds(1) } };

    long Stored => Cluster.State<Int64Value>("new", "a").Value;

    [Fact]
    public void It_notifies_a_sender_of_an_undelivered_message() => WithCanary(new(), async () =>
    {
        await CallAsync(new StringValue());
        await Cluster.HealAsync();
        Assert.Single(Cluster.DeadLetters);
        Assert.Equal(-1, Stored);
    });

    [Fact]
    public void It_delivers_events_to_a_grain_that_unsubscribes_on_deletion() => WithCanary(new() { UnsubscribeOnDelete = true }, async () =>
    {
        await Cluster.Client().SubscribeAsync(Topic, "new", "a");
        await Cluster.HealAsync();
        await Cluster.Client().PublishAsync(Topic, new Int64Value { Value = 5 });
        await Cluster.HealAsync();
        Assert.Equal(5, Stored);
    });

    [Fact]
    public void It_unloads_a_grain_after_its_short_idle_time() => WithCanary(new() { Idle = TimeSpan.FromSeconds(2) }, async () =>
    {
        await CallAsync(new Int64Value());
        await Delay(6_000);
        await CallAsync(new Int64Value());
        Assert.Equal(2, _activations);
    });

    Task<Empty> CallAsync(Google.Protobuf.IMessage message) => Cluster.Client().CallAsync<Empty>("new", "a", message);

    void WithCanary(GrainKindOptions options, Func<Task> scenario) => Run(async () =>
    {
        await Probe("a").Add(0);
        var canary = Cluster.Run.Nodes.First(node => node != Cluster.Run.LeaderOf("a"));
        await Cluster.DeployAsync(canary.Index, new GrainKinds().Add("new", () => new NewGrain(() => _activations++), options));
        await scenario();
        Assert.NotEqual(canary, Cluster.Run.LeaderOf("a"));
    });

    sealed class NewGrain : ReplicatedGrain<Int64Value>
    {
        readonly Action _activated;

        public NewGrain(Action activated)
        {
            _activated = activated;
            On<Int64Value>(amount => { State.Value += amount.Value; });
            On<StringValue>(_ => Send(Kind, "failing", new BoolValue()));
            On<BoolValue>(_ => throw new TimeoutException());
            On<Undelivered>(_ => { State.Value--; });
        }

        protected override Task OnActivateAsync(CancellationToken ct)
        {
            _activated();
            return Task.CompletedTask;
        }
    }
}
