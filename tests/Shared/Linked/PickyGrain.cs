using ActorCluster.Grains;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Testing;

/// <summary>Adds up the events of a keyed topic, and fails on a negative one.</summary>
sealed class PickyGrain : ReplicatedGrain<CounterState>
{
    public const string KindName = "picky";

    public static readonly KeyedTopic Topic = new("amounts") { Shards = 2 };

    public PickyGrain()
    {
        OnEvents<int>(Topic, events => State.Value += events.Sum(e => e.Value >= 0 ? e.Value : throw new IOException("The amount is negative.")));
        OnRead<CounterGet>(_ => new CounterValue { Value = State.Value });
    }

    /// <summary>Parks the key "ann" at position 1, before an event that adds 5.</summary>
    public static async Task ParkAsync(IGrainCaller caller)
    {
        await caller.PublishAsync(Topic, [new KeyedEvent("ann", -1), new KeyedEvent("ann", 5)]);
        await UntilParkedAsync(caller);
    }

    public static Task UntilParkedAsync(IGrainCaller caller) =>
        Wait.UntilAsync(async () => (await new TopicOperations(caller).GetStatusAsync(Topic.Name)).Parked.Count == 1);
}
