using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Execution;

/// <summary>
/// The rows that an activation has read from a remote leader, or has written. It is their only writer, so they stay valid until it is superseded,
/// and its turns then fail to commit or to be confirmed. This class is thread-safe.
/// </summary>
sealed class RowCache(ByteString header, ILiveStateBudget? budget) : BudgetedCache
{
    /// <summary>The cache starts over at this size, so that the scan of one large collection cannot take the budget of all grains.</summary>
    const int MaxBytes = 4 * 1024 * 1024;

    /// <summary>This much needs no budget. It holds the descriptions of the collections, which every turn reads.</summary>
    const int FreeBytes = 2 * 1024;

    readonly Lock _gate = new();
    MemoryRowStore _rows = new();
    MemoryRowStore _complete = new();
    volatile KnownRows _known = KnownRows.Nothing(header);
    bool _isCold = true;
    volatile bool _hasOverflowed;

    /// <summary>Gets what is known about the newest version.</summary>
    public KnownRows Known => _known;

    /// <summary>Gets whether the rows have exceeded the cache since the grain was last idle. Reading ahead would then only replace them.</summary>
    public bool HasOverflowed => _hasOverflowed;

    /// <summary>Returns true once for a new cache, and again after its grain was idle, but not after the cache has overflowed.</summary>
    public bool TakeFirstMiss() => Interlocked.Exchange(ref _isCold, false);

    /// <summary>Adds a row of a version, unless a commit has overtaken its read.</summary>
    public void Add(ByteString version, Row row) => Change(version, version, () => _rows.Set(row.Key, row.Value));

    /// <summary>Adds all rows that a version has in a range, unless a commit has overtaken their read.</summary>
    public void Add(ByteString version, RowRange range, IEnumerable<Row> rows) => Change(version, version, () =>
    {
        foreach (var row in rows) _rows.Set(row.Key, row.Value);
        if (!range.IsEmpty) MarkComplete(range);
    });

    /// <summary>Applies the changes of a committed turn, as the partition has.</summary>
    public void Apply(byte[] prefix, TurnEffects effects) => Change(_known.Header, effects.RowsHeader, () =>
    {
        foreach (var change in effects.Rows)
        {
            var key = CollectionKeys.Stored(prefix, change.Key);
            if (change.DropsPrefix) _rows.Read(key, CollectionKeys.EndOf(key)).ToList().ForEach(row => _rows.Remove(row.Key));
            else if (change.HasValue) _rows.Set(key, change.Value);
            else _rows.Remove(key);
        }
    });

    public override void Release() => Clear(isCold: true);

    void Change(ByteString before, ByteString after, Action change)
    {
        long bytes;
        lock (_gate)
        {
            if (_known.Header != before) return;
            change();
            _known = new KnownRows(after, _rows.Capture(), _complete.Capture());
            bytes = _rows.Bytes + _complete.Bytes;
        }

        // The budget releases caches under its own lock, so it must not be called under this one.
        var fits = bytes <= FreeBytes || (bytes <= MaxBytes && budget?.TryKeep(this, (int)bytes) == true);
        if (!fits) Clear(isCold: false);
    }

    void Clear(bool isCold)
    {
        lock (_gate)
        {
            _rows = new MemoryRowStore();
            _complete = new MemoryRowStore();
            _known = KnownRows.Nothing(_known.Header);
            _isCold = isCold;
            _hasOverflowed = !isCold;
        }
    }

    /// <summary>Merges a range with those that it overlaps or touches.</summary>
    void MarkComplete(RowRange range)
    {
        var (from, to) = range;
        var earlier = _complete.Read([], RowRange.Of(to).To, backwards: true);
        foreach (var (start, end) in earlier.TakeWhile(other => other.Value.Span.SequenceCompareTo(range.From) >= 0).ToList())
        {
            _complete.Remove(start);
            if (BytesOrder.Compare(start, from) < 0) from = start;
            if (end.Span.SequenceCompareTo(to) > 0) to = end.ToByteArray();
        }

        _complete.Set(from, ByteString.CopyFrom(to));
    }
}
