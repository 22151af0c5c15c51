using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Storage;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Raft.Snapshots;

/// <summary>
/// Sends a node's outgoing snapshots. A limited number of transfers (pushes) run concurrently under one shared throttle; the others wait in order and
/// hold no resources. A transfer that fails for any reason, or finds the receiver busy, is retried until it is canceled. A retry resumes at the
/// receiver's offset unless there is a newer snapshot by then. The only fatal error is a snapshot that cannot be read from the local disk.
/// </summary>
sealed partial class SnapshotOutbox(
    NodeUid self,
    SnapshotOptions options,
    ISnapshotStore store,
    INodeDirectory directory,
    ISnapshotTransport transport,
    TaskScheduler blocking,
    TimeProvider time,
    ILogger logger)
{
    readonly int _chunkBytes = RaftLimits.ChunkBytes(options);
    readonly SemaphoreSlim _turns = new(options.MaxSent);
    readonly SnapshotThrottle _throttle = new(options.BytesPerSecond, time);

    /// <summary>Gets the snapshots that fail for a reason other than a broken connection.</summary>
    public SnapshotFailures Failures { get; } = new(time);

    /// <summary>Sends the group's newest snapshot. At most one of a group to one follower is given at a time.</summary>
    /// <returns>Whether the follower has it now, or more. False when it was cancelled or refused.</returns>
    /// <exception cref="SnapshotUnreadableException">The own disk does not give it.</exception>
    public async Task<bool> SendAsync(OutgoingSnapshot sending)
    {
        var ct = sending.Cancelled;
        try
        {
            while (true)
            {
                var answer = await TryAsync(sending, ct).ConfigureAwait(false);
                if (answer is not null) Track(sending, answer);
                if (answer?.Verdict is SnapshotVerdict.Installed or SnapshotVerdict.NotNeeded) return true;
                await Task.Delay(options.Retry, time, ct).ConfigureAwait(false);
                if (answer is not null && answer.Verdict != SnapshotVerdict.Busy) return false;
            }
        }
        catch (Exception) when (ct.IsCancellationRequested)
        {
            return false; // canceled; the snapshot may have been deleted along with its replica
        }
    }

    /// <returns>The receiver's final response, or null if the attempt failed.</returns>
    async Task<SnapshotAnswer?> TryAsync(OutgoingSnapshot sending, CancellationToken ct)
    {
        try
        {
            return await AttemptAsync(sending, ct).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not SnapshotUnreadableException && !ct.IsCancellationRequested)
        {
            LogFailed(logger, e, sending.Group, sending.To, e.Message);
            RecordFailure(sending, e.Message);
            return null;
        }
    }

    void Track(OutgoingSnapshot sending, SnapshotAnswer answer)
    {
        if (answer.Verdict is SnapshotVerdict.Installed or SnapshotVerdict.NotNeeded)
            Failures.Clear(sending.Group, sending.To);
        else if (answer.Verdict is SnapshotVerdict.NoRoom or SnapshotVerdict.TooLarge or SnapshotVerdict.Damaged or SnapshotVerdict.UnsupportedFormat)
            RecordFailure(sending, $"{answer.Verdict}: {answer.Detail}");
    }

    void RecordFailure(OutgoingSnapshot sending, string reason) => Failures.Record(
        sending.Group, sending.To, $"it cannot send a snapshot of group {sending.Group} to {directory.AddressOf(sending.To)}: {reason}");

    /// <returns>How the receiver ended the push; null when the connection broke.</returns>
    async Task<SnapshotAnswer?> AttemptAsync(OutgoingSnapshot sending, CancellationToken ct)
    {
        sending.WaitsHere = true;
        await _turns.WaitAsync(ct).ConfigureAwait(false);
        try
        {
            if (directory.AddressOf(sending.To) is not { } address) return null; // the follower's address is unknown
            var (meta, content) = await OpenAsync(sending.Group).ConfigureAwait(false);
            await using (content.ConfigureAwait(false))
            {
                sending.WaitsHere = false;
                return await PushAsync(sending, address, meta, content, ct).ConfigureAwait(false);
            }
        }
        finally
        {
            sending.WaitsHere = false;
            _turns.Release();
        }
    }

    async Task<SnapshotAnswer?> PushAsync(OutgoingSnapshot sending, string address, SnapshotMeta meta, Stream content, CancellationToken ct)
    {
        try
        {
            var offer = new SnapshotOffer
            {
                Format = SnapshotFrames.Format,
                Group = sending.Group.Value,
                From = self.Value,
                To = sending.To.Value,
                Term = sending.Term,
                Meta = meta,
            };
            LogGoes(logger, sending.Group, meta.Index, sending.To);
            var stream = await transport.OpenAsync(address, ct).ConfigureAwait(false);
            await using (stream.ConfigureAwait(false))
            {
                var answer = await new SnapshotPush(stream, sending, content, _chunkBytes, _throttle, blocking).RunAsync(
                    offer,
                    ct).ConfigureAwait(false);
                if (answer.Verdict is not (SnapshotVerdict.Installed or SnapshotVerdict.NotNeeded))
                    LogRefused(logger, sending.Group, meta.Index, sending.To, answer.Verdict, answer.Detail);
                return answer;
            }
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException || (e is OperationCanceledException && !ct.IsCancellationRequested))
        {
            LogBroken(logger, sending.Group, meta.Index, sending.To, e.Message);
            return null;
        }
    }

    Task<(SnapshotMeta Meta, Stream Content)> OpenAsync(GroupId group) =>
        Task.Factory.StartNew(() => OpenNewest(group), CancellationToken.None, TaskCreationOptions.DenyChildAttach, blocking);

    /// <summary>
    /// Opens the group's latest snapshot, with retries. The store keeps only the latest one, so a concurrent save can delete the snapshot that was
    /// just found.
    /// </summary>
    (SnapshotMeta Meta, Stream Content) OpenNewest(GroupId group)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                var meta = store.Newest(group) ?? throw new IOException($"the store has no snapshot of group {group}");
                return AsItTravels(meta, store.OpenWhole(group, meta));
            }
            catch (DiskFullException)
            {
                throw; // The snapshot is intact, so the transfer is retried.
            }
            catch (IOException) when (attempt < 3)
            {
                // The snapshot was replaced in the meantime. The retry finds the newer one, and a save takes longer than a retry.
            }
            catch (IOException e)
            {
                throw new SnapshotUnreadableException(e);
            }
        }
    }

    /// <summary>Adjusts the metadata for the transfer, in which the snapshot's files are sent as part of its content.</summary>
    static (SnapshotMeta Meta, Stream Content) AsItTravels(SnapshotMeta meta, Stream content)
    {
        if (meta.FilesBytes == 0) return (meta, content);
        meta = meta.Clone();
        (meta.SizeBytes, meta.FilesBytes) = ((ulong)content.Length, 0);
        return (meta, content);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "group {Group}: sending a snapshot to {To} failed and will be retried: {Reason}")]
    static partial void LogFailed(ILogger logger, Exception error, GroupId group, NodeUid to, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "group {Group}: sending the snapshot at index {Index} to {To}")]
    static partial void LogGoes(ILogger logger, GroupId group, ulong index, NodeUid to);

    [LoggerMessage(Level = LogLevel.Information, Message = "group {Group}: the snapshot at index {Index} was rejected by {To}: {Verdict} {Detail}")]
    static partial void LogRefused(ILogger logger, GroupId group, ulong index, NodeUid to, SnapshotVerdict verdict, string detail);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "group {Group}: the transfer of the snapshot at index {Index} to {To} was interrupted: {Reason}")]
    static partial void LogBroken(ILogger logger, GroupId group, ulong index, NodeUid to, string reason);
}
