using ActorCluster.Calls;
using ActorCluster.Protocol.Grains;

namespace ActorCluster;

/// <summary>
/// Describes a topic whose events have keys. Each event goes to the grain whose identity is its key, in every kind that handles the topic with
/// <c>OnEvents</c>. Declare it once, in a static field that publishers and subscribers share.
/// </summary>
/// <param name="name">The topic's name, of 1 to 128 ASCII letters, digits, dots, hyphens and underscores.</param>
public sealed class KeyedTopic(string name)
{
    /// <summary>The maximum size of a key, in bytes of UTF-8.</summary>
    public const int MaxKeyBytes = 512;

    /// <summary>Gets the topic's name.</summary>
    public string Name { get; } = TopicShards.CheckedName(name);

    /// <summary>Gets the number of shards, from 1 to 256. The default is 8. It cannot change after the first event.</summary>
    public int Shards { get; init => field = TopicShards.CheckedCount(value); } = 8;

    /// <summary>Gets how long handled events are retained for readers and rewinds. The default is one day, and the minimum one second.</summary>
    public TimeSpan Retention { get; init => field = TopicShards.CheckedRetention(value); } = TimeSpan.FromDays(1);

    /// <summary>
    /// Gets the size at which a shard makes its publishers wait, from 1 to 64 MiB. The default is 16 MiB. Handled events are retained up to half of
    /// it.
    /// </summary>
    public int MaxShardBytes { get; init => field = TopicShards.CheckedBytes(value); } = 16 * 1024 * 1024;

    internal TopicSettings Settings =>
        new() { Shards = (uint)Shards, RetentionMs = (ulong)Retention.TotalMilliseconds, MaxShardBytes = (uint)MaxShardBytes };

    /// <summary>Returns the number of the shard that holds the events of a key.</summary>
    /// <exception cref="ArgumentException">The key is empty or larger than <see cref="MaxKeyBytes"/>.</exception>
    public int ShardOf(string key) => TopicShards.NumberOf(key, Shards);
}

/// <summary>An event for a <see cref="KeyedTopic"/>.</summary>
/// <param name="Key">The identity of the grains that receive it.</param>
/// <param name="Value">The event, which is a record or a protobuf message.</param>
public readonly record struct KeyedEvent(string Key, object Value)
{
    /// <summary>Creates an event for the grains that have a <see cref="Guid"/> key.</summary>
    public KeyedEvent(Guid key, object value) : this(GrainKeys.ToIdentity(key), value)
    {
    }

    /// <summary>Creates an event for the grains that have an integer key.</summary>
    public KeyedEvent(long key, object value) : this(GrainKeys.ToIdentity(key), value)
    {
    }
}
