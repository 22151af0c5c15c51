using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Merging;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using static ActorCluster.Grains.Storage.GrainStatePart;

namespace ActorCluster.Grains.Storage;

/// <summary>Writes the snapshot chunks of a partition's grains, which splits and merges also use.</summary>
static class GrainChunks
{
    /// <summary>
    /// The size that a grain counts for in a snapshot chunk, in addition to its state and reminders. Replicas of all versions must write the same
    /// chunks.
    /// </summary>
    const int OverheadBytes = 160;

    /// <remarks>
    /// The result may be enumerated more than once, so the view is not disposed. It is released with the last reference to the result.
    /// </remarks>
    public static IEnumerable<ByteString> Of(IRowView rows, HashRange range, OutboxView outbox)
    {
        const int chunkBytes = 256 * 1024;
        if (rows.TryGet(GrainRows.Held, out _)) yield return new GrainStates { EffectsHeld = true }.ToByteString();
        if (SurvivorFenceRow.Read(rows) is { Fences.Count: > 0 } fences) yield return new GrainStates { Fences = fences }.ToByteString();
        if (KeptVersions.Read(rows) is { KeptVersions.Count: > 0 } kept) yield return kept.ToByteString();
        foreach (var erasures in ErasureLog.Chunks(rows).Concat(ErasureTimes.Chunks(rows))) yield return erasures.ToByteString();
        if (rows.TryGet(TopicExpiryMark.Key, out _)) yield return new GrainStates { TopicsExpire = true }.ToByteString();
        foreach (var index in IndexSnapshots.Chunks(rows)) yield return index;
        var chunk = new GrainStates();
        var bytes = 0;
        foreach (var row in rows.Read(GrainRows.AllGrains.From, GrainRows.AllGrains.To))
        {
            var key = GrainRows.KeyOf(row.Key);
            if (!range.Contains(IdentityOf(key))) continue;
            var grain = GrainRows.GrainOf(row.Value);
            chunk.Grains.Add(StateOf(key, grain));
            bytes += OverheadBytes + grain.State.Length + grain.IndexValues.Length + (int)grain.Reminders.Bytes + grain.Changes.Bytes.Length;
            if (bytes < chunkBytes) continue;
            yield return chunk.ToByteString();
            chunk = new GrainStates();
            bytes = 0;
        }

        if (chunk.Grains.Count > 0) yield return chunk.ToByteString();
        foreach (var collections in CollectionChunks.Of(rows, range)) yield return collections.ToByteString();
        foreach (var channels in outbox.Chunks()) yield return channels.ToByteString();
        foreach (var letters in DeadLetterQueue.Chunks(rows, range)) yield return letters.ToByteString();
        foreach (var locked in GrainLocks.Chunks(rows, range)) yield return locked;
    }

    /// <summary>Returns a grain as snapshots and backups store it.</summary>
    public static GrainState StateOf(string key, in StoredGrain grain) => new()
    {
        Kind = KindOf(key),
        Identity = IdentityOf(key),
        State = grain.State,
        IndexValues = grain.IndexValues,
        Epoch = grain.Epoch.ToMessage(),
        Version = grain.Version,
        IdleSinceMs = grain.IdleSinceMs,
        Changes = { grain.Changes.ToList() },
        StateVersion = grain.StateVersion,
        Reminders = { grain.Reminders.All },
    };

    public static IEnumerable<(ulong Hash, long Bytes)> Weigh(IRowView rows)
    {
        using (rows)
        {
            foreach (var row in rows.Read(GrainRows.AllGrains.From, GrainRows.AllGrains.To))
                yield return (StableHash.Of(IdentityOf(GrainRows.KeyOf(row.Key))), row.Key.Length + row.Value.Length);
            foreach (var weight in CollectionChunks.Weigh(rows)) yield return weight;
        }
    }

    public static IEnumerable<ByteString> Unite(IEnumerable<ByteString> lower, IEnumerable<ByteString> upper, Union union)
    {
        var both = new MemoryRowStore();
        var (outbox, letters) = (new Outbox(both), new DeadLetterQueue(both));
        var indexes = new List<StoredGrainIndex>();
        outbox.Begin(union.Channel);
        foreach (var (chunks, partition) in new[] { (lower, union.Lower), (upper, union.Upper) })
        {
            using var rows = RowsOf(chunks).Capture();
            foreach (var row in rows.Read(GrainRows.AllGrains.From, GrainRows.AllGrains.To)) both.Set(row.Key, row.Value);
            foreach (var row in rows.Read(CollectionKeys.All.From, CollectionKeys.All.To)) both.Set(row.Key, row.Value);
            if (rows.TryGet(GrainRows.Held, out _)) both.Set(GrainRows.Held, ByteString.Empty);
            SurvivorFenceRow.Unite(both, rows);
            KeptVersions.Unite(both, rows);
            ErasureLog.Unite(both, rows);
            ErasureTimes.Unite(both, rows);
            indexes.AddRange(IndexRows.ReadIndexes(rows));
            outbox.TakeIn(new OutboxView(rows), partition);
            letters.TakeIn(rows);
            foreach (var locked in GrainLocks.Read(rows)) both.Set(GrainLocks.RowOf(locked), locked.ToByteString());
        }

        IndexSnapshots.Unite(indexes, both);
        var united = both.Capture();
        return Of(united, HashRange.All, new OutboxView(united));
    }

    static IRowStore RowsOf(IEnumerable<ByteString> chunks)
    {
        IRowStore rows = new MemoryRowStore();
        var restore = new GrainRestore(rows.BeginLoad(), restored => rows = restored);
        foreach (var chunk in chunks) restore.Add(chunk);
        restore.Complete();
        return rows;
    }
}
