using System.Diagnostics.CodeAnalysis;
using ActorCluster.Keyspace.Space;
using Google.Protobuf;

namespace ActorCluster.Keyspace.Rows;

/// <summary>A row: a key, ordered by unsigned byte, and its value.</summary>
readonly record struct Row(byte[] Key, ByteString Value);

/// <summary>
/// An ordered store of binary rows, for parts of a partition's state that may be larger than memory. It has one caller at a time, but any thread may
/// read a captured view while the store is modified. Keys and values are never modified after they are passed in or returned.
/// </summary>
interface IRowStore : IRowReader, IDisposable
{
    /// <summary>Gets the estimated memory size of the rows, in bytes.</summary>
    long Bytes { get; }

    /// <summary>Gets the number of rows that stay in memory. Any thread may read it.</summary>
    internal int ResidentRows => 0;

    /// <summary>Inserts or replaces a row.</summary>
    void Set(byte[] key, ByteString value);

    /// <summary>Like <see cref="Set"/>, for bytes that the caller keeps. The store may copy them over a value that was only borrowed.</summary>
    internal void SetCopy(byte[] key, ReadOnlySpan<byte> value) => Set(key, ByteString.CopyFrom(value));

    /// <summary>Like <see cref="IRowReader.TryGet"/>, but the value is valid only until the row's next <see cref="SetCopy"/>.</summary>
    internal bool TryBorrow(byte[] key, [MaybeNullWhen(false)] out ByteString value) => TryGet(key, out value);

    /// <summary>Removes a row if it exists.</summary>
    void Remove(byte[] key);

    /// <summary>Captures a point-in-time view of the rows.</summary>
    IRowView Capture();

    /// <summary>Starts a separate store of the same kind, to load a snapshot into.</summary>
    IRowLoad BeginLoad();

    /// <summary>Gets a value that indicates whether the store can load rows from files (<see cref="IRowLoad.AddFiles"/>).</summary>
    bool TakesFiles => false;

    /// <summary>Starts saving all current rows to files. <see cref="EndKeeping"/> must be called before the next call.</summary>
    /// <returns>Null if the rows are few or stay in memory, and should be captured instead.</returns>
    IRowFiles? BeginKeeping() => null;

    /// <summary>Ends saving to files, whether it succeeded or failed.</summary>
    void EndKeeping()
    {
    }

    /// <summary>Gets the sizes of the rows, or null if the store has no files.</summary>
    internal RowSizes? Sizes => null;

    /// <summary>Sets what the next <see cref="BeginKeeping"/> does in addition.</summary>
    internal void Plan(RowUpkeep upkeep)
    {
    }

    /// <summary>Captures the rows for a store that will share their files, or returns null if they have none.</summary>
    internal IRowFork? Fork() => null;
}

/// <summary>A point-in-time view of the rows. It holds its resources until it is disposed or garbage-collected.</summary>
interface IRowView : IRowReader, IDisposable
{
    /// <summary>Returns whether a key range has a row. The upper bound is exclusive.</summary>
    internal bool HasAny(byte[] from, byte[] to) => Read(from, to).Any();

    /// <summary>Estimates the size of a key range without reading all its rows. The upper bound is exclusive, or null if there is none.</summary>
    internal Footprint Estimate(byte[] from, byte[]? to) => default;
}

/// <summary>A point-in-time view of all rows that is being saved to files. It is released by <see cref="IRowStore.EndKeeping"/>.</summary>
interface IRowFiles : IRowView
{
    /// <summary>Creates a directory and saves the rows into it. Runs concurrently with other use of the store.</summary>
    /// <exception cref="Raft.Storage.DiskFullException">The disk is full. The store is unchanged.</exception>
    void Save(string directory);
}

/// <summary>Loads rows into a new store. Disposing it discards the store unless the load was completed.</summary>
interface IRowLoad : IDisposable
{
    /// <summary>Gets the memory that the loaded rows will keep using, in bytes.</summary>
    internal long ResidentBytes => 0;

    /// <summary>Adds a row with a new key. Adding rows in key order is fastest.</summary>
    void Add(byte[] key, ByteString value);

    /// <summary>Loads the files that <see cref="IRowFiles.Save"/> wrote, without modifying them. No other rows may be added.</summary>
    void AddFiles(string directory);

    /// <summary>Writes the added rows that are still in memory to files, unless the store would have only few rows.</summary>
    internal void Flush()
    {
    }

    /// <summary>Completes the load and transfers ownership of the store to the caller.</summary>
    IRowStore Complete();
}

/// <summary>Reads rows.</summary>
interface IRowReader
{
    bool TryGet(byte[] key, [MaybeNullWhen(false)] out ByteString value);

    /// <summary>Returns rows in ascending or descending order. When reading a live store, finish enumerating before the next write.</summary>
    /// <param name="from">The inclusive lower bound.</param>
    /// <param name="to">The exclusive upper bound, or null if unbounded.</param>
    /// <param name="backwards">Whether to start with the last row.</param>
    IEnumerable<Row> Read(byte[] from, byte[]? to, bool backwards = false);

    /// <summary>Reads rows that the caller is about to delete, in ascending order. They do not displace other rows from a cache.</summary>
    IEnumerable<Row> ReadToDelete(byte[] from, byte[]? to) => Read(from, to);
}
