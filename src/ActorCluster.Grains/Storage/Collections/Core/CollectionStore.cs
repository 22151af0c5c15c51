using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>
/// Applies changes to the durable collections of a partition's grains. Dropping a collection only marks its prefix as garbage, and the rows are
/// removed in batches. Invariant: garbage is not part of the replicated state. No turn reads it and no snapshot chunk contains it, so each replica
/// removes it at its own pace.
/// </summary>
sealed class CollectionStore(IRowStore rows)
{
    /// <summary>The number of garbage rows that an entry removes, in addition to twice as many as it writes.</summary>
    const int SweptPerEntry = 256;

    volatile bool _hasGarbage = HasAny(rows, CollectionKeys.AllGarbage);
    volatile bool _hasRows = HasAny(rows, CollectionKeys.All);

    /// <summary>Gets whether rows of dropped collections remain. Any thread may read it.</summary>
    public bool HasGarbage => _hasGarbage;

    /// <summary>Gets whether any grain may have collections. Any thread may read it.</summary>
    public bool HasRows => _hasRows;

    /// <summary>Applies the changes of a turn.</summary>
    public void Apply(string grain, TurnEffects effects)
    {
        var prefix = CollectionKeys.PrefixOf(grain);
        foreach (var change in effects.Rows)
        {
            var key = CollectionKeys.Stored(prefix, change.Key);
            if (change.DropsPrefix) Drop(key);
            else if (change.HasValue) rows.Set(key, change.Value);
            else rows.Remove(key);
        }

        rows.Set(CollectionKeys.Stored(prefix, CollectionKeys.Header), effects.RowsHeader);
        _hasRows = true;
        Sweep(SweptPerEntry + (2 * effects.Rows.Count));
    }

    /// <summary>Drops all collections of a grain.</summary>
    /// <returns>Whether it had any.</returns>
    public bool Delete(string grain)
    {
        if (!_hasRows) return false;
        var prefix = CollectionKeys.PrefixOf(grain);
        var (header, (from, to)) = (CollectionKeys.Stored(prefix, CollectionKeys.Header), CollectionKeys.InfosOf(prefix));
        var infos = rows.Read(from, to).ToArray();
        if (infos.Length == 0 && !rows.TryGet(header, out _)) return false;
        foreach (var info in infos) Drop(prefix, info);
        rows.Remove(header);
        Sweep(SweptPerEntry);
        return true;
    }

    /// <summary>Drops one collection, given the prefix of its grain and the row that describes it.</summary>
    public void Drop(byte[] prefix, Row info)
    {
        Drop(CollectionKeys.Stored(prefix, CollectionInfo.Parser.ParseFrom(info.Value).Prefix));
        rows.Remove(info.Key);
    }

    /// <summary>Writes rows from a backup. The grain's earlier collections have been dropped.</summary>
    public void Import(string grain, IEnumerable<CollectionRow> imported)
    {
        var prefix = CollectionKeys.PrefixOf(grain);
        foreach (var row in imported)
        {
            // A restore over the same data is the only case in which a dropped prefix returns.
            if (CollectionKeys.IsInfo(row.Key))
            {
                var marker = CollectionKeys.MarkerOf(CollectionKeys.Stored(prefix, CollectionInfo.Parser.ParseFrom(row.Value).Prefix));
                while (rows.TryGet(marker, out _)) Sweep(marker, SweptPerEntry);
            }

            rows.Set(CollectionKeys.Stored(prefix, row.Key), row.Value);
            _hasRows = true;
        }
    }

    /// <summary>Removes a batch of garbage.</summary>
    /// <returns>Whether more remains.</returns>
    public bool Sweep(int atMost)
    {
        while (_hasGarbage && atMost > 0)
        {
            if (rows.Read(CollectionKeys.AllGarbage.From, CollectionKeys.AllGarbage.To).FirstOrDefault().Key is { } marker)
                atMost -= Sweep(marker, atMost) + 1;
            else (_hasGarbage, _hasRows) = (false, HasAny(rows, CollectionKeys.All));
        }

        return _hasGarbage;
    }

    /// <summary>Removes a batch of the rows of grains that a split moved away.</summary>
    /// <returns>The key at which to resume, or null if no such rows remain.</returns>
    public byte[]? Tidy(byte[] from, HashRange kept, int atMost)
    {
        while (atMost-- > 0)
        {
            if (rows.Read(from, CollectionKeys.All.To).FirstOrDefault().Key is not { } first) return null;
            var prefix = CollectionKeys.PrefixIn(first);
            var end = CollectionKeys.EndOf(prefix);
            if (!kept.Contains(GrainStatePart.IdentityOf(CollectionKeys.GrainOf(prefix))))
            {
                var removed = Remove(first, end, atMost + 1);
                if (removed > atMost) return first;
                atMost -= removed;
            }

            from = end;
        }

        return from;
    }

    void Drop(byte[] prefix)
    {
        rows.Set(CollectionKeys.MarkerOf(prefix), ByteString.Empty);
        _hasGarbage = true;
    }

    int Sweep(byte[] marker, int atMost)
    {
        var prefix = CollectionKeys.PrefixOfMarker(marker);
        var removed = Remove(prefix, CollectionKeys.EndOf(prefix), atMost);
        if (removed < atMost) rows.Remove(marker);
        return removed;
    }

    int Remove(byte[] from, byte[] to, int atMost)
    {
        var keys = rows.Read(from, to).Take(atMost).Select(row => row.Key).ToList();
        foreach (var key in keys) rows.Remove(key);
        return keys.Count;
    }

    static bool HasAny(IRowStore rows, (byte[] From, byte[] To) range) => rows.Read(range.From, range.To).Any();
}
