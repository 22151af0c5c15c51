namespace ActorCluster.Keyspace.Rows;

/// <summary>The estimated sizes of a store that has files, in uncompressed bytes. They differ between replicas.</summary>
/// <param name="Live">The size of the rows that exist.</param>
/// <param name="Dead">The size of the deleted and overwritten rows that the files still hold.</param>
readonly record struct RowSizes(long Live, long Dead)
{
    /// <summary>Gets whether at least a quarter is dead, so that a rewrite costs at most three bytes for each byte that it frees.</summary>
    public bool IsWasteful => Dead > 0 && 3 * Dead >= Live;
}

/// <summary>What a snapshot does for a store in addition to saving it.</summary>
[Flags]
enum RowUpkeep
{
    None = 0,

    /// <summary>Moves the rows to files even if they are few, because the node needs the memory.</summary>
    Flush = 1,

    /// <summary>Replaces the files with new ones that hold only live rows, if they are <see cref="RowSizes.IsWasteful"/>.</summary>
    Rewrite = 2,

    /// <summary>Replaces the files in any case, because they hold erased rows. The snapshot fails if that is not possible.</summary>
    Purge = 4,
}
