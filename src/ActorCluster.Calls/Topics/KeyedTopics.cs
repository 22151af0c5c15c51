using ActorCluster.Calls;
using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster;

/// <summary>Publishes and reads the events of a <see cref="KeyedTopic"/>.</summary>
public static class KeyedTopics
{
    /// <summary>Publishes an event. The grain of its key in each subscribed kind handles it once, in the order of that key.</summary>
    /// <returns>The event's position in its shard, and the number of subscribed kinds.</returns>
    /// <exception cref="ArgumentException">The key or the event is invalid or too large.</exception>
    public static Task<TopicPublished> PublishAsync(
        this IGrainCaller caller, KeyedTopic topic, string key, object message, CancellationToken ct = default) =>
        AppendAsync(caller, topic, topic.ShardOf(key), new TopicAppend { Events = { TopicShards.EventOf(topic, key, message) } }, ct);

    /// <summary>Publishes an event for the grains that have a <see cref="Guid"/> key.</summary>
    /// <inheritdoc cref="PublishAsync(IGrainCaller, KeyedTopic, string, object, CancellationToken)"/>
    public static Task<TopicPublished> PublishAsync(
        this IGrainCaller caller, KeyedTopic topic, Guid key, object message, CancellationToken ct = default) =>
        caller.PublishAsync(topic, GrainKeys.ToIdentity(key), message, ct);

    /// <summary>Publishes an event for the grains that have an integer key.</summary>
    /// <inheritdoc cref="PublishAsync(IGrainCaller, KeyedTopic, string, object, CancellationToken)"/>
    public static Task<TopicPublished> PublishAsync(
        this IGrainCaller caller, KeyedTopic topic, long key, object message, CancellationToken ct = default) =>
        caller.PublishAsync(topic, GrainKeys.ToIdentity(key), message, ct);

    /// <summary>Publishes many events with few commits, in the order of each key.</summary>
    /// <exception cref="RequestFailedException">If its outcome is <c>Unknown</c>, some of the events may have been published.</exception>
    /// <exception cref="ArgumentException">A key or an event is invalid or too large. Nothing was published.</exception>
    public static Task PublishAsync(this IGrainCaller caller, KeyedTopic topic, IEnumerable<KeyedEvent> events, CancellationToken ct = default)
    {
        var shards = events.ToLookup(e => topic.ShardOf(e.Key), e => TopicShards.EventOf(topic, e.Key, e.Value));
        if (caller is ICallRecorder) return Record(caller, topic, shards);
        var published = 0;
        var appends = shards.Select(async shard =>
        {
            foreach (var chunk in Chunks(shard))
            {
                await AppendAsync(caller, topic, shard.Key, new TopicAppend { Events = { chunk } }, ct).ConfigureAwait(false);
                Interlocked.Add(ref published, chunk.Count);
            }
        }).ToArray();
        return WithOutcomeOfAllAsync();

        async Task WithOutcomeOfAllAsync()
        {
            try
            {
                await Task.WhenAll(appends).ConfigureAwait(false);
            }
            catch (Exception e) when (e is RequestFailedException or OperationCanceledException && RequestFailedException.Find(e) is { } failed
                && (published > 0 || Array.Exists(appends, MayHaveCommitted)))
            {
                var message = $"at least {published} of the events were published, and then an append failed: {e.Message}";
                var unknown = ClusterRequestException.From(new Failure(Failures.Unknown(failed.Error, message)) { Cause = failed.Cause });
                throw e is OperationCanceledException ? new OperationCanceledException(message, unknown, ct) : unknown;
            }
        }

        // A canceled task reveals its exception only when it is awaited.
        static bool MayHaveCommitted(Task append)
        {
            try
            {
                append.GetAwaiter().GetResult();
                return false;
            }
            catch (Exception e)
            {
                return RequestFailedException.Find(e)?.Outcome != OutcomeKind.NotExecuted;
            }
        }
    }

