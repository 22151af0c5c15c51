using System.Diagnostics.CodeAnalysis;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Backup;
using Google.Protobuf;

namespace ActorCluster.Keyspace;

/// <summary>A row store that adds the keys of its changes to a journal.</summary>
/// <param name="rows">The store.</param>
/// <param name="journal">The replica's journal.</param>
/// <param name="sectionOf">Returns the section of a row, given the first byte of its key and whether it is being removed.</param>
sealed class JournaledRows(IRowStore rows, ChangeJournal journal, Func<byte, bool, ArchiveSection> sectionOf) : IRowStore
{
    public long Bytes => rows.Bytes;

    public int ResidentRows => rows.ResidentRows;

    public bool TakesFiles => rows.TakesFiles;

    public RowSizes? Sizes => rows.Sizes;

    public void Set(byte[] key, ByteString value)
    {
        journal.Add(sectionOf(key[0], false), key);
        rows.Set(key, value);
    }

    public void SetCopy(byte[] key, ReadOnlySpan<byte> value)
    {
        journal.Add(sectionOf(key[0], false), key);
        rows.SetCopy(key, value);
    }

    public bool TryBorrow(byte[] key, [MaybeNullWhen(false)] out ByteString value) => rows.TryBorrow(key, out value);

    public void Remove(byte[] key)
    {
        journal.Add(sectionOf(key[0], true), key);
        rows.Remove(key);
    }

    public bool TryGet(byte[] key, [MaybeNullWhen(false)] out ByteString value) => rows.TryGet(key, out value);

    public IEnumerable<Row> Read(byte[] from, byte[]? to, bool backwards = false) => rows.Read(from, to, backwards);

    public IEnumerable<Row> ReadToDelete(byte[] from, byte[]? to) => rows.ReadToDelete(from, to);

    public IRowView Capture() => rows.Capture();

    public IRowLoad BeginLoad() => new Load(rows.BeginLoad(), loaded => new JournaledRows(loaded, journal, sectionOf));

    public IRowFiles? BeginKeeping() => rows.BeginKeeping();

    public void EndKeeping() => rows.EndKeeping();

    public void Plan(RowUpkeep upkeep) => rows.Plan(upkeep);

    public IRowFork? Fork() => rows.Fork();

    public void Dispose() => rows.Dispose();

    sealed class Load(IRowLoad load, Func<IRowStore, IRowStore> wrap) : IRowLoad
    {
        public long ResidentBytes => load.ResidentBytes;

        public void Add(byte[] key, ByteString value) => load.Add(key, value);

        public void AddFiles(string directory) => load.AddFiles(directory);

        public IRowStore Complete() => wrap(load.Complete());

        public void Dispose() => load.Dispose();
    }
}
