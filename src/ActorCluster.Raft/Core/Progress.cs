using ActorCluster.Protocol;
using ActorCluster.Raft.Support;

namespace ActorCluster.Raft.Core;

/// <summary>The leader's replication mode for a follower.</summary>
enum ProgressState
{
    /// <summary>The match index is unknown, so the leader sends one append at a time.</summary>
    Probe,

    /// <summary>The match index is known, so the leader pipelines appends.</summary>
    Replicate,

    /// <summary>A snapshot transfer is in progress, so the leader sends no appends.</summary>
    Snapshot,
}

/// <summary>The leader's view of one replica's replication progress. Invariant: match &lt; next.</summary>
sealed class Progress(NodeUid uid, Inflights inflights)
{
    /// <summary>The priority of a replica that cannot campaign. It is lower than every valid priority.</summary>
    public const int WouldNotCampaign = -1;

    const long Never = long.MinValue;

    /// <summary>The number of ticks for which the snapshot transfer has made no progress.</summary>
    int _snapshotIdleTicks;

    /// <summary>The match index at which a learner's catch-up round is complete, or 0 before the first round.</summary>
    ulong _catchUpTo;

    /// <summary>The tick at which a learner's catch-up round started.</summary>
    long _catchUpSinceTick;

    public NodeUid Uid { get; } = uid;

    /// <summary>Gets a value that indicates whether the replica is a voter. In a joint configuration, only the new voters count.</summary>
    public bool IsIncoming { get; private set; }

    /// <summary>Gets a value that indicates whether the replica is a voter in the old half of a joint configuration.</summary>
    public bool IsOutgoing { get; private set; }

    public bool IsVoter => IsIncoming || IsOutgoing;

    public Inflights Inflights { get; } = inflights;
    public ProgressState State { get; private set; }

    /// <summary>Gets the index up to which the replica's log is durable and matches the leader's.</summary>
    public ulong Match { get; private set; }

    /// <summary>Gets the match index that counts toward a commit, which is 0 while the replica is suspect.</summary>
    public ulong CountedMatch => Inquiry == 0 ? Match : 0;

    /// <summary>Gets the id of a suspect replica's request for the leader's last index, or 0 if the replica is not suspect.</summary>
    public ulong Inquiry { get; private set; }

    /// <summary>Gets the index of the next entry to send.</summary>
    public ulong Next { get; private set; }

    /// <summary>Gets the highest commit index sent to the replica.</summary>
    public ulong SentCommit { get; private set; }

    /// <summary>Gets the tick at which the replica last responded in this term. It is far in the past if the replica has not responded.</summary>
    public long HeardAtTick { get; private set; } = Never;

    /// <summary>Gets a value that indicates whether probing is paused until the replica responds.</summary>
    public bool Paused { get; private set; }

    /// <summary>
    /// Gets a value that indicates whether a probe from <see cref="Next"/> was sent. That probe may be lost or merely slow, so further probes carry
    /// no entries.
    /// </summary>
    public bool IsProbed { get; private set; }

    /// <summary>
    /// Gets a value that indicates whether to send an append even without new entries, to detect a message that may have been lost.
    /// </summary>
    public bool Nudge { get; private set; }

    /// <summary>Gets the tick of the last <see cref="CheckForLoss"/>.</summary>
    public long CheckedAtTick { get; private set; } = Never;

    /// <summary>Gets the index of the snapshot that is being sent.</summary>
    public ulong SnapshotIndex { get; private set; }

    /// <summary>Gets the latest read context that the replica has confirmed.</summary>
    public ulong ConfirmedReadContext { get; private set; }

    /// <summary>Gets the epoch in which the replica last gave support in this term, if it did.</summary>
    public SupportEpoch Support { get; private set; }

    /// <summary>Gets the latest sleep attempt that the replica has agreed to.</summary>
    public ulong AsleepInAttempt { get; private set; }

