namespace ActorCluster.Membership;

/// <summary>
/// Accumulates the evidence against one member since its last ack. The suspicion timeout starts high and decreases with the logarithm of the number
/// of independent confirmations (Lifeguard, Dadgar et al. 2018, section IV.B). A failure that other members also see is accepted quickly, whereas one
/// that only this node sees may be this node's fault. The timer does not advance during periods in which this node was starved.
/// </summary>
sealed class MemberSuspicion
{
    /// <summary>The maximum number of confirmations kept. A suspicion needs fewer than this.</summary>
    public const int MaxConfirmations = 8;

    SortedSet<ulong>? _confirmedBy;

    /// <summary>Gets the number of consecutive periods without an ack.</summary>
    public int Misses { get; private set; }

    /// <summary>Gets the total duration of the missed periods.</summary>
    public long MissedMs { get; private set; }

    /// <summary>Gets how long the member has been suspected.</summary>
    public long SuspectedMs { get; private set; }

    /// <summary>Gets the other members that also got no ack from the member since its last ack to this node.</summary>
    public IReadOnlyCollection<ulong> ConfirmedBy => _confirmedBy ?? [];

    /// <summary>Records a period without an ack.</summary>
    /// <param name="periodMs">The length of the period.</param>
    /// <param name="suspectedAt">The number of misses at which the member becomes suspected.</param>
    public void Miss(long periodMs, int suspectedAt)
    {
        if (Misses >= suspectedAt) SuspectedMs += periodMs;
        Misses++;
        MissedMs += periodMs;
    }

    /// <summary>Records that another member also got no ack from the member. Each member counts only once.</summary>
    public void Confirm(ulong by)
    {
        _confirmedBy ??= [];
        if (_confirmedBy.Count < MaxConfirmations) _confirmedBy.Add(by);
    }

    /// <summary>Resets the suspicion after the member has acknowledged a probe or refuted the suspicion.</summary>
    public void Clear()
    {
        Misses = 0;
        MissedMs = 0;
        SuspectedMs = 0;
        _confirmedBy = null;
    }

    /// <summary>Returns whether the suspicion has timed out.</summary>
    /// <param name="minMs">The timeout with all expected confirmations.</param>
    /// <param name="maxMs">The timeout with no confirmations.</param>
    /// <param name="expected">The number of confirmations that reduce the timeout to <paramref name="minMs"/>, or 0 if no member can confirm.</param>
    /// <param name="multiplier">The <see cref="LocalHealth"/> multiplier.</param>
    public bool IsOver(long minMs, long maxMs, int expected, int multiplier) =>
        SuspectedMs >= TimeoutMs(minMs, maxMs, expected, _confirmedBy?.Count ?? 0, multiplier);

    /// <summary>
    /// Computes the timeout as max - (max - min) · log(C + 1) / log(K + 1), but no less than min, times the local health multiplier.
    /// </summary>
    public static long TimeoutMs(long minMs, long maxMs, int expected, int confirmations, int multiplier)
    {
        if (confirmations >= expected) return minMs * multiplier;
        var share = Math.Log(confirmations + 1) / Math.Log(expected + 1);
        return (long)Math.Ceiling(maxMs - ((maxMs - minMs) * share)) * multiplier;
    }
}
