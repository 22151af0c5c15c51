using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace;

/// <summary>
/// The slots of the <see cref="NestedRecords"/> that were evicted before they expired. A slot takes an eighth of a small record's memory, and still
/// keeps a later run from repeating the call. Only the thread that changes the records may use it.
/// </summary>
sealed class EvictedSlots
{
    const int BytesPerSlot = 64;

    readonly Dictionary<ulong, ulong> _runs = [];
    readonly Queue<EvictedSlot> _oldest = new();

    public long Bytes => (long)_oldest.Count * BytesPerSlot;

    /// <summary>Gets the slot that was evicted first, or null.</summary>
    public EvictedSlot? Oldest => _oldest.TryPeek(out var oldest) ? oldest : null;

    /// <summary>Returns whether another run has had a request's slot. The session recognizes the retries of the same run.</summary>
    public bool HasRivalOf(NestedRequest request) => _runs.TryGetValue(request.Slot, out var run) && run != request.Run;

    public void Add(ulong slot, ulong run, long storedMs, uint keepMs)
    {
        if (_runs.TryAdd(slot, run)) _oldest.Enqueue(new EvictedSlot(slot, storedMs, keepMs));
    }

    public EvictedSlot RemoveOldest()
    {
        var oldest = _oldest.Dequeue();
        _runs.Remove(oldest.Slot);
        if (_oldest.Count > 0) return oldest;
        _runs.TrimExcess();
        _oldest.TrimExcess();
        return oldest;
    }

    /// <summary>Returns the present slots as records without a reply. Any thread may enumerate them later.</summary>
    public IEnumerable<NestedRecord> Capture(long nowMs) => _oldest.Select(evicted => (evicted, run: _runs[evicted.Slot])).ToList().Select(
        entry => new NestedRecord
        {
            Request = new NestedRequest { Slot = entry.evicted.Slot, Run = entry.run, KeepMs = entry.evicted.KeepMs },
            AgeMs = (ulong)(nowMs - entry.evicted.StoredMs),
        });
}

readonly record struct EvictedSlot(ulong Slot, long StoredMs, uint KeepMs);
