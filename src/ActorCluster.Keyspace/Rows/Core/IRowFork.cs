namespace ActorCluster.Keyspace.Rows;

/// <summary>The rows of a store at one moment, from which another store can start by sharing their files. Any thread may use it.</summary>
interface IRowFork
{
    /// <summary>Creates a directory as <see cref="IRowFiles.Save"/> does. The cost depends on the rows in memory and on the patch.</summary>
    /// <returns>False if the store has written later rows to the files. Nothing was created.</returns>
    /// <exception cref="Raft.Storage.DiskFullException">The disk is full. The call can be retried.</exception>
    bool TrySave(string directory, RowPatch patch);
}

/// <summary>The differences between the rows of a fork and those of its origin.</summary>
/// <param name="Dropped">The key ranges to remove. Each end is exclusive.</param>
/// <param name="Written">The rows to write afterward, in key order. They may be enumerated repeatedly, on any thread.</param>
sealed record RowPatch(IReadOnlyList<(byte[] From, byte[] To)> Dropped, IEnumerable<Row> Written)
{
    public static RowPatch None { get; } = new([], []);
}
