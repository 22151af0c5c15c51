using ActorCluster.Calls;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.BuiltIn;

/// <summary>The events that have left a topic's state. They let a reader catch up after a burst.</summary>
sealed class TopicHistory(ReplicatedGrain topic, Func<TopicState> state) : DurableLog<TopicEvent>(topic, new TopicTrim())
{
    protected override long Bytes { get => state().HistoryBytes; set => state().HistoryBytes = value; }

    protected override LogRetention Retention => new(TimeSpan.FromMinutes(2), 8 * 1024 * 1024, TrimmedBytesPerTurn: 384 * 1024);

    protected override int SizeOf(TopicEvent entry) => TopicShards.SizeOf(entry);

    protected override long TimeMsOf(TopicEvent entry) => (long)entry.TimeMs;

    protected override void OnRemoved(TopicEvent entry) => state().HistoryPosition = Count == 0 ? 0 : entry.Position + 1;
}
