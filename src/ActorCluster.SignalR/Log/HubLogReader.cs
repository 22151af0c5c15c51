using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.SignalR;

/// <summary>Follows a hub's log and executes its commands in order. After a failure, it resumes at the same position.</summary>
sealed class HubLogReader(
    HubLog log, Action<HubCommand> execute, Action onGap, BackplaneDiagnostics diagnostics, TimeProvider time, CancellationToken stopping)
{
    static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    readonly Lock _gate = new();
    readonly Queue<(ulong Index, TaskCompletionSource Done)> _waiting = new();
    Task? _started;

    /// <summary>The index of the last executed entry. It is the maximum before the start and during a failure, when senders must not wait.</summary>
    ulong _executed = ulong.MaxValue;

    /// <summary>Starts reading, unless that has happened. Every command that commits after the task completes is executed.</summary>
    public Task StartAsync()
    {
        lock (_gate)
        {
            if (_started is null or { IsFaulted: true } or { IsCanceled: true }) _started = HubLog.RunDetachedAsync(FindEndAsync);
            return _started;
        }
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
        var end = (await log.ReadAsync(after: null, stopping)).End;
        SetExecuted(end.Index);
        _ = FollowAsync(end);
    }

    async Task FollowAsync(HubLogPosition position)
    {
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
    async Task<HubLogPage?> ReadAsync(HubLogPosition position)
    {
        for (var hasFailed = false; !stopping.IsCancellationRequested; hasFailed = true)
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
                await Task.Delay(RetryDelay, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!stopping.IsCancellationRequested) diagnostics.ReadFailed(e, isFirst: !hasFailed);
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
