using System.Buffers.Binary;
using ActorCluster.Calls;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Expressions;
using ActorCluster.Tables.Keys;
using ActorCluster.Tables.Values;
using Google.Protobuf;

namespace ActorCluster.Tables.Calls;

/// <summary>Options for reading one page of a range of items.</summary>
sealed record PageRequest
{
    public Condition? Filter { get; init; }

    /// <summary>The paths to return, or empty for whole items.</summary>
    public IReadOnlyList<DocumentPath> Projection { get; init; } = [];

    /// <summary>The attributes projected into the index, including its keys, or empty for all attributes.</summary>
    public IReadOnlyList<string> Visible { get; init; } = [];

    /// <summary>The maximum number of items to evaluate before filtering, or 0 for as many as fit in a page.</summary>
    public int Limit { get; init; }

    public bool Backwards { get; init; }

    public bool OnlyCount { get; init; }

    /// <summary>The key attributes of the previous page's last item.</summary>
    public Item? After { get; init; }
}

/// <summary>One page of a query or scan.</summary>
/// <param name="Items">The items that pass the filter.</param>
/// <param name="Count">How many these are.</param>
/// <param name="Scanned">How many were looked at.</param>
/// <param name="ScannedBytes">By the items' sizes.</param>
/// <param name="Last">The key attributes of the last evaluated item, for the next page, or null if there are no more pages.</param>
sealed record TablePage(IReadOnlyList<Item> Items, int Count, int Scanned, long ScannedBytes, Item? Last)
{
    /// <summary>Enumerates <see cref="Items"/> without retaining them, which takes far less memory for items of many small values.</summary>
    public IEnumerable<Item> EachItem() => Items is EncodedItems encoded ? encoded.OneByOne() : Items;
}

/// <summary>
/// Reads items in order across as many partitions as needed. Items with the same partition key are in one partition. Each partition indexes its own
/// items, so an index is read from all partitions and merged in index order. Invariant: the order depends only on the items, not on which partitions
/// own them, so a page's last item determines where the next page starts, even across splits.
/// </summary>
sealed class TableRanges
{
    readonly IRangeSource _tables;

    public TableRanges(TableCaller tables) => _tables = tables;

    internal TableRanges(IRangeSource tables) => _tables = tables;

    internal const long MaxPageBytes = TableLimits.PageBytes;

    /// <summary>The most partitions that a scan reads concurrently, as long as all of them are expected to fit into the page.</summary>
    const int MostAhead = 16;

    /// <summary>The factor by which the number of partitions that are read concurrently may grow from one round to the next.</summary>
    const int AheadGrowth = 4;

    /// <summary>The most items that the first read of an index requests from a partition.</summary>
    const int FirstShare = 32;

    /// <summary>Reads a page of the items with one partition key.</summary>
    /// <param name="table">The table.</param>
    /// <param name="index">The index, or null for the table itself.</param>
    /// <param name="key">The partition key's attributes.</param>
    /// <param name="sort">Builds the range from the prefix shared by all positions of the partition key.</param>
    /// <param name="page">The page options.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="TableCallException">The request failed.</exception>
    public Task<TablePage> QueryAsync(
        TableDefinition table, TableIndex? index, Item key, Func<byte[], PositionRange> sort, PageRequest page, CancellationToken ct) =>
        AskAsync(isSpread: index is { IsLocal: false }, (partitions, end) => QueryAsync(partitions, table, index, key, sort, page, end), ct);

    /// <summary>A page that is spread over partitions first waits until the node has memory for their replies.</summary>
    Task<TablePage> AskAsync(bool isSpread, Func<IReadOnlyList<PartitionRange>, CancellationToken, Task<TablePage>> ask, CancellationToken ct) =>
        isSpread && _tables is TableCaller caller
            ? caller.GatherAsync(8 * MaxPageBytes, end => _tables.AskAllAsync(ask, end), ct)
            : _tables.AskAllAsync(ask, ct);