    /// <summary>
    /// Gets the leader priority that the replica last reported, or <see cref="WouldNotCampaign"/> if it could not campaign at that time.
    /// </summary>
    public int Priority { get; private set; }

    /// <summary>
    /// Gets the send time, on the leader's clock, of the latest heartbeat that the replica echoed for a lease. It is far in the past if the replica
    /// has echoed none.
    /// </summary>
    public long EchoedSentAt { get; private set; } = Never;

    /// <summary>
    /// Gets a value that indicates whether this learner has at some point been less than an election timeout behind the leader's log.
    /// </summary>
    public bool HasCaughtUp { get; private set; }

    /// <summary>Gets the replica's vote in the current election, or null if it has not responded.</summary>
    public bool? VoteGranted { get; private set; }

    public void ResetForLeader(ulong next, ulong match)
    {
        Match = match;
        Next = next;
        SentCommit = 0;
        ConfirmedReadContext = 0;
        Support = default;
        AsleepInAttempt = 0;
        EchoedSentAt = Never;
        HeardAtTick = Never;
        Nudge = false;
        _catchUpTo = 0;
        HasCaughtUp = false;
        Inquiry = 0;
        EnterState(ProgressState.Probe);
    }

    /// <summary>Sets the replica's voter status from a configuration.</summary>
    public void Become(bool incoming, bool outgoing)
    {
        IsIncoming = incoming;
        IsOutgoing = outgoing;
    }

    /// <summary>Records that the replica was active at the given tick.</summary>
    public void Hear(long tick) => HeardAtTick = tick;

    /// <summary>Records the priority that a heartbeat response reports.</summary>
    public void SetPriority(int priority) => Priority = priority;

    /// <summary>Resumes probing, and sets <see cref="Nudge"/> if an append may have been lost.</summary>
    /// <returns>Whether the replica may still lack entries up to the given last index.</returns>
    public bool CheckForLoss(ulong lastIndex, long tick)
    {
        CheckedAtTick = tick;
        Paused = false;
        if (Match >= lastIndex && State != ProgressState.Probe) return false;
        Nudge = true;
        return true;
    }

    /// <summary>Records that an append was sent to the replica.</summary>
    /// <param name="last">The index at which the append ends.</param>
    /// <param name="entries">The number of entries in the append.</param>
    /// <param name="bytes">The size of the entries.</param>
    /// <param name="committed">The commit index in the append, capped at what the replica can use.</param>
    /// <returns>Whether another append may be sent immediately.</returns>
    public bool NoteSent(ulong last, int entries, long bytes, ulong committed)
    {
        Nudge = false;
        SentCommit = Math.Max(SentCommit, committed);
        if (State == ProgressState.Probe)
        {
            Paused = IsProbed = true;
            return false;
        }

        if (entries == 0) return false;
        Next = last + 1;
        Inflights.Add(last, bytes);
        return true;
    }

    /// <summary>Sets the leader's own match index to its durable index.</summary>
    public void OwnLogIsDurable(ulong index) => Match = index;

    public void ConfirmReads(ulong context) => ConfirmedReadContext = Math.Max(ConfirmedReadContext, context);

    public void SetSupport(SupportEpoch epoch) => Support = epoch;

    public void FallAsleep(ulong attempt) => AsleepInAttempt = attempt;

    /// <summary>Records the replica's vote. Only the first response counts, so duplicates have no effect.</summary>
    public void Vote(bool granted) => VoteGranted ??= granted;

    public void ClearVote() => VoteGranted = null;

    /// <summary>
    /// Tracks a learner's catch-up rounds (Raft thesis, section 4.2.1). Each round replicates up to the last index at the start of that round. Once a
    /// round takes less than an election timeout, the remaining lag cannot delay commits for longer than a leader failure would.
    /// </summary>
    /// <returns>Whether the learner has just caught up for the first time.</returns>
    public bool CatchUp(ulong lastIndex, long tick, int electionTicks)
    {
        if (IsVoter || HasCaughtUp || Match < _catchUpTo) return false;
        if (_catchUpTo == 0 || tick - _catchUpSinceTick > electionTicks)
        {
            _catchUpTo = lastIndex;
            _catchUpSinceTick = tick;
            if (Match < _catchUpTo) return false;
        }

        return HasCaughtUp = true;
    }

