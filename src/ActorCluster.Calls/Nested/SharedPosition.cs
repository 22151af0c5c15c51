namespace ActorCluster.Calls;

/// <summary>
/// Gives one position, and so one slot, to all parts of a batch that spans partitions. A split or a merge divides the batch differently, but keeps
/// the records, so a part of a later run always meets that of the first. The lock of <see cref="NestedCalls"/> guards this class.
/// </summary>
sealed class SharedPosition
{
    public EqualRequests Position { get; set; }

    /// <summary>Gets or sets the number of parts that were not rejected. The batch has its position only while there are any.</summary>
    public int Parts { get; set; }
}