    async Task<TablePage> QueryAsync(
        IReadOnlyList<PartitionRange> partitions,
        TableDefinition table, TableIndex? index, Item key, Func<byte[], PositionRange> sort, PageRequest page, CancellationToken ct)
    {
        var range = sort(index is null ? TableKeys.StartOf(table, key).ToArray() : StartOf(index, key));
        if (page.After is { } after) range = range.Beyond(PositionOf(table, index, after), page.Backwards);
        if (index is { IsLocal: false }) return await MergeAsync(partitions, table, index, range, page, ct);
        var hash = TableKeys.HashOf(TableKeys.RouteOf(table, key));
        var partition = partitions.First(p => p.LastHash >= hash) with { FirstHash = hash, LastHash = hash };
        return await FollowAsync(table, index, [(partition, range)], page, ct);
    }

    /// <summary>Reads a page of all items in a table or an index, or in one segment (a share of the hashes). The order is unspecified.</summary>
    /// <exception cref="TableCallException">The request failed.</exception>
    public Task<TablePage> ScanAsync(TableDefinition table, TableIndex? index, int segment, int segments, PageRequest page, CancellationToken ct) =>
        AskAsync(isSpread: true, (partitions, end) => ScanAsync(partitions, table, index, segment, segments, page, end), ct);

    async Task<TablePage> ScanAsync(
        IReadOnlyList<PartitionRange> partitions,
        TableDefinition table, TableIndex? index, int segment, int segments, PageRequest page, CancellationToken ct)
    {
        var (first, last) = HashesOf(segment, segments);
        var parts = partitions.Where(p => p.LastHash >= first && p.FirstHash <= last)
            .Select(p => p with { FirstHash = Math.Max(p.FirstHash, first), LastHash = Math.Min(p.LastHash, last) }).ToArray();
        var start = page.After is { } after ? PositionOf(table, index, after) : null;
        if (index is not null)
            return await MergeAsync(
                parts, table, index, start is null ? PositionRange.All : PositionRange.All.Beyond(start, backwards: false), page, ct);
        var ranges = parts.Select(
            p => (Partition: p, Range: new PositionRange(At(p.FirstHash), p.LastHash == ulong.MaxValue ? null : At(p.LastHash + 1))));
        if (start is not null)
        {
            var hash = BinaryPrimitives.ReadUInt64BigEndian(start); // a row key starts with its hash
            ranges = ranges.Where(r => r.Partition.LastHash >= hash).Select(
                r => (r.Partition, r.Partition.FirstHash <= hash ? r.Range.Beyond(start, backwards: false) : r.Range));
        }

        return await FollowAsync(table, index, [.. ranges], page, ct);
    }

    /// <summary>Reads consecutive ranges. The first one is read alone, because it fills the page unless the table is small.</summary>
    async Task<TablePage> FollowAsync(
        TableDefinition table,
        TableIndex? index,
        IReadOnlyList<(PartitionRange Partition, PositionRange Range)> ranges,
        PageRequest page,
        CancellationToken ct)
    {
        var found = new PageBuilder(page.Limit);
        for (int next = 0, ahead = 1; next < ranges.Count && !found.IsFull;)
        {
            var asked = ranges.Skip(next).Take(ahead).ToArray();
            var parts = await Task.WhenAll(asked.Select(ReadAsync));
            for (var i = 0; i < parts.Length && !found.IsFull; i++)
                found.Add(i == 0 || found.HasRoomFor(parts[i]) ? parts[i] : await ReadAsync(asked[i]));

            // The remainder of the partition in which the previous page ended says nothing about the size of a partition.
            var isRemainder = next == 0 && page.After is not null;
            next += ahead;
            ahead = isRemainder ? 1 : (int)Math.Clamp(parts.Min(found.TimesRoomFor), 1, Math.Min(ahead * AheadGrowth, MostAhead));
        }

        return found.Page();

        Task<RangeRead> ReadAsync((PartitionRange Partition, PositionRange Range) part) =>
            _tables.ReadRangeAsync(table, part.Partition, Request(index, part.Range, page, found.ItemsLeft, (uint)found.BytesLeft), ct);
    }

