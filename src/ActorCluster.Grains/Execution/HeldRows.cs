using ActorCluster.Grains.Turns;

namespace ActorCluster.Grains.Execution;

/// <summary>
/// Limits the bytes of collection values that the running turns of a node hold together. The oldest reservation may exceed the limit, so that one
/// turn always finishes. This class is thread-safe.
/// </summary>
sealed class HeldRows(long limit)
{
    readonly Lock _gate = new();

    /// <summary>The size of each reservation, oldest first.</summary>
    readonly LinkedList<long> _sizes = [];
    long _used;

    public long Used => Volatile.Read(ref _used);

    public IRowReservation Reserve()
    {
        lock (_gate) return new Reservation(this, _sizes.AddLast(0));
    }

    bool TryGrow(LinkedListNode<long> size, long bytes)
    {
        lock (_gate)
        {
            // The handler of an abandoned turn may still be running.
            if (size.List is null) return false;
            var used = _used + bytes - size.Value;
            if (used > limit && size != _sizes.First) return false;
            (_used, size.Value) = (used, bytes);
            return true;
        }
    }

    void Release(LinkedListNode<long> size)
    {
        lock (_gate)
        {
            if (size.List is null) return;
            _used -= size.Value;
            _sizes.Remove(size);
        }
    }

    sealed class Reservation(HeldRows rows, LinkedListNode<long> size) : IRowReservation
    {
        /// <summary>A handler that awaits forever never ends its turn, but its values are collected with its activation.</summary>
        ~Reservation() => rows.Release(size);

        public long Bytes => size.Value;

        public bool TryGrowTo(long bytes) => rows.TryGrow(size, bytes);

        public void Dispose()
        {
            rows.Release(size);
            GC.SuppressFinalize(this);
        }
    }
}
