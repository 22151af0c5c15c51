using ActorCluster.Calls;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.BuiltIn;

/// <summary>The built-in kind <c>topic-catalog</c>. Its one grain fixes each keyed topic's number of shards, and adds up their status.</summary>
sealed class TopicCatalogGrain : ReplicatedGrain<TopicCatalog>
{
    /// <summary>The maximum number of parked keys in a status.</summary>
    public const int ListedKeys = 100;

    const int MaxTopics = 1_000;

    /// <summary>The number of shards that are read concurrently.</summary>
    const int ConcurrentReads = 16;

    public TopicCatalogGrain()
    {
        On<TopicRegister>(Register);
        OnRead<TopicList>(_ => State);
        OnRead<TopicDescribe>(DescribeAsync);
    }

    public static void CheckShards(string topic, uint stored, uint assumed)
    {
        if (stored != assumed)
            throw new GrainRefusedException($"topic '{topic}' has {stored} shards, not {assumed}; another number requires a new topic");
    }

    void Register(TopicRegister register)
    {
        State.Shards.TryAdd(TopicShards.CheckedName(register.Topic), (uint)TopicShards.CheckedCount(register.Shards));
        CheckShards(register.Topic, State.Shards[register.Topic], register.Shards);
        if (State.Shards.Count > MaxTopics) throw new GrainRefusedException($"a cluster can have at most {MaxTopics} keyed topics");
    }

    async Task<IMessage> DescribeAsync(TopicDescribe describe, CancellationToken ct)
    {
        if (!State.Shards.TryGetValue(TopicShards.CheckedName(describe.Topic), out var shards))
            throw new GrainRefusedException(TopicShards.NoSuchTopic(describe.Topic));
        var total = new TopicStatus { Topic = describe.Topic, Shards = shards };
        foreach (var numbers in Enumerable.Range(0, (int)shards).Chunk(ConcurrentReads))
        {
            var reads = numbers.Select(number => TopicShards.CallAsync<TopicDescribe, TopicStatus>(Grains, describe.Topic, number, describe, ct));
            foreach (var shard in await Task.WhenAll(reads)) AddTo(total, shard);
        }

        return total;
    }

    static void AddTo(TopicStatus total, TopicStatus shard)
    {
        total.Events += shard.Events;
        total.Bytes += shard.Bytes;
        total.FullestShardPercent = Math.Max(total.FullestShardPercent, shard.FullestShardPercent);
        total.TrimmedMs = Math.Max(total.TrimmedMs, shard.TrimmedMs);
        total.Parked.Add(shard.Parked.Take(ListedKeys - total.Parked.Count));
        foreach (var part in shard.Subscriptions)
        {
            if (total.Subscriptions.FirstOrDefault(known => known.Kind == part.Kind) is { } sum) AddTo(sum, part);
            else total.Subscriptions.Add(part);
        }
    }

    static void AddTo(TopicSubscriptionStatus sum, TopicSubscriptionStatus part)
    {
        if (part.Lag > 0) sum.OldestMs = sum.Lag > 0 ? Math.Min(sum.OldestMs, part.OldestMs) : part.OldestMs;
        sum.Lag += part.Lag;
        sum.ParkedKeys += part.ParkedKeys;
        sum.IsRewinding |= part.IsRewinding;
    }
}
