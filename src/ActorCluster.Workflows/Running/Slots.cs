namespace ActorCluster.Workflows;

/// <summary>
/// Limits concurrent work. Each workflow has a small reserve beyond the capacity, and a free slot goes to the one that uses the fewest, so none can
/// starve another. Unlike a cancelable wait of <see cref="SemaphoreSlim"/>, it never continues on the thread pool, which a simulation does not
/// have. This class is thread-safe.
/// </summary>
sealed class Slots(int capacity)
{
    readonly Lock _gate = new();
    readonly SortedDictionary<string, Share> _shares = new(StringComparer.Ordinal);
    readonly int _reserve = Math.Max(1, capacity / 20);
    volatile int _used;
    volatile int _waiting;

    public int Used => _used;

    public int Waiting => _waiting;

    public int WaitingOf(string workflow)
    {
        lock (_gate) return ShareOf(workflow).Waiters.Count;
    }

    public async ValueTask<IDisposable> AcquireAsync(string workflow, CancellationToken ct)
    {
        Share share;
        LinkedListNode<TaskCompletionSource> waiter;
        lock (_gate)
        {
            share = ShareOf(workflow);
            if (TryTake(share)) return new Slot(this, share);
            waiter = share.Waiters.AddLast(new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            _waiting++;
        }

        using var canceled = ct.UnsafeRegister(_ => Cancel(share, waiter, ct), null);
        await waiter.Value.Task;
        return new Slot(this, share);
    }

    Share ShareOf(string workflow) => _shares.TryGetValue(workflow, out var share) ? share : _shares[workflow] = new Share();

    bool TryTake(Share share)
    {
        if (_used >= capacity && share.Used >= _reserve) return false;
        share.Used++;
        _used++;
        return true;
    }

    void Cancel(Share share, LinkedListNode<TaskCompletionSource> waiter, CancellationToken ct)
    {
        lock (_gate)
        {
            if (!waiter.Value.TrySetCanceled(ct)) return;
            share.Waiters.Remove(waiter);
            _waiting--;
        }
    }

    void Release(Share share)
    {
        lock (_gate)
        {
            share.Used--;
            _used--;
            if (_waiting == 0) return;
            var neediest = _shares.Values.Where(other => other.Waiters.Count > 0).MinBy(other => other.Used);
            if (neediest?.Waiters.First is not { } next || !TryTake(neediest)) return;
            neediest.Waiters.Remove(next);
            _waiting--;
            next.Value.SetResult();
        }
    }

    sealed class Share
    {
        public int Used { get; set; }

        public LinkedList<TaskCompletionSource> Waiters { get; } = new();
    }

    sealed class Slot(Slots slots, Share share) : IDisposable
    {
        public void Dispose() => slots.Release(share);
    }
}
