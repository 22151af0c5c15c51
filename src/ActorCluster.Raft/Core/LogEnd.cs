namespace ActorCluster.Raft;

/// <summary>
/// The term and index of a log's last entry. Values are ordered by term and then by index (Raft paper, section 5.4.1). Comparing the fields
/// independently would not give a total order, and a group might fail to elect any leader.
/// </summary>
readonly record struct LogEnd(ulong Term, ulong Index) : IComparable<LogEnd>
{
    public int CompareTo(LogEnd other) => Term != other.Term ? Term.CompareTo(other.Term) : Index.CompareTo(other.Index);

    /// <summary>Returns whether a log that ends here is at least as up to date as one that ends at <paramref name="other"/>.</summary>
    public bool IsAtLeast(LogEnd other) => CompareTo(other) >= 0;

    public override string ToString() => $"{Term}/{Index}";
}