    public void BecomeProbe()
    {
        // After a delivered snapshot, the follower's log reaches at least the snapshot's index.
        Next = State == ProgressState.Snapshot ? Math.Max(Match, SnapshotIndex) + 1 : Match + 1;
        EnterState(ProgressState.Probe);
    }

    public void BecomeReplicate()
    {
        EnterState(ProgressState.Replicate);
        Next = Match + 1;
    }

    public void BecomeSnapshot(ulong snapshotIndex)
    {
        EnterState(ProgressState.Snapshot);
        SnapshotIndex = snapshotIndex;
        Nudge = false;
    }

    /// <summary>
    /// Requires a snapshot at or after the given index, because the entries that follow the in-flight snapshot have been compacted.
    /// </summary>
    public void NeedSnapshot(ulong index) => SnapshotIndex = index;

    /// <summary>Records that the replica echoed a heartbeat sent at the given time. Responses may arrive out of order.</summary>
    public void Echo(long sentAt) => EchoedSentAt = Math.Max(EchoedSentAt, sentAt);

    /// <summary>
    /// Records whether the replica is suspect. A suspect replica's earlier acknowledgments no longer count, so its match index becomes unknown.
    /// </summary>
    /// <returns>Whether this is a new inquiry that needs a response.</returns>
    public bool NoteInquiry(ulong inquiry)
    {
        if (inquiry == Inquiry) return false;
        Inquiry = inquiry;
        if (inquiry == 0) return false;
        Match = 0;
        SentCommit = 0;
        Nudge = true;
        if (State == ProgressState.Replicate) EnterState(ProgressState.Probe);
        return true;
    }

    /// <summary>Resets the stall timer, because the snapshot transfer has made progress or is delayed by something other than the replica.</summary>
    public void SnapshotIsWell() => _snapshotIdleTicks = 0;

    /// <summary>Advances the snapshot stall timer by one tick.</summary>
    /// <returns>Whether a snapshot transfer is in progress and has been stalled for too long.</returns>
    public bool SnapshotIsStuck(int timeoutTicks) => State == ProgressState.Snapshot && ++_snapshotIdleTicks >= timeoutTicks;

    /// <summary>
    /// Ends a snapshot transfer that succeeded or was aborted. Appends resume when the replica next responds, either by acknowledging the durable
    /// snapshot or by responding to a heartbeat.
    /// </summary>
    public void EndSnapshot(bool delivered)
    {
        if (!delivered) SnapshotIndex = 0;
        BecomeProbe();
        Paused = true;
    }

    /// <summary>Records that the replica accepted an append up to <paramref name="match"/>. Returns whether the match index advanced.</summary>
    public bool TryAdvance(ulong match)
    {
        Next = Math.Max(Next, match + 1);
        if (match <= Match) return false;
        Match = match;
        Paused = false;
        return true;
    }

    /// <summary>
    /// Records that the replica rejected an append after <paramref name="rejected"/>, and backs up to <paramref name="next"/>. Returns false if the
    /// response is stale.
    /// </summary>
    public bool TryBackUp(ulong rejected, ulong next)
    {
        switch (State)
        {
            case ProgressState.Replicate:
                if (rejected <= Match) return false;
                BecomeProbe();
                return true;
            case ProgressState.Probe:
                if (Next - 1 != rejected) return false;
                Next = Math.Max(Math.Min(rejected, next), Match + 1);
                Paused = IsProbed = false;
                return true;
            default:
                return false;
        }
    }

    void EnterState(ProgressState state)
    {
        State = state;
        Paused = IsProbed = false;
        SnapshotIndex = 0;
        _snapshotIdleTicks = 0;
        Inflights.Clear();
    }
}
