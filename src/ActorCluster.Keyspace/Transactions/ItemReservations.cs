using Google.Protobuf;

namespace ActorCluster.Keyspace;

/// <summary>Identifies a table item by its table and its serialized key attributes.</summary>
readonly record struct ItemName(ulong Table, ByteString Key);

/// <summary>
/// The table items that retried grain transactions have reserved on this leader, so that other writers cannot starve them. An item belongs to the
/// oldest transaction that wants it. Only progress depends on this, because a commit checks the item's version. This class is thread-safe.
/// </summary>
sealed class ItemReservations
{
    readonly Lock _gate = new();
    readonly Dictionary<ItemName, Waiters> _items = [];
    volatile bool _hasAny;

    public bool HasAny => _hasAny;

    /// <summary>Adds an attempt to an item's queue, or renews its entry.</summary>
    /// <returns>A task that completes when the attempt has the item, or its entry has ended.</returns>
    public Task ReserveAsync(ItemName item, ulong attempt, long beganTicks, CancellationToken expiry)
    {
        var entry = new Entry(attempt, beganTicks);
        lock (_gate)
        {
            if (!_items.TryGetValue(item, out var waiters)) (_items[item], _hasAny) = (waiters = new Waiters(), true);
            var queue = waiters.Transactions;
            if (queue.FindIndex(known => known.Attempt == attempt) is >= 0 and var at) queue[at] = entry;
            else queue.Insert(queue.FindLastIndex(known => (known.BeganTicks, known.Attempt).CompareTo((beganTicks, attempt)) < 0) + 1, entry);
            if (queue[0] == entry) entry.Granted.SetResult();
        }

        expiry.UnsafeRegister(_ => Remove(item, known => known == entry), null);
        return entry.Granted.Task;
    }

    public void Release(ItemName item, ulong attempt) => Remove(item, known => known.Attempt == attempt);

    public bool IsReservedByOther(ItemName item, ulong attempt)
    {
        if (!_hasAny) return false;
        lock (_gate) return _items.TryGetValue(item, out var waiters) && waiters.Transactions[0].Attempt != attempt;
    }

    /// <summary>Waits until a plain write may proceed, which is between any two transactions.</summary>
    public Task WaitToWriteAsync(ItemName item)
    {
        lock (_gate)
        {
            if (!_items.TryGetValue(item, out var waiters)) return Task.CompletedTask;
            waiters.Writes.Add(new TaskCompletionSource());
            return waiters.Writes[^1].Task;
        }
    }

    void Remove(ItemName item, Predicate<Entry> matches)
    {
        List<TaskCompletionSource> resumed;
        lock (_gate)
        {
            if (!_items.TryGetValue(item, out var waiters) || waiters.Transactions.FindIndex(matches) is not (>= 0 and var at)) return;
            resumed = [waiters.Transactions[at].Granted];
            waiters.Transactions.RemoveAt(at);
            if (at == 0)
            {
                resumed.AddRange([.. waiters.Writes, .. waiters.Transactions.Take(1).Select(next => next.Granted)]);
                waiters.Writes.Clear();
            }

            if (waiters.Transactions.Count == 0) _items.Remove(item);
            _hasAny = _items.Count > 0;
        }

        // The continuations run here and in this order, so the writes are proposed before the next transaction reads.
        foreach (var waiter in resumed) waiter.TrySetResult();
    }

    sealed class Entry(ulong attempt, long beganTicks)
    {
        public ulong Attempt => attempt;

        public long BeganTicks => beganTicks;

        public TaskCompletionSource Granted { get; } = new();
    }

    sealed class Waiters
    {
        /// <summary>Gets the transactions, oldest first. The list is never empty.</summary>
        public List<Entry> Transactions { get; } = [];

        public List<TaskCompletionSource> Writes { get; } = [];
    }
}
