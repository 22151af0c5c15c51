namespace ActorCluster.Raft;

/// <summary>The result of a vote tally.</summary>
enum VoteResult
{
    Pending,
    Won,
    Lost,
}

/// <summary>
/// Provides majority calculations. Invariant: any two majorities of the same voters share a voter (Raft paper, section 5.2). Other implementations
/// have shipped off-by-one counts and calculations over an unsorted vector (tests/FAULTS.md, rows B1 and B2).
/// </summary>
static class QuorumMath
{
    /// <summary>Returns the size of a majority of <paramref name="voters"/>.</summary>
    public static int Majority(int voters) => voters / 2 + 1;

    /// <summary>
    /// Returns the highest index that a majority has reached, given each voter's match index. Sorts <paramref name="matches"/> in place, so the input
    /// order does not matter.
    /// </summary>
    public static ulong CommittedIndex(Span<ulong> matches)
    {
        Invariant.Check(matches.Length > 0, "a group has at least one voter");
        matches.Sort();
        return matches[matches.Length - Majority(matches.Length)];
    }

    /// <summary>Returns Won once a majority has granted its vote, and Lost once a majority is no longer possible.</summary>
    public static VoteResult Tally(int voters, int granted, int rejected)
    {
        var majority = Majority(voters);
        if (granted >= majority) return VoteResult.Won;
        return voters - rejected < majority ? VoteResult.Lost : VoteResult.Pending;
    }
}
