using ActorCluster.Protocol.Grains;

namespace ActorCluster.Calls.Observers;

/// <summary>An object of this process that grains can notify. It runs the object's callbacks one at a time, in order.</summary>
/// <param name="registry">The registry. Callers of this class hold its lock.</param>
/// <param name="target">The application's object.</param>
/// <param name="methods">The methods of its interface.</param>
/// <param name="caller">The caller of the grain references in arguments.</param>
/// <param name="onGap">Is called when notifications may have been lost.</param>
sealed class LocalObserver(ObserverRegistry registry, object target, ObserverMethod[] methods, IGrainCaller caller, Func<Task>? onGap)
{
    readonly NotificationQueue _queue = new(registry.Budget);
    readonly CancellationTokenSource _deleted = new();
    ulong _next;
    bool _isRunning;
    bool _hasGap;
    bool _tookGap;

    public object Target => target;

    public void Enqueue(ObserverNotification notification)
    {
        registry.Log.Dropped(DropReason.Overflow, _queue.Enqueue(notification));
        Start();
    }

    public void ReportGap()
    {
        _hasGap = true;
        if (onGap is not null) Start();
    }

    public void Delete()
    {
        registry.Log.Dropped(DropReason.Gone, _queue.TrimTo(0));
        _ = _deleted.CancelAsync();
    }

    void Start()
    {
        if (_isRunning) return;
        _isRunning = true;
        registry.Schedule(() => _ = RunAsync());
    }

    async Task RunAsync()
    {
        while (TryTake(out var notification))
        {
            try
            {
                if (notification is not null)
                    await Find(notification.Method).InvokeAsync(target, notification.Arguments, caller, _deleted.Token).ConfigureAwait(false);
                else if (onGap is not null) await onGap().ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (_deleted.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e)
            {
                if (notification is null) registry.Log.GapCallbackFailed(e, target.GetType());
                else registry.Log.Dropped(DropReason.Failed, 1, e);
            }
        }
    }

    /// <summary>Takes the next notification, or null for a gap. Gaps alternate with notifications, so they cannot starve the queue.</summary>
    bool TryTake(out ObserverNotification? notification)
    {
        lock (registry.Gate)
        {
            _hasGap |= _next != _queue.First;
            _tookGap = _hasGap && (!_tookGap || _queue.Items.Count == 0);
            notification = _tookGap ? null : _queue.Dequeue();
            (_next, _hasGap) = (_queue.First, _hasGap && !_tookGap);
            return _isRunning = !_deleted.IsCancellationRequested && (_tookGap || notification is not null);
        }
    }

    ObserverMethod Find(string name) => Array.Find(methods, method => method.Accepts(name)) ?? throw new MissingMethodException(
        $"The observer {target.GetType().Name} has no method '{name}'. Update this application, or add [WireAlias] to a renamed method.");
}
