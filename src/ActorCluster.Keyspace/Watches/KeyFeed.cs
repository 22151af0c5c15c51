using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Keyspace;

/// <summary>
/// The change feed of a replica's keys for waiting requests, and the clock that keys expire by. A slow reader catches up from the history and blocks
/// no other reader. Thread-safe.
/// </summary>
sealed class KeyFeed : IKeyObserver
{
    /// <summary>The maximum number of requests that can wait at one replica.</summary>
    public const int MaxWaiting = KeyspaceLimits.WaitingRequests;

    readonly Lock _gate = new();
    readonly KeyHistory _history;
    readonly KeyClock _clock = new();
    readonly List<Waiter> _waiting = [];
    readonly List<Waiter> _woken = [];
    readonly TimeProvider _time;
    readonly long _start;

    /// <param name="maxChanges">The maximum number of recent changes to retain.</param>
    /// <param name="maxBytes">The maximum size of the retained changes, in bytes.</param>
    /// <param name="time">The node's time provider.</param>
    public KeyFeed(int maxChanges, long maxBytes, TimeProvider time)
    {
        _history = new KeyHistory(maxChanges, maxBytes);
        _time = time;
        _start = time.GetTimestamp();
    }

    /// <summary>The requests that are waiting for keys to become free.</summary>
    internal KeyWaitQueues Turns { get; } = new();

    /// <summary>This node's monotonic clock.</summary>
    internal long NowMs => (long)_time.GetElapsedTime(_start).TotalMilliseconds;

    /// <summary>The partition's clock. Exact where this replica leads, a moment behind elsewhere.</summary>
    /// <param name="leadsIn">The term in which this replica leads and has applied all earlier entries, or 0.</param>
    public ulong ClockMs(ulong leadsIn)
    {
        lock (_gate)
        {
            _clock.Lead(leadsIn);
            return _clock.Read(NowMs);
        }
    }

    /// <summary>Gets the position up to which all changes have been applied.</summary>
    public ulong End
    {
        get
        {
            lock (_gate) return _history.End;
        }
    }

    /// <summary>Returns the changes in a key range after a position, waiting for one if there are none yet.</summary>
    /// <param name="watch">The watch request. Its position must not be 0.</param>
    /// <param name="until">Ends the wait, in which case the reply has no changes.</param>
    public async ValueTask<KvReply> ReadAsync(KvWatch watch, CancellationToken until)
    {
        var range = KeyRange.Of(watch.Range);
        var found = new List<KeyChange>();
        var after = watch.After;
        Waiter? waiter = null;
        while (true)
        {
            lock (_gate)
            {
                // Changes to other keys may have filled the history during the wait, but the waiter has missed none in its own range.
                if (waiter is not null) after = Math.Max(after, _waiting.Remove(waiter) ? _history.End : waiter.QuietUntil);
                if (after < _history.Begin) return new KvReply { Failure = TooOld(watch.After) };
                var position = _history.Read(after, range, (int)watch.Limit, KeyspaceLimits.WatchResponseBytes, found);
                if (found.Count > 0 || until.IsCancellationRequested) return Answer(found, position);
                if (_waiting.Count >= MaxWaiting) return new KvReply { Failure = TooMany() };
                _waiting.Add(waiter = new Waiter(range));
            }

            await waiter.Task.WaitAsync(until).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    void IKeyObserver.Written(string key, in KvEntry entry) => Add(key, KvChange.Types.Kind.Put, entry.Value, entry.Version, entry.ContentType);

    void IKeyObserver.Removed(string key, ulong index, bool expired)
    {
        Add(key, expired ? KvChange.Types.Kind.Expired : KvChange.Types.Kind.Deleted, ByteString.Empty, index, "");
        Turns.Freed(key);
    }

    void IKeyObserver.Heard(ulong term, ulong clockMs)
    {
        lock (_gate) _clock.Hear(term, clockMs, NowMs);
    }

    void IKeyObserver.Applied(ulong index)
    {
        lock (_gate)
        {
            _history.Reach(index);
            WakeUp();
        }
    }

    void IKeyObserver.Restored(ulong index, ulong clockMs)
    {
        lock (_gate)
        {
            _history.Restart(index);
            _clock.Restore(clockMs, NowMs);
            _woken.AddRange(_waiting); // the waiters learn that there is a gap
            _waiting.Clear();
            WakeUp();
        }

        Turns.FreedAny();
    }

    internal static Failure TooOld(ulong position) => Failures.NotExecuted(
        ErrorCode.PositionTooOld,
        $"the changes since position {position} are not retained on this node; read the keys again and watch from the position returned with them");

    internal static Failure TooMany() =>
        Failures.NotExecuted(ErrorCode.Overloaded, $"the limit of {MaxWaiting} requests waiting for keys of this partition is reached; retry later");

    void Add(string key, KvChange.Types.Kind kind, ByteString value, ulong version, string contentType)
    {
        lock (_gate)
        {
            _history.Add(key, kind, value, version, contentType);
            for (var i = _waiting.Count - 1; i >= 0; i--)
            {
                if (!_waiting[i].Range.Contains(key)) continue;
                _waiting[i].QuietUntil = _history.End - 1;
                _woken.Add(_waiting[i]);
                _waiting.RemoveAt(i);
            }
        }
    }

    void WakeUp()
    {
        if (_woken.Count == 0) return;
        foreach (var waiter in _woken) waiter.SetResult();
        _woken.Clear();
    }

    static KvReply Answer(List<KeyChange> found, ulong position)
    {
        var reply = new KvReply { Position = position };
        foreach (var change in found)
        {
            reply.Changes.Add(new KvChange
            {
                Key = change.Key,
                Kind = change.Kind,
                Value = change.Value,
                Version = change.Version,
                ContentType = change.ContentType,
                Position = change.Position,
            });
        }

        return reply;
    }

    /// <summary>A waiting watch. Its continuation must not run on the thread that applies entries.</summary>
    sealed class Waiter(KeyRange range) : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public KeyRange Range => range;

        /// <summary>The position just before the change that woke the waiter, or 0 if no change did.</summary>
        public ulong QuietUntil { get; set; }
    }
}
