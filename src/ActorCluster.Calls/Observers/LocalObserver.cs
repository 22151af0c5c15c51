using System.Reflection;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Calls.Observers;

/// <summary>An object of this process that grains can notify. It runs the object's callbacks one at a time, in order.</summary>
/// <param name="registry">The registry. Callers of this class hold its lock.</param>
/// <param name="target">The application's object.</param>
/// <param name="methods">The methods of its interface.</param>
/// <param name="caller">The caller of the grain references in arguments.</param>
sealed class LocalObserver(ObserverRegistry registry, object target, ObserverMethod[] methods, IGrainCaller caller)
{
    /// <summary>The gap callback from which the current code was called.</summary>
    static readonly AsyncLocal<Func<Task>?> CallingOnGap = new();

    readonly OrderedDictionary<Func<Task>, MethodInfo> _onGap = [];
    readonly NotificationQueue _queue = new(registry.Budget);
    readonly CancellationTokenSource _deleted = new();
    Func<Task>? _runningOnGap;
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

    /// <summary>Adds a callback that runs when notifications may have been lost, unless the observer has it already.</summary>
    public void AddOnGap(Func<Task> onGap)
    {
        // A lambda that subscribes again passes a new instance of itself, and those would double with every gap.
        var isRenewal = _runningOnGap is not null && ReferenceEquals(CallingOnGap.Value, _runningOnGap);
        if (isRenewal ? _onGap.ContainsValue(onGap.Method) : _onGap.ContainsKey(onGap)) return;
        if (_onGap.Count == ObserverLimits.GapCallbacks)
            throw new InvalidOperationException(
                $"The observer {target.GetType()} has reached its limit of {ObserverLimits.GapCallbacks} onGap callbacks. "
                + "To renew a subscription, pass the same delegate or none, or keep the reference.");
        _onGap.Add(onGap, onGap.Method);
    }

    public void ReportGap()
    {
        _hasGap = true;
        if (_onGap.Count > 0) Start();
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
                if (notification is null) await RunOnGapAsync().ConfigureAwait(false);
                else await Find(notification.Method).InvokeAsync(target, notification.Arguments, caller, _deleted.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (_deleted.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e)
            {
                registry.Log.Dropped(DropReason.Failed, 1, e);
            }
        }
    }

    async Task RunOnGapAsync()
    {
        Func<Task>[] callbacks;
        lock (registry.Gate) callbacks = [.. _onGap.Keys];
        foreach (var onGap in callbacks.TakeWhile(_ => !_deleted.IsCancellationRequested))
        {
            lock (registry.Gate) CallingOnGap.Value = _runningOnGap = onGap;
            try
            {
                await onGap().ConfigureAwait(false);
            }
            catch (Exception e) when (e is not OperationCanceledException || !_deleted.IsCancellationRequested)
            {
                registry.Log.GapCallbackFailed(e, target.GetType());
            }
        }

        lock (registry.Gate) _runningOnGap = null;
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
