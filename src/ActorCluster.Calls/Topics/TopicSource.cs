using ActorCluster.Calls;
using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster;

/// <summary>
/// Publishes the records of one ordered source, such as a partition of a broker, exactly once. Each shard commits the source's offset with its
/// events and ignores what it has seen, so a consumer can crash or run twice. A record must always give the same key. This class is not thread-safe.
/// </summary>
public sealed class TopicSource
{
    readonly IGrainCaller _caller;
    readonly KeyedTopic _topic;
    readonly TopicSourceGet _source;

    TopicSource(IGrainCaller caller, KeyedTopic topic, TopicSourceGet source)
    {
        _caller = caller;
        _topic = topic;
        _source = source;
    }

    /// <summary>Gets the offset from which the consumer must read. It is 0 for a new source.</summary>
    public ulong NextOffset { get; private set; }

    /// <summary>Gets a number that is 0 for a new source, and rises with each <see cref="TopicOperations.SeekAsync"/>.</summary>
    public uint Generation { get; private init; }

    /// <summary>Reads the stored offset of a source.</summary>
    /// <param name="caller">The grain caller.</param>
    /// <param name="topic">The topic to publish to.</param>
    /// <param name="name">The source's name within the topic, of 1 to 128 characters.</param>
    /// <param name="incarnation">A value of up to 128 characters that changes when the source is recreated, such as its creation time.</param>
    /// <param name="ct">Cancels the call.</param>
    /// <exception cref="RequestFailedException">
    /// With the code <c>Refused</c>, the stored offset belongs to another incarnation, or an operator has moved it in only some of the shards.
    /// </exception>
    public static async Task<TopicSource> OpenAsync(
        IGrainCaller caller, KeyedTopic topic, string name, string incarnation, CancellationToken ct = default)
    {
        var get = new TopicSourceGet { Name = name, Incarnation = incarnation };
        var reads = Enumerable.Range(0, topic.Shards)
            .Select(shard => TopicShards.CallAsync<TopicSourceGet, TopicSourceState>(caller, topic.Name, shard, get, ct));
        var stored = await Task.WhenAll(reads).ConfigureAwait(false);
        if (Array.TrueForAll(stored, shard => shard.Generation == stored[0].Generation))
            return new TopicSource(caller, topic, get) { NextOffset = stored.Min(shard => shard.NextOffset), Generation = stored[0].Generation };
        throw ClusterRequestException.From(Failures.NotExecuted(
            ErrorCode.Refused, $"the offset of source '{name}' has moved in only some shards; if actorctl topics seek has failed, run it again"));
    }

    /// <summary>Publishes the next records, and advances <see cref="NextOffset"/>. After a failure, open the source again.</summary>
    /// <param name="records">All records from <see cref="NextOffset"/> to the last one, by ascending offset. Offsets can have gaps.</param>
    /// <param name="ct">Cancels the call.</param>
    /// <exception cref="ArgumentException">The offsets do not ascend from <see cref="NextOffset"/>, or a key or an event is invalid.</exception>
    public async Task PublishAsync(IEnumerable<(ulong Offset, KeyedEvent Event)> records, CancellationToken ct = default)
    {
        var end = NextOffset;
        var written = new List<(ulong Offset, TopicEvent Event)>();
        foreach (var (offset, (key, value)) in records)
        {
            if (offset < end) throw new ArgumentException($"A record has offset {offset}; expected at least {end}.", nameof(records));
            written.Add((offset, TopicShards.EventOf(_topic, key, value)));
            end = checked(offset + 1);
        }

        if (written.Count == 0) return;
        var shards = written.ToLookup(record => _topic.ShardOf(record.Event.Key));
        await Task.WhenAll(Enumerable.Range(0, _topic.Shards).Select(shard => AppendAsync(shard, [.. shards[shard]], end, ct))).ConfigureAwait(false);
        NextOffset = end;
    }

    /// <summary>A shard without records also stores the offset, because the consumer resumes at the lowest one.</summary>
    async Task AppendAsync(int shard, (ulong Offset, TopicEvent Event)[] records, ulong end, CancellationToken ct)
    {
        var from = NextOffset;
        var sent = 0;
        foreach (var chunk in KeyedTopics.Chunks(records.Select(record => record.Event)))
        {
            var range = new TopicSourceRange { Name = _source.Name, Incarnation = _source.Incarnation, From = from, Generation = Generation };
            range.Offsets.Add(records.Skip(sent).Take(chunk.Count).Select(record => record.Offset));
            sent += chunk.Count;
            from = range.To = sent < records.Length ? records[sent].Offset : end;
            await KeyedTopics.AppendAsync(_caller, _topic, shard, new TopicAppend { Events = { chunk }, Source = range }, ct).ConfigureAwait(false);
        }
    }
}