    /// <summary>Reads the events of one key in order, each as soon as it is committed, until <paramref name="ct"/> is canceled.</summary>
    /// <typeparam name="T">The type of the events, or a base type.</typeparam>
    /// <param name="caller">The grain caller.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="key">The key.</param>
    /// <param name="from">The lowest position to read, or 0 for the next event that is published.</param>
    /// <param name="ct">Stops the reading.</param>
    /// <exception cref="TopicPositionException">The shard no longer retains the position, or the reader is too slow.</exception>
    /// <exception cref="InvalidDataException">An event has another type.</exception>
    public static IAsyncEnumerable<TopicEvent<T>> ReadTopicAsync<T>(
        this IGrainCaller caller, KeyedTopic topic, string key, ulong from = 0, CancellationToken ct = default) =>
        ReadAsync<T>(caller, topic, topic.ShardOf(key), new TopicWait { From = from, Key = key }, ct);

    /// <summary>Reads the events of one <see cref="Guid"/> key in order, each as soon as it is committed.</summary>
    /// <inheritdoc cref="ReadTopicAsync{T}(IGrainCaller, KeyedTopic, string, ulong, CancellationToken)"/>
    public static IAsyncEnumerable<TopicEvent<T>> ReadTopicAsync<T>(
        this IGrainCaller caller, KeyedTopic topic, Guid key, ulong from = 0, CancellationToken ct = default) =>
        caller.ReadTopicAsync<T>(topic, GrainKeys.ToIdentity(key), from, ct);

    /// <summary>Reads the events of all keys in one shard, from 0 to below <see cref="KeyedTopic.Shards"/>. Each has its own positions.</summary>
    /// <exception cref="TopicPositionException">The shard no longer retains the position, or the reader is too slow.</exception>
    /// <exception cref="InvalidDataException">An event has another type.</exception>
    public static IAsyncEnumerable<TopicEvent<T>> ReadTopicAsync<T>(
        this IGrainCaller caller, KeyedTopic topic, int shard, ulong from = 0, CancellationToken ct = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(shard);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(shard, topic.Shards);
        return ReadAsync<T>(caller, topic, shard, new TopicWait { From = from }, ct);
    }

    internal static Task<TopicPublished> AppendAsync(IGrainCaller caller, KeyedTopic topic, int shard, TopicAppend append, CancellationToken ct)
    {
        append.Settings = topic.Settings;
        return TopicShards.CallAsync<TopicAppend, TopicPublished>(caller, topic.Name, shard, append, ct);
    }

    /// <summary>Divides the events of one shard into appends. No events give one empty append.</summary>
    internal static List<List<TopicEvent>> Chunks(IEnumerable<TopicEvent> events)
    {
        List<List<TopicEvent>> chunks = [[]];
        var bytes = 0;
        foreach (var next in events)
        {
            var size = TopicShards.SizeOf(next);
            if (bytes > 0 && bytes + size > TopicShards.AppendBytes)
            {
                chunks.Add([]);
                bytes = 0;
            }

            chunks[^1].Add(next);
            bytes += size;
        }

        return chunks;
    }

    /// <summary>The outbox delivers a shard's appends in order, so none has to wait for the reply to the previous one.</summary>
    static Task Record(IGrainCaller recorder, KeyedTopic topic, ILookup<int, TopicEvent> shards)
    {
        foreach (var shard in shards)
        {
            foreach (var chunk in Chunks(shard))
                _ = AppendAsync(recorder, topic, shard.Key, new TopicAppend { Events = { chunk } }, CancellationToken.None);
        }

        return Task.CompletedTask;
    }

    static IAsyncEnumerable<TopicEvent<T>> ReadAsync<T>(IGrainCaller caller, KeyedTopic topic, int shard, TopicWait first, CancellationToken ct)
    {
        first.Shards = (uint)topic.Shards;
        return GrainTopics.FollowAsync(caller, TopicShards.Kind, TopicShards.IdentityOf(topic.Name, shard), first, ct)
            .Select(found => TypedTopics.Read<T>(found, topic.Name, caller));
    }
}
