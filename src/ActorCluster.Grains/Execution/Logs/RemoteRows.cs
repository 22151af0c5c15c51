using System.Diagnostics.CodeAnalysis;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Execution;

/// <summary>One version of a grain's rows, which come from the cache or else from the leader. This class is thread-safe.</summary>
/// <param name="prefix">The prefix of the grain's stored keys.</param>
/// <param name="cache">The activation's cache, whose newest version this is.</param>
/// <param name="time">The node's clock.</param>
/// <param name="read">Reads rows from the leader, and throws if that fails.</param>
sealed class RemoteRows(byte[] prefix, RowCache cache, TimeProvider time, Func<ReadCollectionRows, PlacedReply> read) : IRowReader
{
    /// <summary>The first miss fetches this much, which is all that most grains have.</summary>
    const int FirstPageBytes = 64 * 1024;

    /// <summary>A later miss fetches this much from its key on, until the grain has proved too large for the cache.</summary>
    const int LaterPageBytes = 16 * 1024;

    /// <summary>The leader keeps a replaced version only while it is read there, so a long turn stops using the cache after this time.</summary>
    static readonly TimeSpan CachedAfterCommit = TimeSpan.FromSeconds(1);

    readonly ByteString _header = cache.Known.Header;

    /// <summary>What was known when a commit replaced this version. Only the turns that began before that commit keep it alive.</summary>
    volatile KnownRows? _replaced;
    long _replacedAt;

    KnownRows Known
    {
        get
        {
            cache.IsInUse = true;

            // In this order, the cache's later version cannot be taken for this one.
            var newest = cache.Known;
            if (_replaced is not { } replaced) return newest;
            return time.GetElapsedTime(_replacedAt) < CachedAfterCommit ? replaced : KnownRows.Nothing(_header);
        }
    }

    RowRange All => new(prefix, CollectionKeys.Stored(prefix, CollectionKeys.Header));

    /// <summary>Notes that the grain has no rows.</summary>
    public void MarkEmpty() => cache.Add(_header, All, []);

    /// <summary>Returns the version that a committed turn has left.</summary>
    public RemoteRows After(TurnEffects effects)
    {
        _replacedAt = time.GetTimestamp();
        _replaced = cache.Known;
        cache.Apply(prefix, effects);
        return new RemoteRows(prefix, cache, time, read);
    }

    public bool TryGet(byte[] key, [MaybeNullWhen(false)] out ByteString value)
    {
        value = key.AsSpan(prefix.Length).SequenceEqual(CollectionKeys.Header.Span) ? _header : Find(key);
        return value is not null;
    }

    public IEnumerable<Row> Read(byte[] from, byte[]? to, bool backwards = false)
    {
        for (var rest = new RowRange(from, to ?? All.To); !rest.IsEmpty;)
        {
            var known = Known;
            var cached = known.CompletePartOf(rest, backwards);
            var (part, rows) = cached.IsEmpty ? FetchPage(rest, backwards) : (cached, known.Rows.Read(cached.From, cached.To, backwards));
            foreach (var row in rows) yield return row;
            rest = backwards ? rest with { To = part.From } : rest with { From = part.To };
        }
    }

    ByteString? Find(byte[] key)
    {
        if (Known.TryFind(key, out var value)) return value;
        if (_replaced is null && cache.TakeFirstMiss())
        {
            FetchPage(All, backwards: false, FirstPageBytes);
            if (Known.TryFind(key, out value)) return value;
        }

        if (_replaced is null && !cache.HasOverflowed)
        {
            var (part, rows) = FetchPage(All with { From = key }, backwards: false, LaterPageBytes);
            if (!part.IsEmpty) return rows.Take(1).Where(row => row.Key.AsSpan().SequenceEqual(key)).Select(row => row.Value).FirstOrDefault();
        }

        value = read(new ReadCollectionRows { RowsHeader = _header, From = CollectionKeys.Relative(prefix, key) }).Rows.FirstOrDefault()?.Value;
        if (value is null) cache.Add(_header, RowRange.Of(key), []);
        else cache.Add(_header, new Row(key, value));
        return value;
    }

    /// <summary>Returns the first rows of a scan, and the part of its range that they cover.</summary>
    (RowRange Part, IEnumerable<Row> Rows) FetchPage(RowRange range, bool backwards, uint maxBytes = 0)
    {
        var page = read(new ReadCollectionRows
        {
            RowsHeader = _header,
            From = CollectionKeys.Relative(prefix, range.From),
            To = CollectionKeys.Relative(prefix, range.To),
            Backwards = backwards,
            MaxBytes = maxBytes,
        });
        var rows = page.Rows.Select(row => new Row(CollectionKeys.Stored(prefix, row.Key), row.Value)).ToList();
        var part = page.HasMoreRows ? PartUpTo(range, rows, backwards) : range;
        cache.Add(_header, part, rows);
        return (part, rows);
    }

    static RowRange PartUpTo(RowRange range, List<Row> rows, bool backwards)
    {
        if (rows is not [.., var last]) return range with { To = range.From };
        return backwards ? range with { From = last.Key } : range with { To = RowRange.Of(last.Key).To };
    }
}
