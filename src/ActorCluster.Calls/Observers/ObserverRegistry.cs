using System.Security.Cryptography;
using ActorCluster.Observers;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Calls.Observers;

/// <summary>A grain caller whose process can have observers.</summary>
interface IObserverHost
{
    ObserverRegistry? Observers { get; }
}

/// <summary>
/// The observers of one client or node. It needs no connection, so an application can create references while it starts. This class is thread-safe.
/// </summary>
sealed class ObserverRegistry
{
    readonly Dictionary<ulong, LocalObserver> _observers = [];
    readonly Dictionary<object, List<ObserverReference>> _references = new(ReferenceEqualityComparer.Instance);
    readonly Func<int, byte[]> _randomBytes;
    volatile bool _isUsed;
    bool _isClosed;

    /// <summary>Creates a registry. Its secret and its IDs must be unpredictable, so only a simulation passes its own random bytes.</summary>
    public ObserverRegistry(ILoggerFactory loggers, TimeProvider time, Func<int, byte[]>? randomBytes = null)
    {
        _randomBytes = randomBytes ?? RandomNumberGenerator.GetBytes;
        Secret = ByteString.CopyFrom(_randomBytes(ObserverLimits.SecretBytes));
        (Log, Time) = (new ObserverLog(loggers.CreateLogger(ObserverLog.Category), time), time);
        Process = ObserverId.ProcessOf(Secret.Span);
    }

    /// <summary>Occurs when the first observer has been registered.</summary>
    public event Action? Used;

    /// <summary>Gets whether the process has ever had an observer.</summary>
    public bool IsUsed => _isUsed;

    public ByteString Secret { get; }

    public UInt128 Process { get; }

    public ObserverLog Log { get; }

    public TimeProvider Time { get; }

    public Lock Gate { get; } = new();

    public NotificationBudget Budget { get; } = new();

    /// <summary>Gets the function that runs an action later, outside the current turn and its execution context.</summary>
    public Action<Action> Schedule { get; init; } = static action => ThreadPool.UnsafeQueueUserWorkItem(static run => run(), action, false);

    /// <summary>Registers an object, or returns the reference that it already has for the interface, and adds the callback to it.</summary>
    public ObserverReference Add(Type contract, object target, IGrainCaller caller, Func<Task>? onGap)
    {
        var reference = ObserverInterfaces.Create(contract, new(Process, BitConverter.ToUInt64(_randomBytes(sizeof(ulong)))));
        lock (Gate)
        {
            if (_isClosed) throw new ObjectDisposedException(null, "Cannot create an observer reference, because its client or node has stopped.");
            if (!_references.TryGetValue(target, out var references)) _references[target] = references = [];
            if (references.Find(contract.IsInstanceOfType) is { } known) reference = known;
            else references.Add(reference);
            if (!_observers.TryGetValue(reference.Id.Number, out var observer))
                _observers[reference.Id.Number] = observer = new LocalObserver(this, target, reference.Methods, caller);
            if (onGap is not null) observer.AddOnGap(onGap);
            if (_isUsed) return reference;
            _isUsed = true;
        }

        Used?.Invoke();
        return reference;
    }

    public void Remove(ulong number)
    {
        lock (Gate)
        {
            if (!_observers.Remove(number, out var observer)) return;
            observer.Delete();
            var references = _references[observer.Target];
            references.RemoveAll(reference => reference.Id.Number == number);
            if (references.Count == 0) _references.Remove(observer.Target);
        }
    }

    public bool Contains(ulong number)
    {
        lock (Gate) return _observers.ContainsKey(number);
    }

    /// <summary>Queues a notification for its observer, and returns false if that was deleted.</summary>
    public bool Deliver(ObserverNotification notification)
    {
        lock (Gate)
        {
            if (!_observers.TryGetValue(notification.Observer, out var observer)) Log.Dropped(DropReason.Gone, 1);
            else if (notification.Method.Length == 0) observer.ReportGap();
            else observer.Enqueue(notification);
            return observer is not null;
        }
    }

    public void ReportGap()
    {
        lock (Gate)
        {
            foreach (var observer in _observers.Values) observer.ReportGap();
        }
    }

    /// <summary>Deletes all observers, and rejects new ones.</summary>
    public void Close()
    {
        lock (Gate)
        {
            _isClosed = true;
            foreach (var number in _observers.Keys.ToArray()) Remove(number);
        }
    }
}
