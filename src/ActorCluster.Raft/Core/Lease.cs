using ActorCluster.Protocol.Raft;

namespace ActorCluster.Raft.Core;

/// <summary>
/// Implements opt-in lease reads (Raft thesis, section 6.4.1). A leader that knows that no other replica can be leader yet serves reads at its commit
/// index without contacting a quorum. This class holds the node's clock, the expiry of this replica's promise, and whether the leader has released
/// its lease.
/// </summary>
/// <remarks>
/// Leases cannot be measured in ticks, because ticks are coalesced after a pause. Each replica uses its own clock, which the host provides.
/// <para>
/// The promise. Heartbeats carry the leader's clock (sent_at) and a duration B (lease_micros). A replica that echoes sent_at does not grant a vote or
/// pre-vote, and does not campaign, until its own clock has advanced by B since it received that heartbeat. Nothing ends the promise early: not a
/// lost connection, a higher term, or removal from the group. A replica does not echo sent_at if it has leases disabled or if B exceeds its own
/// setting. A restarted replica may have forgotten its promises, so it waits for its own B after startup. A replica with an empty disk waits too,
/// because it may have been a member before.
/// </para>
/// <para>
/// Safety argument. Suppose that a quorum Q (of both halves, in a joint configuration) has echoed heartbeats that the leader of term T sent at or
/// after time s, where the leader counts itself as of now. The first leader of a later term needs votes from a quorum that shares a replica f with Q,
/// because quorums of adjacent configurations intersect (Raft paper, section 6). Replica f was in term T when it received the heartbeat, so it votes
/// after that. It does not vote until B has elapsed on its clock, and it received the heartbeat after the leader sent it. If f is the leader itself,
/// it has stepped down by the time it votes. By the clock drift bound (MaxClockDrift = d), the leader's clock has then advanced by at least B / (1 +
/// d) since s. No other replica therefore leads or commits until the leader's clock reaches s + B / (1 + d). Once an entry of the leader's own term
/// is committed, its commit index covers every acknowledged write. Clocks are read in whole microseconds, which costs one microsecond on each side.
/// Late or duplicate heartbeats only extend promises.
/// </para>
/// <para>
/// Fast elections. The promise does not apply to an election that the leader itself requested (leader_transfer). A leader therefore has no lease for
/// the rest of a term in which it has sent TimeoutNow. In a group with leases, the broken-connection hint does not speed up elections.
/// </para>
/// <para>
/// Timing of the check. A queued read arrived before the check, and the host reads its clock after it receives the input for the core. A pause after
/// the check is harmless, because the read is then linearized before the pause.
/// </para>
/// <para>
/// Suspends. The monotonic clock stops while a machine is suspended, so a leader also counts the time by which the wall clock has jumped ahead of
/// it. A follower does not, because a corrected wall clock must not end its promise early.
/// </para>
/// </remarks>
sealed class Lease(RaftConfig config, RaftLog log, RoleState roleState, Membership membership)
{
    /// <summary>The two clocks are read one after the other, so a smaller difference between them is noise.</summary>
    const long MinJumpMicros = 1_000;

    bool _clockRuns;
    long _now;

    /// <summary>How far the wall clock was ahead of the monotonic one at the last reading, or null before the first.</summary>
    long? _wallOffset;

    /// <summary>The sum of the wall clock's forward jumps.</summary>
    long _jumped;

    /// <summary>The local clock time until which this replica does not vote or campaign.</summary>
    long _boundUntil = long.MinValue;

    /// <summary>Whether the leader has sent TimeoutNow in this term.</summary>
    bool _isGivenUp;

    /// <summary>Gets or sets this node's monotonic clock in microseconds, as last provided by the host.</summary>
    public long Now
    {
        get => _now;
        set
        {
            if (!_clockRuns) _boundUntil = value + PromiseMicros;
            _now = _clockRuns ? Math.Max(_now, value) : value;
            _clockRuns = true;
        }
    }

    /// <summary>Gets the clock by which a leader's lease expires.</summary>
    public long LeaderNow => _now + _jumped;

    /// <summary>
    /// Gets a value that indicates whether this leader holds the lease, which means that no other replica can be leader now, given the clock drift
    /// bound.
    /// </summary>
    public bool IsHeld =>
        config.LeaseReads
        && roleState.IsLeader
        && !_isGivenUp
        && log.IsCommittedIn(roleState.Term)
        && membership.Members.IsLeaseGiven(LeaderNow - LeaseMicros);

    /// <summary>Gets a value that indicates whether this replica may still be bound by a promise not to vote or campaign.</summary>
    public bool IsBinding => config.LeaseReads && (!_clockRuns || _now < _boundUntil);

    /// <summary>
    /// Gets the duration B from the class remarks: the promise that a leader requests from its followers, and the time that a replica waits after
    /// startup.
    /// </summary>
    long PromiseMicros => config.ElectionTicks * config.TickMicros;

    /// <summary>Gets how long a leader can rely on a promise after sending the heartbeat. Two microseconds are subtracted for rounding.</summary>
    long LeaseMicros => (long)((PromiseMicros - 2) / (1 + config.MaxClockDrift));

    /// <summary>Takes the wall clock in microseconds, which the host has read together with <see cref="Now"/>.</summary>
    public void SetWallClock(long micros)
    {
        var offset = micros - _now;
        if (offset - _wallOffset is >= MinJumpMicros and var jump) _jumped += jump;
        _wallOffset = offset;
    }

    /// <summary>Allows a lease again in a new term, in which no TimeoutNow has been sent.</summary>
    public void BeginTerm() => _isGivenUp = false;

    /// <summary>Releases the lease for the rest of the term, because another replica can now become leader at any moment.</summary>
    public void GiveUp() => _isGivenUp = true;

    /// <summary>Adds a request for a lease promise to the leader's heartbeat.</summary>
    public void AskFor(Heartbeat heartbeat)
    {
        if (!config.LeaseReads || !_clockRuns || _isGivenUp) return;
        heartbeat.SentAt = LeaderNow;
        heartbeat.LeaseMicros = (uint)PromiseMicros;
    }

    /// <summary>Makes the promise that a heartbeat from the current leader requests, if this replica can keep it.</summary>
    public bool TryGive(Heartbeat heartbeat)
    {
        if (!config.LeaseReads || !_clockRuns || heartbeat.SentAt == 0 || heartbeat.LeaseMicros > PromiseMicros) return false;
        _boundUntil = Math.Max(_boundUntil, _now + heartbeat.LeaseMicros);
        return true;
    }
}
