using ActorCluster.Links;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Calls.Observers;

/// <summary>
/// Keeps one poll waiting at every other node from the creation of the process's first observer on, so that it receives from a grain wherever the
/// grain runs. It never waits for an observer. This class is thread-safe.
/// </summary>
sealed class ObserverPolls(ObserverRegistry registry, NodeLinks links) : IAsyncDisposable
{
    static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(500);

    readonly Dictionary<string, CancellationTokenSource> _polls = new(StringComparer.Ordinal);
    IEnumerable<string> _nodes = [];
    bool _isRunning;

    public ObserverRegistry Registry => registry;

    public void Start()
    {
        lock (_polls) _isRunning = true;
        registry.Used += Reconcile;
        Reconcile();
    }

    /// <summary>Sets the addresses to poll. The sequence must not change, and is enumerated only if the process uses observers.</summary>
    public void Update(IEnumerable<string> nodes)
    {
        lock (_polls) _nodes = nodes;
        Reconcile();
    }

    /// <summary>Deletes the observers and notifies the nodes. A node that misses this notices that the polls have stopped.</summary>
    public async ValueTask DisposeAsync()
    {
        registry.Close();
        string[] nodes;
        lock (_polls)
        {
            (nodes, _isRunning) = ([.. _polls.Keys], false);
            foreach (var node in nodes) Stop(node);
        }

        var close = new ObserverPoll { Secret = registry.Secret, Close = true };
        await Task.WhenAll(nodes.Select(node => SendAsync(node, close, ObserverLimits.Shutdown, default).AsTask())).ConfigureAwait(false);
    }

    void Reconcile()
    {
        lock (_polls)
        {
            if (!_isRunning || !registry.IsUsed) return;
            foreach (var node in _polls.Keys.Except(_nodes).ToArray())
            {
                Stop(node);
                registry.ReportGap();
            }

            foreach (var node in _nodes.Where(node => node.Length > 0 && !_polls.ContainsKey(node)))
            {
                var stop = _polls[node] = new CancellationTokenSource();
                registry.Schedule(() => _ = PollAsync(node, stop.Token));
            }
        }
    }

    void Stop(string node)
    {
        if (_polls.Remove(node, out var stop)) _ = stop.CancelAsync();
    }

    async Task PollAsync(string node, CancellationToken stop)
    {
        var (poll, isFailing) = (new ObserverPoll { Secret = registry.Secret }, false);
        while (!stop.IsCancellationRequested && !links.IsClosed)
        {
            var response = await SendAsync(node, poll, 2 * ObserverLimits.Tick, stop).ConfigureAwait(false);
            if (stop.IsCancellationRequested) return;
            if (response.Message?.ObserverBatch is { } batch)
            {
                (poll, isFailing) = (Deliver(batch), false);
                continue;
            }

            if (!isFailing)
            {
                // The node may never return to report what it has lost.
                isFailing = true;
                registry.Log.PollFailed(node, response.Message?.Failure?.Message ?? response.Why);
                registry.ReportGap();
            }

            await Task.Delay(RetryPause, registry.Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <returns>The poll that acknowledges the batch.</returns>
    ObserverPoll Deliver(ObserverBatch batch)
    {
        if (batch.FollowsGap) registry.ReportGap();
        registry.Log.Dropped(DropReason.Denied, batch.Denied);
        var next = new ObserverPoll { Secret = registry.Secret, Queue = batch.Queue, Next = batch.Next };
        foreach (var notification in batch.Notifications)
            if (!registry.Deliver(notification)) next.Deleted.Add(notification.Observer);
        return next;
    }

    ValueTask<LinkAnswer> SendAsync(string node, ObserverPoll poll, TimeSpan timeout, CancellationToken ct) =>
        links.AskAsync(node, new LinkMessage { ObserverPoll = poll }, timeout, ct);
}
