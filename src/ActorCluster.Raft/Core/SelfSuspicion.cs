using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Storage;

namespace ActorCluster.Raft.Core;

/// <summary>
/// Tracks whether this replica is suspect, which means that it may lack entries that it acknowledged: part of its log was damaged, or a leader has
/// reported such an entry. A suspect replica acts only as a follower. It does not vote or campaign, and the leader does not count it toward a quorum,
/// until it has every entry that it may have had.
/// </summary>
/// <remarks>
/// At startup, the replica generates a random inquiry id, so that no older message can be mistaken for the response. The leader of its term responds
/// with the last index that it had after receiving the inquiry. The replica is complete once its durable log matches the leader's up to that index.
/// This is sufficient because the replica made all of its acknowledgments in terms no later than its current term, which it still knows. If the
/// responding leader received an acknowledgment, the entry was already in that leader's log. If the leader has a later term, its log contains every
/// entry that the acknowledgment helped to commit, because in the meantime this replica either voted for a log with that entry or did not vote (Raft
/// paper, section 5.4.3).
/// </remarks>
sealed class SelfSuspicion
{
    /// <summary>
    /// The last index that the current leader reported. The replica is complete once its durable log matches the leader's up to this index.
    /// </summary>
    ulong? _completeAt;

    readonly IRandomSource _random;

    public SelfSuspicion(Suspicion? reason, IRandomSource random)
    {
        (Reason, _random) = (reason, random);
        if (reason is not null) BeginInquiry();
    }

    /// <summary>Gets the reason why this replica may have lost state that it acknowledged, or null if it is not suspect.</summary>
    public Suspicion? Reason { get; private set; }

    /// <summary>Gets the inquiry id that the leader must respond to, or 0 if this replica's log does not record a suspicion.</summary>
    public ulong Inquiry { get; private set; }

    /// <summary>Gets the suspicion that has arisen while the replica was running and is not recorded in its log yet, or null.</summary>
    public Suspicion? Unwritten { get; private set; }

    /// <summary>Gets a value that indicates whether the replica is trusted again but has not recorded that in its log yet.</summary>
    public bool TrustIsUnwritten { get; private set; }

    public bool IsSuspect => Reason is not null;

    /// <summary>
    /// Gets a value that indicates whether this replica still knows its term and vote. If it does not, it may mistake an old leader for the current
    /// one. A leader must then not treat its responses as evidence that no other leader exists, for either reads or leases.
    /// </summary>
    public bool RemembersItsTerm => Reason is not { TermIsLost: true };

    /// <summary>Makes a trusted replica suspect.</summary>
    public void Raise(Suspicion reason) => (Reason, Unwritten, TrustIsUnwritten) = (reason, reason, false);

    /// <summary>
    /// Starts to request the leader's last index. The suspicion must be durable, because the inquiry makes the leader forget what this replica has
    /// acknowledged, and nothing would then reveal the loss after a restart.
    /// </summary>
    public void BeginInquiry() => Inquiry = _random.NextUInt64() | 1;

    /// <summary>Records the last index that the leader had at or after the time it received the inquiry.</summary>
    public void TakeAnswer(AppendRequest request)
    {
        // The argument in the class remarks does not hold without the term and vote, and no message from a leader can replace them.
        if (Inquiry == 0 || request.Inquiry != Inquiry || !RemembersItsTerm) return;
        _completeAt ??= request.LastIndex;
    }

    /// <summary>Discards the leader's response when its term ends.</summary>
    public void ForgetAnswer() => _completeAt = null;

    /// <summary>
    /// Clears the suspicion if the index up to which the log is durable and matches the leader's has reached the reported last index.
    /// </summary>
    public void TrustIfComplete(ulong durableMatch)
    {
        if (_completeAt is not { } end || durableMatch < end) return;
        Reason = null;
        Inquiry = 0;
        _completeAt = null;
        TrustIsUnwritten = true;
    }

    public void IsWritten() => (TrustIsUnwritten, Unwritten) = (false, null);
}
