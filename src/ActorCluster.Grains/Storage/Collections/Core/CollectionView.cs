using System.Collections.Immutable;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>A change to a row that may not have been committed yet.</summary>
/// <param name="Key">The relative key.</param>
/// <param name="Value">The new value, or null if the row is removed.</param>
/// <param name="Sequence">The sequence number of the turn that made the change.</param>
sealed record PendingRow(ByteString Key, ByteString? Value, ulong Sequence)
{
    public static readonly ImmutableSortedSet<PendingRow> None =
        ImmutableSortedSet<PendingRow>.Empty.WithComparer(Comparer<PendingRow>.Create(static (a, b) => a.Key.Span.SequenceCompareTo(b.Key.Span)));
}

/// <summary>An immutable view of one grain's collection rows, which consists of pending changes over committed rows.</summary>
/// <param name="Committed">A view of the partition's rows, or null if the grain has no committed rows.</param>
/// <param name="Prefix">The prefix of the grain's rows.</param>
/// <param name="Pending">The changes that hide committed rows.</param>
sealed record CollectionView(IRowReader? Committed, byte[] Prefix, ImmutableSortedSet<PendingRow> Pending)
{
    public static readonly CollectionView Empty = new(null, [], PendingRow.None);

    const int FirstPageRows = 4;
    const int MaxPageRows = 256;
    const int MaxPageBytes = 1024 * 1024;

    /// <summary>Returns the value of a row, or null if it does not exist.</summary>
    public ByteString? Find(ByteString key) => !Pending.IsEmpty && Pending.TryGetValue(new PendingRow(key, null, 0), out var pending) ? pending.Value
        : Committed is not null && Committed.TryGet(CollectionKeys.Stored(Prefix, key), out var value) ? value
        : null;

    public CollectionView With(PendingRow change) => this with { Pending = Pending.Remove(change).Add(change) };

    /// <summary>Returns the rows in a range of keys. Each step sees the changes that were made since the previous one.</summary>
    /// <param name="current">Returns the current view. All views that it returns have the same committed rows.</param>
    /// <param name="from">The inclusive lower bound.</param>
    /// <param name="to">The exclusive upper bound.</param>
    /// <param name="backwards">Whether to start with the last row.</param>
    public static IEnumerable<(ByteString Key, ByteString Value)> Scan(Func<CollectionView> current, ByteString from, ByteString to, bool backwards)
    {
        if (Compare(from, to) >= 0) yield break;
        using var committed = current().CommittedRows(from, to, backwards).GetEnumerator();
        var hasCommitted = committed.MoveNext();
        for (ByteString? last = null; ;)
        {
            var pending = current().NextPending(from, to, last, backwards);
            if (pending is null && !hasCommitted) yield break;
            var order = pending is null ? 1 : !hasCommitted ? -1 : Math.Sign(Compare(pending.Key, committed.Current.Key)) * (backwards ? -1 : 1);
            last = order <= 0 ? pending!.Key : committed.Current.Key;
            if ((order <= 0 ? pending!.Value : committed.Current.Value) is { } value) yield return (last, value);
            if (order >= 0) hasCommitted = committed.MoveNext();
        }
    }

    PendingRow? NextPending(ByteString from, ByteString to, ByteString? last, bool backwards)
    {
        if (Pending.IsEmpty) return null;
        var found = Pending.IndexOf(new PendingRow(last ?? (backwards ? to : from), null, 0));
        var at = backwards ? (found < 0 ? ~found : found) - 1 : found < 0 ? ~found : last is null ? found : found + 1;
        if (at < 0 || at >= Pending.Count) return null;
        var next = Pending[at];
        return Compare(next.Key, from) >= 0 && Compare(next.Key, to) < 0 ? next : null;
    }

    /// <summary>Reads in pages, so that no database iterator stays open while application code runs or after it abandons an enumerator.</summary>
    IEnumerable<(ByteString Key, ByteString Value)> CommittedRows(ByteString from, ByteString to, bool backwards)
    {
        if (Committed is null) yield break;
        var (first, end) = (CollectionKeys.Stored(Prefix, from), CollectionKeys.Stored(Prefix, to));
        var page = new List<Row>();
        for (var size = FirstPageRows; BytesOrder.Compare(first, end) < 0; size = Math.Min(2 * size, MaxPageRows))
        {
            var (bytes, isFull) = (0, false);
            page.Clear();
            foreach (var row in Committed.Read(first, end, backwards))
            {
                page.Add(row);
                bytes += row.Value.Length;
                isFull = page.Count == size || bytes >= MaxPageBytes;
                if (isFull) break;
            }

            foreach (var row in page) yield return (CollectionKeys.Relative(Prefix, row.Key), row.Value);
            if (!isFull) yield break;
            if (backwards) end = page[^1].Key;
            else first = [.. page[^1].Key, 0];
        }
    }

    static int Compare(ByteString a, ByteString b) => a.Span.SequenceCompareTo(b.Span);
}
