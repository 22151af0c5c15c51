namespace ActorCluster.Raft.Storage;

/// <summary>
/// Describes why a replica may have lost state that it acknowledged. Such a replica does not vote, campaign or count toward a commit until a leader
/// has restored everything that it may have held (see <see cref="RaftNode.IsSuspect"/>).
/// </summary>
/// <param name="Reason">The problem and its location, including the group and index if they are known.</param>
/// <param name="TermIsLost">
/// Whether the term and vote are also unknown, because the vote copy is lost too. No leader can restore them, so this replica never votes again and
/// must be replaced.
/// </param>
/// <param name="IsForgotten">
/// Whether the replica was removed from its group instead of being damaged. The node keeps only its term and vote. Its earlier acknowledgments still
/// matter if the group adds it again.
/// </param>
sealed record Suspicion(string Reason, bool TermIsLost = false, bool IsForgotten = false)
{
    /// <summary>The maximum length of a stored reason, in characters.</summary>
    public const int MaxReasonChars = 500;

    public override string ToString() => TermIsLost ? Reason + "; term and vote are lost too: replace this replica" : Reason;
}
