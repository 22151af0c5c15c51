using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.SignalR;

/// <summary>Follows a hub's log and executes its commands in order. After a failure, it resumes at the same position.</summary>
sealed class HubLogReader(HubLog log, Action<HubCommand> execute, Action onGap, BackplaneDiagnostics diagnostics, CancellationToken stopping)
{
    readonly Lock _gate = new();
    readonly Queue<(ulong Index, TaskCompletionSource Done)> _waiting = new();
    Task? _started;

    /// <summary>The index of the last executed entry. It is the maximum before the start and during a failure, when senders must not wait.</summary>
    ulong _executed = ulong.MaxValue;

    /// <summary>
    /// Starts reading, unless that has happened. The task also succeeds if the cluster is unreachable. Every command that commits after it completes
    /// is executed or reported as a gap.
    /// </summary>
    public Task StartAsync()
    {
        lock (_gate) return _started ??= HubLog.RunDetachedAsync(FindEndAsync);
    }

    /// <summary>Completes a task when the entry with an index has been executed.</summary>
    public void CompleteAt(ulong index, TaskCompletionSource done)
    {
        lock (_gate)
        {
            if (index <= _executed) done.SetResult();
            else _waiting.Enqueue((index, done));
        }
    }

    async Task FindEndAsync()
    {
        try
        {
            _ = FollowAsync((await log.ReadAsync(after: null, stopping)).End);
        }
        catch (Exception e) when (!stopping.IsCancellationRequested)
        {
            diagnostics.ReadFailed(e, isFirst: true);
            _ = FollowAfterOutageAsync();
        }
    }

    /// <summary>Any entry may have been meant for the connections that opened during the outage, so only an unused log has no gap.</summary>
    async Task FollowAfterOutageAsync()
    {
        if (await ReadAsync(position: null, hasFailed: true) is not { End: var end }) return;
        if (end.Index > 0) onGap();
        await FollowAsync(end);
    }

    async Task FollowAsync(HubLogPosition position)
    {
        SetExecuted(position.Index);
        while (await ReadAsync(position) is { } page)
        {
            if (page.HasGap)
            {
                onGap();
                SetExecuted(ulong.MaxValue); // After a restore, the log may never reach the indexes that senders wait for.
            }

            foreach (var command in page.Entries.SelectMany(Parse)) execute(command);
            position = page.End;
            SetExecuted(position.Index);
        }

        SetExecuted(ulong.MaxValue);
    }

    /// <summary>Retries until it has the next page, or returns null when the server stops.</summary>
    async Task<HubLogPage?> ReadAsync(HubLogPosition? position, bool hasFailed = false)
    {
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                var page = await log.ReadAsync(position, stopping);
                if (hasFailed) diagnostics.ReadResumed();
                return page;
            }
            catch (Exception e)
            {
                SetExecuted(ulong.MaxValue);
                await HubLog.DelayRetryAsync(stopping);
                if (!stopping.IsCancellationRequested) diagnostics.ReadFailed(e, isFirst: !hasFailed);
                hasFailed = true;
            }
        }

        return null;
    }

    IEnumerable<HubCommand> Parse(ByteString entry)
    {
        try
        {
            return HubCommands.Parser.ParseFrom(entry).Commands;
        }
        catch (InvalidProtocolBufferException e)
        {
            diagnostics.InvalidEntry(e);
            return [];
        }
    }

    void SetExecuted(ulong index)
    {
        lock (_gate)
        {
            _executed = index;
            while (_waiting.TryPeek(out var next) && next.Index <= index) _waiting.Dequeue().Done.SetResult();
        }
    }
}
