using ActorCluster;
using ActorCluster.Protocol;
using NATS.Client.JetStream;
using NATS.Client.JetStream.Models;

namespace Ingestion;

/// <summary>
/// Copies a stream into the topic from the stored offset on, until the broker restarts or anything fails. It never passes over a message: if the
/// broker has dropped or renumbered some, it throws an exception that names the command with which an operator accepts that.
/// </summary>
sealed class JetStreamReader(INatsJSStream stream, TopicSource source, ICheckpoint checkpoint)
{
    public const string Stream = "READINGS";

    /// <summary>The subject of a message is this prefix followed by the meter's name.</summary>
    public const string SubjectPrefix = "readings.";

    static readonly NatsJSFetchOpts Fetch = new() { MaxMsgs = 500, Expires = TimeSpan.FromSeconds(1) };

    /// <summary>The time within which the broker syncs a message. It must exceed nats-server's sync_interval, which is two minutes.</summary>
    static readonly TimeSpan SyncTime = TimeSpan.FromMinutes(5);

    /// <summary>When the consumer received its last message, until the checkpoint knows that the broker has synced that.</summary>
    long? _unsyncedSince;

    /// <summary>The sequence number of the next message to publish.</summary>
    ulong _next;

    /// <summary>The number of messages that the consumer has received.</summary>
    ulong _received;

    public static async Task<JetStreamReader> OpenAsync(INatsJSContext jetStream, IGrainCaller grains, CancellationToken ct)
    {
        var stream = await jetStream.GetStreamAsync(Stream, cancellationToken: ct);
        var incarnation = $"{stream.Info.Created.ToUnixTimeSeconds()}";
        try
        {
            var source = await TopicSource.OpenAsync(grains, MeterMessage.Topic, Stream, incarnation, ct);

            // When an operator moves the offset, a new checkpoint begins.
            return new JetStreamReader(stream, source, grains.Checkpoint($"{Stream}-{source.Generation}"));
        }
        catch (RequestFailedException e) when (e.Message.Contains("was recreated", StringComparison.Ordinal))
        {
            throw Stop("The stream was recreated.", $"0 --incarnation {incarnation}");
        }
    }

    /// <param name="onProgress">Runs whenever a batch has been published, or the stream is idle.</param>
    /// <param name="ct">Stops the reading.</param>
    public async Task RunAsync(Action onProgress, CancellationToken ct)
    {
        var (first, last) = (Math.Max((ulong)stream.Info.State.FirstSeq, 1), (ulong)stream.Info.State.LastSeq);
        _next = source.NextOffset > 0 ? source.NextOffset : await checkpoint.Begin(first);
        if (first > _next) throw Gap(first);
        if (last + 1 < _next) throw await LostTailAsync(last + 1, ct);

        // The last published message is read again, so that the checkpoint can recognize it. A consumer in memory ends with the broker's process,
        // so all its messages belong to one history of the stream.
        var config = NewConsumer(ConsumerConfigDeliverPolicy.ByStartSequence) with { OptStartSeq = Math.Max(_next - 1, 1) };
        var consumer = await stream.CreateOrUpdateConsumerAsync(config, ct);
        while (await CopyBatchAsync(consumer, ct)) onProgress();
    }

    static ConsumerConfig NewConsumer(ConsumerConfigDeliverPolicy start) =>
        new() { DeliverPolicy = start, AckPolicy = ConsumerConfigAckPolicy.None, MemStorage = true };

    static InvalidDataException Stop(string problem, string seek) =>
        new($"{problem} To continue, run: actorctl topics seek {MeterMessage.Topic.Name} {Stream} {seek}");

    InvalidDataException Gap(ulong resume) =>
        Stop($"Messages {_next} to {resume - 1} expired or were deleted before they were ingested.", $"{resume}");

    /// <summary>Returns false if the connection has lost a message, or the broker's state has changed.</summary>
    async Task<bool> CopyBatchAsync(INatsJSConsumer consumer, CancellationToken ct)
    {
        var batch = new List<(MessageStamp Stamp, KeyedEvent Event)>();
        await foreach (var message in consumer.FetchAsync<string>(Fetch, cancellationToken: ct))
        {
            if (message.Metadata is not { } metadata || metadata.Sequence.Consumer != ++_received || metadata.Sequence.Stream + 1 < _next)
                return false;
            var sequence = metadata.Sequence.Stream;
            var published = MeterMessage.EventOf(sequence, message.Subject[SubjectPrefix.Length..], message.Data ?? "");
            batch.Add((new MessageStamp(sequence, metadata.Timestamp), published));
        }

        if (batch.Count > 0)
        {
            var isFirst = _received == (ulong)batch.Count;
            if (isFirst && batch[0].Stamp.Sequence == _next) await CheckMissingPredecessorAsync();
            await PublishAsync(batch, ct);
            _unsyncedSince = TimeProvider.System.GetTimestamp();
            return true;
        }

        // While the stream is idle, only the broker knows whether its last message was lost, or whether this consumer still exists.
        var isSynced = _unsyncedSince is { } since && TimeProvider.System.GetElapsedTime(since) > SyncTime;
        await consumer.RefreshAsync(ct);
        if (consumer.Info.Delivered.ConsumerSeq != _received) return false;
        if (!isSynced) return true;
        await checkpoint.Confirm(_next - 1);
        _unsyncedSince = null;
        return true;
    }

    /// <summary>Without the last published message, nothing shows whether its sequence number was reused, unless it was known to be synced.</summary>
    async Task CheckMissingPredecessorAsync()
    {
        if (await checkpoint.Get() is { Newest.Sequence: var newest and > 0, Synced: var synced } && newest < _next && synced < newest)
        {
            throw Stop(
                $"Message {newest} expired or was deleted before it was known to be synced. If the broker has crashed since, it may have lost "
                + "its tail, and other messages with those sequence numbers have expired before they were ingested.", $"{_next}");
        }
    }

    /// <summary>Publishes the messages before the first gap or reused sequence number, so that an operator can continue exactly there.</summary>
    async Task PublishAsync(List<(MessageStamp Stamp, KeyedEvent Event)> batch, CancellationToken ct)
    {
        var start = Math.Min(batch[0].Stamp.Sequence, _next);
        var consecutive = batch.TakeWhile((message, index) => message.Stamp.Sequence == start + (ulong)index).ToList();
        var valid = await checkpoint.Advance([.. consecutive.Select(message => message.Stamp)]);
        var records = batch.Take(valid).Select(message => (message.Stamp.Sequence, message.Event)).Where(record => record.Sequence >= _next).ToList();
        await source.PublishAsync(records, ct);
        _next += (ulong)records.Count;
        if (valid < consecutive.Count) throw await LostTailAsync(batch[valid].Stamp.Sequence, ct);
        if (valid < batch.Count) throw Gap(batch[valid].Stamp.Sequence);
    }

    /// <summary>The messages that reuse sequence numbers begin with the first that is later than the checkpoint.</summary>
    async Task<InvalidDataException> LostTailAsync(ulong resume, CancellationToken ct)
    {
        if ((await checkpoint.Get()).Newest is { } newest)
        {
            var config = NewConsumer(ConsumerConfigDeliverPolicy.ByStartTime) with { OptStartTime = newest.Time.AddTicks(1) };
            var later = await stream.CreateOrUpdateConsumerAsync(config, ct);
            resume = Math.Min(resume, later.Info.Delivered.StreamSeq + 1);
        }

        return Stop(
            $"The broker has lost its messages from {resume} on, and reuses their sequence numbers.", $"{resume} --generation {source.Generation}");
    }
}
