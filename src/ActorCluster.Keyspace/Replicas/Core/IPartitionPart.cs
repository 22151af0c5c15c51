using ActorCluster.Keyspace.Merging;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Keyspace.Splitting;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Keyspace;

/// <summary>Where and when in the log a command is applied.</summary>
/// <param name="Index">The version of what it writes: a number that increases with every command of the partition.</param>
/// <param name="Term">Its log term.</param>
/// <param name="TimeMs">The partition's time, milliseconds since 1970: stamped by leaders, never falling.</param>
readonly record struct ApplyContext(ulong Index, ulong Term, ulong TimeMs)
{
    /// <summary>
    /// Gets the version at which the last restore or forced recovery continued, or 0 if there was none. It is above every number of the lost
    /// history.
    /// </summary>
    public ulong VersionFloor { get; init; }
}

/// <summary>
/// State that another project, such as replicated grains, keeps in a partition's replicated state machine. It has one caller at a time, and apply is
/// a pure function of the log.
/// </summary>
interface IPartitionPart
{
    /// <summary>Gets the part's name in the log and in snapshots. It must never change.</summary>
    string Name { get; }

    /// <summary>Gets the part's estimated memory size, in bytes.</summary>
    long Bytes { get; }

    /// <summary>
    /// Applies a committed command. A <c>NotExecuted</c> failure guarantees that nothing changed. Such a reply is not stored in the session, so the
    /// same sequence number can be retried.
    /// </summary>
    CommandReply Apply(ByteString payload, in ApplyContext context);

    /// <summary>
    /// Captures the current state cheaply. The chunks are produced while apply continues, possibly on another thread, in an order that depends only
    /// on the state. Each chunk is smaller than <see cref="PartitionSnapshots.MaxChunkBytes"/>.
    /// </summary>
    IEnumerable<ByteString> Capture();

    /// <summary>
    /// Gets the row store if it holds the part's entire state; otherwise, null. Such rows can be saved to and loaded from files.
    /// </summary>
    IRowStore? Rows => null;

    /// <summary>Returns the chunks that <see cref="Capture()"/> would produce for the given rows.</summary>
    IEnumerable<ByteString> Capture(IRowView rows) => throw new NotSupportedException($"part '{Name}' does not store its state as rows");

    /// <summary>
    /// Imports the data in a hash range from a chunk that <see cref="Capture()"/> produced in another cluster, as if this entry wrote it.
    /// </summary>
    /// <exception cref="InvalidDataException">The chunk does not belong to this part. Nothing has changed.</exception>
    void Import(ByteString chunk, HashRange range, in ApplyContext context) =>
        throw new NotSupportedException($"part '{Name}' takes nothing from other clusters");

    /// <summary>Starts replacing the whole state with one that <see cref="Capture()"/> produced.</summary>
    IPartRestore BeginRestore();

    /// <summary>
    /// Splits the part's state. It is fast regardless of size: moved data may stay in memory until <see cref="Tidy"/>, but no later
    /// <see cref="Capture()"/> includes it. By default, the state belongs to callers rather than keys, so both halves get all of it.
    /// </summary>
    /// <returns>
    /// The other half's state, as <see cref="Capture()"/> would produce it. It is read later, on any thread, possibly more than once.
    /// </returns>
    IEnumerable<ByteString> Divide(Division division) => Capture();

    /// <summary>Works like <see cref="Divide"/>, and also describes how the other half can start from the part's <see cref="Rows"/>.</summary>
    internal DividedPart DivideRows(Division division) => new(Divide(division));

    /// <summary>Hides the restored rows of other hashes until <see cref="Tidy"/> has removed them, as <see cref="Divide"/> does.</summary>
    internal void HideLeftovers(HashRange range) => Hold(range);

    /// <summary>
    /// Returns the hashes that currently have data, each with its size. Any thread may read the result. Data that belongs to no hash is omitted.
    /// </summary>
    IEnumerable<(ulong Hash, long Bytes)> Weigh() => [];

    /// <summary>
    /// Gets the reason why the partition cannot merge with the partition below it now, or null. It depends only on the replicated state.
    /// </summary>
    string? WhyNotMerged => null;

    /// <summary>
    /// Merges the states of two adjacent partitions that were split from the same one. It reads only its arguments, so any thread may call it.
    /// </summary>
    /// <param name="lower">The output of <see cref="Capture()"/> for the partition with the lower hashes when it ended.</param>
    /// <param name="upper">The same for the partition with the upper hashes.</param>
    /// <param name="union">Identifies the partitions.</param>
    /// <returns>The merged state, as <see cref="Capture()"/> would produce it.</returns>
    IEnumerable<ByteString> Unite(IEnumerable<ByteString> lower, IEnumerable<ByteString> upper, Union union) =>
        throw new NotSupportedException($"part '{Name}' cannot be merged");

    /// <summary>Sets the partition's hash range. Called whenever it may have changed: after a split and after a snapshot is restored.</summary>
    void Hold(HashRange range)
    {
    }

    /// <summary>Removes a batch of the data that a split moved away. The timing does not affect the replicated state.</summary>
    /// <param name="atMost">The maximum number of items to examine.</param>
    /// <returns>Whether more data may remain.</returns>
    bool Tidy(int atMost) => false;

    /// <summary>Gets whether deleted data remains for <see cref="Sweep"/> to remove. Any thread may read it.</summary>
    bool HasGarbage => false;

    /// <summary>Removes a batch of the data that commands have deleted. The timing does not affect the replicated state.</summary>
    /// <param name="atMost">The maximum number of rows to remove.</param>
    /// <returns>Whether more data may remain.</returns>
    bool Sweep(int atMost) => false;

    /// <summary>Introduces all parts of the partition, before the first entry is applied.</summary>
    void Attach(IReadOnlyList<IPartitionPart> parts)
    {
    }

    /// <summary>Returns the files that a snapshot saves instead of chunks, or null.</summary>
    IRowFiles? BeginKeeping() => Rows?.BeginKeeping();

    /// <summary>Called when a snapshot has been saved or has failed.</summary>
    void EndKeeping() => Rows?.EndKeeping();
}

/// <summary>Restores a part's state from a snapshot. Nothing is visible before <see cref="Complete"/>.</summary>
interface IPartRestore
{
    /// <exception cref="System.IO.InvalidDataException">The chunk does not belong to this part.</exception>
    void Add(ByteString chunk);

    /// <summary>Gets the destination for rows, if the part has <see cref="IPartitionPart.Rows"/>.</summary>
    IRowLoad? Rows => null;

    void Complete();
}
