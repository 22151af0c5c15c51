using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Storage;

/// <summary>Reads the rows of durable collections for snapshots, splits and backups.</summary>
static class CollectionChunks
{
    /// <summary>The size at which a chunk ends, even within one grain. Replicas of all versions must write the same chunks.</summary>
    const int ChunkBytes = 256 * 1024;

    /// <summary>The size that a row or a grain counts for in a chunk, in addition to its bytes.</summary>
    const int OverheadBytes = 32;

    /// <summary>Returns the chunks for the grains in a hash range.</summary>
    public static IEnumerable<GrainStates> Of(IRowReader rows, HashRange range)
    {
        var (chunk, bytes) = (new GrainStates(), 0);
        Owner? last = null;
        foreach (var (owner, row) in Live(rows))
        {
            if (!range.Contains(owner.Hash)) continue;
            if (!ReferenceEquals(owner, last))
            {
                chunk.Collections.Add(new GrainCollectionRows { Kind = owner.Kind, Identity = owner.Identity });
                (last, bytes) = (owner, bytes + OverheadBytes);
            }

            chunk.Collections[^1].Rows.Add(new CollectionRow { Key = CollectionKeys.Relative(owner.Prefix, row.Key), Value = row.Value });
            bytes += OverheadBytes + row.Key.Length + row.Value.Length;
            if (bytes < ChunkBytes) continue;
            yield return chunk;
            (chunk, bytes, last) = (new GrainStates(), 0, null);
        }

        if (chunk.Collections.Count > 0) yield return chunk;
    }

    /// <summary>Returns the rows of the grains in a hash range.</summary>
    public static IEnumerable<Row> RowsOf(IRowReader rows, HashRange range) =>
        Live(rows).Where(live => range.Contains(live.Owner.Hash)).Select(live => live.Row);

    /// <summary>Returns the size of each row, with the hash of its grain.</summary>
    public static IEnumerable<(ulong Hash, long Bytes)> Weigh(IRowReader rows) =>
        Live(rows).Select(live => (live.Owner.Hash, (long)live.Row.Key.Length + live.Row.Value.Length));

    /// <summary>Returns the size of each grain's collections. It stops with the row that takes their sum beyond a limit.</summary>
    public static IEnumerable<(string Kind, string Identity, long Bytes)> Sizes(IRowReader rows, long maxBytes)
    {
        (Owner? last, var bytes) = (null, 0L);
        foreach (var (owner, row) in Live(rows))
        {
            if (last is not null && !ReferenceEquals(owner, last))
            {
                yield return (last.Kind, last.Identity, bytes);
                (maxBytes, bytes) = (maxBytes - bytes, 0);
            }

            (last, bytes) = (owner, bytes + row.Key.Length + row.Value.Length);
            if (bytes > maxBytes) break;
        }

        if (last is not null) yield return (last.Kind, last.Identity, bytes);
    }

    /// <summary>Checks rows that come from outside the partition's log, before any of them is written.</summary>
    /// <exception cref="InvalidDataException">A row is incomplete.</exception>
    public static void Check(GrainCollectionRows grain)
    {
        foreach (var row in grain.Rows)
        {
            if (row.Key.IsEmpty || !row.HasValue || (CollectionKeys.IsInfo(row.Key) && CollectionInfo.Parser.ParseFrom(row.Value).Prefix.IsEmpty))
                throw new InvalidDataException($"a row of the collections of {grain.Kind}/{grain.Identity} is incomplete");
        }
    }

    /// <summary>Returns all rows except garbage, in order. Markers sort as the rows that they cover do.</summary>
    static IEnumerable<(Owner Owner, Row Row)> Live(IRowReader rows)
    {
        using var markers = rows.Read(CollectionKeys.AllGarbage.From, CollectionKeys.AllGarbage.To).GetEnumerator();
        var dropped = NextDropped();
        Owner? owner = null;
        foreach (var row in rows.Read(CollectionKeys.All.From, CollectionKeys.All.To))
        {
            while (dropped is not null && !row.Key.AsSpan().StartsWith(dropped) && BytesOrder.Compare(dropped, row.Key) < 0) dropped = NextDropped();
            if (dropped is not null && row.Key.AsSpan().StartsWith(dropped)) continue;
            if (owner is null || !row.Key.AsSpan().StartsWith(owner.Prefix)) owner = new Owner(CollectionKeys.PrefixIn(row.Key));
            yield return (owner, row);
        }

        byte[]? NextDropped() => markers.MoveNext() ? CollectionKeys.PrefixOfMarker(markers.Current.Key) : null;
    }

    sealed class Owner
    {
        public Owner(byte[] prefix)
        {
            var key = CollectionKeys.GrainOf(prefix);
            (Prefix, Kind, Identity) = (prefix, GrainStatePart.KindOf(key), GrainStatePart.IdentityOf(key));
            Hash = StableHash.Of(Identity);
        }

        public byte[] Prefix { get; }

        public string Kind { get; }

        public string Identity { get; }

        public ulong Hash { get; }
    }
}
