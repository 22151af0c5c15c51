using System.Buffers;
using ActorCluster.Grains.Model;
using ActorCluster.Keyspace.Rows;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>The structures that share the rows of a partition's grains. It keeps indexes and due reminders consistent with each grain.</summary>
sealed class GrainStore(IRowStore rows)
{
    public IRowStore Rows => rows;

    public DueReminders Due { get; } = new(rows);

    public Outbox Outbox { get; } = new(rows);

    public DeadLetterQueue Letters { get; } = new(rows);

    public CollectionStore Collections { get; } = new(rows);

    public IndexStore Indexes { get; } = new(rows);

    public GrainLocks Locks { get; } = new(rows);

    public KeptVersions KeptVersions { get; } = new(rows);

    public ErasureLog Erasures { get; } = new(rows);

    public ErasureTimes ErasureTimes { get; } = new(rows);

    public TopicExpiryMark TopicExpiry { get; } = new(rows);

    /// <summary>Returns the rows with all current locks, for a snapshot or a split.</summary>
    public IRowStore WithLocks()
    {
        Locks.WriteRows();
        return rows;
    }

    public bool TryGet(string key, out StoredGrain grain) => TryGet(GrainRows.Of(key), out grain);

    public bool TryGet(byte[] rowKey, out StoredGrain grain)
    {
        var exists = Rows.TryGet(rowKey, out var row);
        grain = exists ? GrainRows.GrainOf(row!) : StoredGrain.New;
        return exists;
    }

    /// <summary>Returns a grain of which no part may be used after its next <see cref="Overwrite"/>.</summary>
    public bool TryBorrow(byte[] rowKey, out StoredGrain grain)
    {
        var exists = Rows.TryBorrow(rowKey, out var row);
        grain = exists ? GrainRows.GrainOf(row!) : StoredGrain.New;
        return exists;
    }

    /// <summary>Writes a large row in place if possible, so that a small change of it allocates little.</summary>
    public void Overwrite(byte[] rowKey, in StoredGrain grain)
    {
        var value = GrainRows.Encode(grain, static length => ArrayPool<byte>.Shared.Rent(length));
        Rows.SetCopy(rowKey, value);
        ArrayPool<byte>.Shared.Return(value.Array!);
    }

    /// <returns>The earliest due time of a new reminder.</returns>
    public ulong Set(string key, in StoredGrain before, in StoredGrain after, ByteString? indexValues = null)
    {
        Rows.Set(GrainRows.Of(key), GrainRows.ValueOf(Indexes.Write(key, before, after, indexValues)));
        return Due.Replace(key, before.Reminders, after.Reminders);
    }

    public void Delete(string key, in StoredGrain grain)
    {
        Indexes.Delete(key, grain);
        Rows.Remove(GrainRows.Of(key));
        Due.Replace(key, grain.Reminders, ReminderSet.Empty);
    }
}
