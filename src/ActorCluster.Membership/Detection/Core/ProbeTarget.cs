using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>The state that the <see cref="FailureDetector"/> keeps for one member.</summary>
sealed class ProbeTarget(Member member)
{
    /// <summary>Gets or sets the member as last read from the table.</summary>
    public Member Member { get; set; } = member;

    /// <summary>Gets or sets the snapshot from which the member was last read.</summary>
    public MembershipSnapshot? Seen { get; set; }

    public NodeUid Uid => Member.Uid;

    /// <summary>Gets a value that indicates whether the table shows the member as Unreachable.</summary>
    public bool Observed => Member.State == MemberState.Unreachable;

    /// <summary>
    /// Gets or sets whether this node has declared the member unreachable since its first miss. The table may not show this, because a Joining member
    /// stays Joining.
    /// </summary>
    public bool GivenUp { get; set; }

    /// <summary>Gets or sets whether the member was probed in this period.</summary>
    public bool Probed { get; set; }
    public bool Answered { get; set; }
    public ulong Sequence { get; set; }
    public ulong PreviousSequence { get; set; }
    public long LastAnswer { get; set; } = long.MinValue;

    /// <summary>
    /// Gets or sets the member's latest ack if it reported stalled actors, which does not count as a sign of health. Null if the member is healthy
    /// or has never responded.
    /// </summary>
    public ProbeAck? Stalled { get; set; }
    public MemberSuspicion Suspicion { get; } = new();
    public PhiEstimate Phi { get; } = new();

    /// <summary>Gets the relays that were requested to probe the member in this period.</summary>
    public List<ProbeTarget> Relays { get; } = [];

    /// <summary>Gets the relays that have not responded yet.</summary>
    public List<ulong> SilentRelays { get; } = [];
}
