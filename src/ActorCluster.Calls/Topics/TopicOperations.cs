using ActorCluster.Calls;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Empty = Google.Protobuf.WellKnownTypes.Empty;

namespace ActorCluster;

/// <summary>
/// Inspects and repairs the subscriptions of keyed topics. A subscription is named by the kind of its grains. With tokens, these methods require the
/// operator role. A request that does not apply fails with the code <c>Refused</c>.
/// </summary>
/// <param name="caller">The grain caller.</param>
public sealed class TopicOperations(IGrainCaller caller)
{
    /// <summary>Returns the names of the keyed topics that have been published to, in ordinal order.</summary>
    public async Task<IReadOnlyList<string>> ListAsync(CancellationToken ct = default)
    {
        var catalog = await TopicShards.CallCatalogAsync<TopicList, TopicCatalog>(caller, new TopicList(), ct).ConfigureAwait(false);
        return [.. catalog.Shards.Keys.Order(StringComparer.Ordinal)];
    }

    /// <summary>Returns the size of a topic, the lag of its subscriptions, and up to 100 parked keys.</summary>
    public Task<TopicStatus> GetStatusAsync(string topic, CancellationToken ct = default) =>
        TopicShards.CallCatalogAsync<TopicDescribe, TopicStatus>(caller, new TopicDescribe { Topic = topic }, ct);

    /// <summary>Removes the retained events of a topic without keys. Subscribers still get those that they lack, and positions continue.</summary>
    public Task ClearAsync(string topic, CancellationToken ct = default) =>
        GrainTopics.CallAsync<TopicClear, TopicEvents>(caller, topic, new TopicClear(), ct);

    /// <summary>Delivers the event that has parked a key again.</summary>
    public Task RetryAsync(string topic, string kind, string key, CancellationToken ct = default) =>
        ResumeAsync(topic, new TopicRetry { Subscription = kind, Key = key }, ct);

    /// <summary>Continues after the event that has parked a key, provided that it has the specified position.</summary>
    public Task SkipAsync(string topic, string kind, string key, ulong position, CancellationToken ct = default) =>
        ResumeAsync(topic, new TopicRetry { Subscription = kind, Key = key, SkippedPosition = position }, ct);

    /// <summary>
    /// Delivers events again, with a higher <see cref="TopicEvent{T}.Generation"/>. Each shard begins when the earlier events and the batches in
    /// flight have been handled. The state of the grains is not reset. If a shard is unreachable, only the others may have been rewound.
    /// </summary>
    /// <param name="topic">The topic's name.</param>
    /// <param name="kind">The subscription.</param>
    /// <param name="from">The time of the first event to deliver again, or null for all retained events.</param>
    /// <param name="ct">Cancels the call.</param>
    /// <exception cref="ArgumentException">The topic has no such subscription, or no longer retains all events from that time on.</exception>
    public async Task RewindAsync(string topic, string kind, DateTimeOffset? from = null, CancellationToken ct = default)
    {
        var status = await StatusWithAsync(topic, kind, ct).ConfigureAwait(false);
        var rewind = new TopicRewind { Subscription = kind, TimeMs = from is { } time ? (ulong)Math.Max(1, time.ToUnixTimeMilliseconds()) : 0 };
        if (WhyTooEarly(rewind, status.TrimmedMs) is { } reason) throw new ArgumentException(reason, nameof(from));
        await CallAllAsync(status, rewind, ct).ConfigureAwait(false);
    }

    /// <summary>Deletes a subscription that no node declares any more, so that its unhandled events can be trimmed.</summary>
    /// <exception cref="ArgumentException">The topic has no such subscription.</exception>
    public async Task RemoveAsync(string topic, string kind, CancellationToken ct = default)
    {
        var status = await StatusWithAsync(topic, kind, ct).ConfigureAwait(false);
        await CallAllAsync(status, new TopicRemove { Subscription = kind }, ct).ConfigureAwait(false);
    }

