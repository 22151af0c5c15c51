using System.Buffers.Binary;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Raft.Snapshots;

/// <summary>
/// Receives a node's incoming snapshots. It accepts a limited number of concurrent transfers (pushes), one per group, verifies each chunk and the
/// whole content, and passes complete snapshots to their groups. The data of an interrupted transfer is kept for a limited time.
/// </summary>
sealed partial class SnapshotIntake(
    NodeUid self, SnapshotOptions options, ISnapshotTarget groups, TaskScheduler blocking, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    static readonly TimeSpan OfferTimeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The time after which a connected but silent sender loses its slot. It is measured in minutes, because a sender that resumes a transfer first
    /// rereads the part that was already received.
    /// </summary>
    internal static readonly TimeSpan SilenceLimit = TimeSpan.FromMinutes(2);

    readonly Lock _gate = new();
    readonly Dictionary<ulong, Push> _pushes = [];
    readonly PartialSnapshots _halves = new(options, time);
    readonly CancellationTokenSource _stopping = new();

    /// <summary>Serves one incoming stream until it ends.</summary>
    public async Task ReceiveAsync(SnapshotStream stream, CancellationToken gone)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(gone, _stopping.Token);
        try
        {
            var answer = await AnswerToAsync(stream, ended.Token).ConfigureAwait(false);
            await WriteAsync(stream.Output, answer, ended.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is OperationCanceledException or IOException or TimeoutException)
        {
            // The sender is gone, so no response is possible. Intact chunks are kept for the next attempt.
            LogBrokenOff(logger, e.Message);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        Task[] ends;
        lock (_gate) ends = [.. _pushes.Values.Select(p => p.Ended)];
        await Task.WhenAll(ends).ConfigureAwait(false);
        _halves.Dispose();
    }

    async Task<SnapshotAnswer> AnswerToAsync(SnapshotStream stream, CancellationToken ct)
    {
        var reader = new SnapshotFrameReader(stream.Input);
        try
        {
            var offer = await reader.ReadAsync(SnapshotFrame.Offer, SnapshotOffer.Parser, ct).AsTask().WaitAsync(
                OfferTimeout, time, ct).ConfigureAwait(false);
            return RefusalOf(offer) ?? await TakeAsync(offer, reader, stream.Output, ct).ConfigureAwait(false);
        }
        catch (SnapshotFrameException e)
        {
            return SnapshotAnswers.Of(SnapshotVerdict.Damaged, e.Message);
        }
    }

    SnapshotAnswer? RefusalOf(SnapshotOffer offer)
    {
        if (offer.Format != SnapshotFrames.Format)
            return SnapshotAnswers.Of(
                SnapshotVerdict.UnsupportedFormat,
                $"unsupported format {offer.Format}; this node accepts format {SnapshotFrames.Format}");
        if (offer.To != self.Value)
            return SnapshotAnswers.Of(SnapshotVerdict.WrongNode, $"this node is {self}, the offer is for {new NodeUid(offer.To)}");
        if (offer.Meta is not { Index: > 0, Config: not null })
            return SnapshotAnswers.Of(SnapshotVerdict.Damaged, "the offer has no index or no configuration");
        return offer.Meta.SizeBytes > (ulong)options.MaxBytes
            ? SnapshotAnswers.Of(
                SnapshotVerdict.TooLarge,
                $"the snapshot has {offer.Meta.SizeBytes} bytes; this node accepts at most {options.MaxBytes}")
            : null;
    }

    async Task<SnapshotAnswer> TakeAsync(SnapshotOffer offer, SnapshotFrameReader reader, Stream output, CancellationToken ct)
    {
        var verdict = await groups.Offer(offer).WaitAsync(OfferTimeout, time, ct).ConfigureAwait(false);
        if (verdict.Verdict != SnapshotVerdict.GoOn) return verdict;
        using var push = await EnterAsync(offer.Group, ct).ConfigureAwait(false);
        if (push is null) return SnapshotAnswers.Of(SnapshotVerdict.Busy, $"this node is already receiving {options.MaxReceived} snapshots");
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, push.Replaced);
        return await ReceiveAsync(offer, reader, output, either.Token).ConfigureAwait(false);
    }

    async Task<SnapshotAnswer> ReceiveAsync(SnapshotOffer offer, SnapshotFrameReader reader, Stream output, CancellationToken ct)
    {
        PartialSnapshot half;
        try
        {
            half = _halves.Take(offer)
                ?? await RunAsync(() => new PartialSnapshot(offer, options.ScratchFiles, options.ScratchDirectory)
                {
                    Unpacker = groups.BeginUnpacking(offer),
                }).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return NoRoom(offer, e);
        }

        var complete = false;
        var keep = true;
        try
        {
            await WriteAsync(output, SnapshotAnswers.GoOn(half.Offset), ct).ConfigureAwait(false);
            var refusal = await CollectAsync(offer, half, reader, output, ct).ConfigureAwait(false);
            complete = refusal is null;
            keep = false;
            if (refusal is not null) return refusal;
        }
        finally
        {
            if (keep) _halves.Keep(offer.Group, half);
            else if (!complete) half.Dispose();
        }

        var installed = InstallAsync(offer, half);
        while (await Task.WhenAny(installed, Task.Delay(options.Retry, time, ct)).ConfigureAwait(false) != installed)
        {
            ct.ThrowIfCancellationRequested();
            await WriteAsync(output, SnapshotAnswers.GoOn(half.Offset), ct).ConfigureAwait(false); // keep-alive
        }

        return await installed.ConfigureAwait(false);
    }

    /// <returns>Null if the whole snapshot has arrived intact; otherwise the reason why none of it is usable.</returns>
    async Task<SnapshotAnswer?> CollectAsync(
        SnapshotOffer offer, PartialSnapshot half, SnapshotFrameReader reader, Stream output, CancellationToken ct)
    {
        var size = (long)offer.Meta.SizeBytes;
        while (true)
        {
            var (kind, payload) = await reader.ReadAsync(ct).AsTask().WaitAsync(SilenceLimit, time, ct).ConfigureAwait(false);
            switch (kind)
            {
                case SnapshotFrame.Chunk when payload.Length >= SnapshotFrames.OffsetBytes:
                    var offset = BinaryPrimitives.ReadInt64LittleEndian(payload.Span);
                    var content = payload[SnapshotFrames.OffsetBytes..];
                    if (offset != half.Offset || content.Length > size - offset)
                        throw new SnapshotFrameException(
                            $"received a chunk of {content.Length} bytes at offset {offset}; expected offset {half.Offset} of {size} bytes in total");
                    try
                    {
                        await RunAsync(() => half.Append(content.Span)).ConfigureAwait(false);
                    }
                    catch (Exception e) when (e is IOException or UnauthorizedAccessException)
                    {
                        return NoRoom(offer, e);
                    }
                    catch (InvalidDataException e)
                    {
                        return SnapshotAnswers.Of(SnapshotVerdict.Damaged, e.Message);
                    }

                    await WriteAsync(output, SnapshotAnswers.GoOn(half.Offset), ct).ConfigureAwait(false);
                    break;

                case SnapshotFrame.End when payload.Length == sizeof(uint):
                    if (half.Offset == size && half.Checksum == BinaryPrimitives.ReadUInt32LittleEndian(payload.Span)) return null;
                    return SnapshotAnswers.Of(
                        SnapshotVerdict.Damaged,
                        $"size or checksum mismatch: the transfer ended with {half.Offset} of {size} bytes and checksum {half.Checksum:x8}");

                default:
                    throw new SnapshotFrameException($"received a frame of kind {kind} with {payload.Length} bytes; expected a chunk");
            }
        }
    }

    /// <summary>
    /// Installs a complete snapshot. This continues even if the connection breaks, because the group uses the content until it finishes.
    /// </summary>
    async Task<SnapshotAnswer> InstallAsync(SnapshotOffer offer, PartialSnapshot half)
    {
        var answer = SnapshotAnswers.Of(SnapshotVerdict.Stopping);
        try
        {
            answer = await groups.Install(offer, half).WaitAsync(_stopping.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            return answer; // the node is stopping
        }
        finally
        {
            if (answer.Verdict == SnapshotVerdict.Busy) _halves.Keep(offer.Group, half);
            else half.Dispose();
        }

        return answer;
    }

    /// <summary>
    /// Acquires a group's transfer slot and aborts any transfer that holds it. The later sender is either more up to date or the same sender after an
    /// interruption.
    /// </summary>
    /// <returns>The new transfer, or null if the limit of concurrent transfers has been reached.</returns>
    async Task<Push?> EnterAsync(ulong group, CancellationToken ct)
    {
        while (true)
        {
            Push? before;
            lock (_gate)
            {
                if (!_pushes.TryGetValue(group, out before))
                {
                    if (_pushes.Count >= options.MaxReceived) return null;
                    return _pushes[group] = new Push(this, group);
                }
            }

            before.Replace();
            await before.Ended.WaitAsync(ct).ConfigureAwait(false);
        }
    }

    SnapshotAnswer NoRoom(SnapshotOffer offer, Exception reason)
    {
        LogNoRoom(logger, reason, offer.Group, offer.Meta.Index, options.ScratchDirectory);
        return SnapshotAnswers.Of(SnapshotVerdict.NoRoom, reason.Message);
    }

    Task RunAsync(Action work) => Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.DenyChildAttach, blocking);

    Task<T> RunAsync<T>(Func<T> work) => Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.DenyChildAttach, blocking);

    static async Task WriteAsync(Stream output, SnapshotAnswer answer, CancellationToken ct)
    {
        await output.WriteAsync(SnapshotFrames.Of(SnapshotFrame.Answer, answer), ct).ConfigureAwait(false);
        await output.FlushAsync(ct).ConfigureAwait(false);
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "a snapshot stream was interrupted: {Reason}")]
    static partial void LogBrokenOff(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "group {Group}: cannot assemble the snapshot at index {Index} in {Directory}")]
    static partial void LogNoRoom(ILogger logger, Exception error, ulong group, ulong index, string directory);

    /// <summary>An incoming transfer in progress.</summary>
    sealed class Push(SnapshotIntake intake, ulong group) : IDisposable
    {
        readonly CancellationTokenSource _replaced = new();
        readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public CancellationToken Replaced => _replaced.Token;

        public Task Ended => _ended.Task;

        public void Replace()
        {
            lock (intake._gate)
            {
                if (!_ended.Task.IsCompleted) _ = _replaced.CancelAsync();
            }
        }

        public void Dispose()
        {
            lock (intake._gate)
            {
                intake._pushes.Remove(group);
                _ended.TrySetResult();
            }
        }
    }
}
