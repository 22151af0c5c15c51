using System.Collections.Concurrent;
using ActorCluster.Calls;
using ActorCluster.Protocol.Grains;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Grains.Diagnostics;

/// <summary>
/// Keeps the last committed state of the topic shards that this node leads, for metrics and warnings. A shard with events commits at least once a
/// minute, so a new leader knows it by then. This class is thread-safe.
/// </summary>
/// <param name="isLed">Returns whether this node leads the partition of an identity.</param>
sealed class TopicMonitor(Func<string, bool> isLed)
{
    /// <summary>Handled events fill at most half of a shard, so a subscription is the cause of anything beyond that.</summary>
    const int WarningPercent = 75;

    const int NamedShards = 3;

    readonly ConcurrentDictionary<string, ByteString> _shards = new(StringComparer.Ordinal);

    public NodeCondition[] Conditions =>
    [
        new("topic_keys_parked", _ => Describe(
            "failing events have parked keys until an operator retries or skips them",
            from shard in Shards()
            from cursor in shard.State.Cursors
            where cursor.ParkedKeys > 0
            select $"topic '{shard.Topic}' for kind '{cursor.Kind}'")),
        new("topic_nearly_full", _ => Describe(
            $"unhandled events fill more than {WarningPercent}% of a shard, and publishers wait when it is full",
            from shard in Shards()
            where PercentOf(shard.State) > WarningPercent
            select $"topic '{shard.Topic}'")),
    ];

    public static uint PercentOf(TopicShardState shard) => shard.Settings is { } settings ? (uint)(100 * shard.Bytes / settings.MaxShardBytes) : 0;

    public void Report(string identity, ByteString state) => _shards[identity] = state;

    public IEnumerable<(string Topic, TopicShardState State)> Shards()
    {
        foreach (var shard in _shards)
        {
            if (!isLed(shard.Key) || shard.Value.IsEmpty) _shards.TryRemove(shard);
            else yield return (TopicShards.Parse(shard.Key).Topic, TopicShardState.Parser.ParseFrom(shard.Value));
        }
    }

    static string? Describe(string problem, IEnumerable<string> places) => places.Distinct().Order(StringComparer.Ordinal).ToList() switch
    {
        [] => null,
        var all => $"{problem}: {string.Join(", ", all.Take(NamedShards))}{(all.Count > NamedShards ? " and others" : "")}; see actorctl topics",
    };
}