    /// <summary>
    /// Moves the offset of a <see cref="TopicSource"/>. A higher offset skips records, and a lower one publishes them again. If a shard is
    /// unreachable, the source cannot be opened until this method has succeeded.
    /// </summary>
    /// <param name="topic">The topic's name.</param>
    /// <param name="source">The source's name.</param>
    /// <param name="offset">The offset of the next record to publish.</param>
    /// <param name="incarnation">The new incarnation of a source that was recreated, or null to keep the stored one.</param>
    /// <param name="generation">
    /// The source's current <see cref="TopicSource.Generation"/>. A lower offset requires it, so that a retried call cannot publish records twice.
    /// </param>
    /// <param name="ct">Cancels the call.</param>
    /// <returns>The previous offset.</returns>
    /// <exception cref="ArgumentException">The topic has no such source, or the generation is missing or outdated.</exception>
    public async Task<ulong> SeekAsync(
        string topic, string source, ulong offset, string? incarnation = null, uint? generation = null, CancellationToken ct = default)
    {
        var status = await GetStatusAsync(topic, ct).ConfigureAwait(false);
        var get = new TopicSourceGet { Name = source, AnyIncarnation = true };
        var stored = await Task.WhenAll(Enumerable.Range(0, (int)status.Shards)
            .Select(shard => TopicShards.CallAsync<TopicSourceGet, TopicSourceState>(caller, topic, shard, get, ct))).ConfigureAwait(false);
        var newest = stored.MaxBy(state => (state.Generation, state.NextOffset));
        if (newest is null or { Generation: 0, NextOffset: 0 })
            throw new ArgumentException($"topic '{topic}' has no source named '{source}'", nameof(source));
        var previous = stored.Min(state => state.NextOffset);
        var moved = new TopicSourceState { Incarnation = incarnation ?? newest.Incarnation, Generation = newest.Generation + 1 };
        var skips = Skips(stored, newest.Generation, offset);

        // Consumers cannot continue after a seek that has reached only some shards, so it is always safe to finish it.
        var isInterrupted = Array.Exists(stored, state => state.Generation != newest.Generation);
        var republishes = offset < previous && moved.Incarnation == newest.Incarnation;
        if (!isInterrupted && (republishes || generation is not null) && generation != newest.Generation)
        {
            throw new ArgumentException(
                $"source '{source}' is at offset {previous} of generation {newest.Generation}, so an earlier seek may have taken effect; "
                + $"to publish records again, pass that generation (--generation {newest.Generation})",
                nameof(generation));
        }

        await Task.WhenAll(stored.Select((state, shard) =>
        {
            // An interrupted append leaves some shards ahead. Skipping records must not make those publish others again.
            var next = skips && state.Incarnation == moved.Incarnation ? Math.Max(offset, state.NextOffset) : offset;
            var seek = new TopicSourceSeek { Name = source, State = new TopicSourceState(moved) { NextOffset = next, SkippedTo = skips ? next : 0 } };
            return TopicShards.CallAsync<TopicSourceSeek, Empty>(caller, topic, shard, seek, ct);
        })).ConfigureAwait(false);
        return previous;
    }

    internal static string? WhyTooEarly(TopicRewind rewind, ulong trimmedMs) => rewind.TimeMs > 0 && rewind.TimeMs <= trimmedMs
        ? $"the topic retains all events only from {DateTimeOffset.FromUnixTimeMilliseconds((long)trimmedMs + 1):O} on; rewind to a later time"
        : null;

    /// <summary>Returns whether a seek moves forward. A seek that is retried after a failure must keep the direction that it had.</summary>
    static bool Skips(TopicSourceState[] stored, uint generation, ulong offset)
    {
        var moved = Array.FindAll(stored, state => state.Generation == generation);
        if (Array.TrueForAll(moved, state => state.SkippedTo > 0 && state.SkippedTo == state.NextOffset))
            return offset >= stored.Min(state => state.NextOffset);

        // A seek backward that has reached only some shards has lowered their offsets, so the others decide.
        var oldest = stored.Min(state => state.Generation);
        return offset > stored.Where(state => state.Generation == oldest).Min(state => state.NextOffset);
    }

    async Task<TopicStatus> StatusWithAsync(string topic, string kind, CancellationToken ct)
    {
        var status = await GetStatusAsync(topic, ct).ConfigureAwait(false);
        return status.Subscriptions.Any(subscription => subscription.Kind == kind)
            ? status
            : throw new ArgumentException($"topic '{topic}' has no subscription of kind '{kind}'", nameof(kind));
    }

    async Task ResumeAsync(string topic, TopicRetry retry, CancellationToken ct)
    {
        var status = await GetStatusAsync(topic, ct).ConfigureAwait(false);
        var shard = TopicShards.NumberOf(retry.Key, (int)status.Shards);
        await TopicShards.CallAsync<TopicRetry, Empty>(caller, topic, shard, retry, ct).ConfigureAwait(false);
    }

    /// <summary>Shard 0 is called first, so that the audit log has one entry for each operation.</summary>
    async Task CallAllAsync<T>(TopicStatus status, T message, CancellationToken ct) where T : class, IMessage<T>, new()
    {
        var first = CallAsync(0);
        await first.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(Enumerable.Range(1, (int)status.Shards - 1).Select(CallAsync).Prepend(first)).ConfigureAwait(false);

        Task CallAsync(int shard) => TopicShards.CallAsync<T, Empty>(caller, status.Topic, shard, message, ct);
    }
}