    /// <summary>
    /// Reads all partitions concurrently and merges the results. The filter and projection apply after the merge, because the limit counts items
    /// before filtering.
    /// </summary>
    async Task<TablePage> MergeAsync(
        IReadOnlyList<PartitionRange> partitions,
        TableDefinition table,
        TableIndex index,
        PositionRange range,
        PageRequest page,
        CancellationToken ct)
    {
        var whole = page with { Filter = null, Projection = [], OnlyCount = false };
        var share = page.Limit > 0 ? (int)Math.Min(Math.Min(page.Limit, FirstShare), (page.Limit / partitions.Count) + 2L) : FirstShare;
        var runs = await Task.WhenAll(partitions.Select(p => IndexRun.BeginAsync(
            (limit, maxBytes, after) => _tables.ReadRangeAsync(
                table, p, Request(index, after is null ? range : range.Beyond(after, page.Backwards), whole, limit, maxBytes), ct),
            share,
            (uint)(MaxPageBytes / partitions.Count))));
        var (items, scanned, bytes) = (new List<ByteString>(), 0, 0L);
        while (NextOf(runs, page.Backwards) is { } run)
        {
            var item = Item.Parser.ParseFrom(run.Current.Item);
            scanned++;
            bytes += AttributeValues.SizeOf(item);
            if (page.Filter?.Holds(item) ?? true)
                items.Add(page.Projection.Count == 0 ? run.Current.Item : item.Project(page.Projection).ToByteString());
            if (bytes >= MaxPageBytes || scanned == page.Limit) return Page(item.Only(TableKeys.NamesOf(table, index)));
            var filled = Math.Max((double)bytes / MaxPageBytes, page.Limit > 0 ? (double)scanned / page.Limit : 0);
            await run.MoveAsync(filled, (uint)(MaxPageBytes - bytes));
        }

        return Page(null);

        TablePage Page(Item? at) => new(new EncodedItems(page.OnlyCount ? [] : items), items.Count, scanned, bytes, at);
    }

    static IndexRun? NextOf(IEnumerable<IndexRun> runs, bool backwards)
    {
        IndexRun? next = null;
        foreach (var run in runs)
        {
            if (run.HasEnded) continue;
            var order = next is null ? 0 : run.Current.Position.Span.SequenceCompareTo(next.Current.Position.Span);
            if (next is null || (backwards ? order > 0 : order < 0)) next = run;
        }

        return next;
    }

    static ReadRange Request(TableIndex? index, PositionRange range, PageRequest page, int limit, uint maxBytes) => new()
    {
        Index = index?.Id ?? 0,
        From = UnsafeByteOperations.UnsafeWrap(range.From),
        To = range.To is null ? ByteString.Empty : UnsafeByteOperations.UnsafeWrap(range.To),
        Backwards = page.Backwards,
        Filter = page.Filter,
        Projection = { page.Projection },
        Visible = { page.Visible },
        Limit = (uint)limit,
        MaxBytes = maxBytes,
        OnlyCount = page.OnlyCount,
    };

    static byte[] PositionOf(TableDefinition table, TableIndex? index, Item key)
    {
        var place = TableKeys.PlaceOf(table, key);
        return index is null
            ? place
            : TableKeys.PlaceOf(table, index, key, place) ?? throw new ArgumentException("a key attribute of the index is missing", nameof(key));
    }

    static byte[] StartOf(TableIndex index, Item key)
    {
        var writer = new KeyWriter();
        foreach (var part in index.Key.Partition) writer.Add(key.Find(part.Name)!, part.Order);
        return writer.ToArray();
    }

    /// <summary>Returns the hash range of a segment.</summary>
    static (ulong First, ulong Last) HashesOf(int segment, int segments)
    {
        return (At(segment), segment + 1 == segments ? ulong.MaxValue : At(segment + 1) - 1);

        ulong At(int number) => (ulong)(((UInt128)(uint)number << 64) / (uint)segments);
    }

    static byte[] At(ulong hash) => new KeyWriter().Add(hash).ToArray();
}
