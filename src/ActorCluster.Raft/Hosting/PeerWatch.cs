using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Core;

namespace ActorCluster.Raft;

/// <summary>
/// Wakes sleeping groups whose peers are lost, and sends keep-alives to the peers. Nodes that share a group receive batches from each other several
/// times per election timeout, so individual groups do not need to send anything to detect failures. The batches also carry the
/// nodes' strides, from which this class sets those of the groups (see <see cref="TickPace"/>).
/// </summary>
sealed class PeerWatch(RaftHost host, TimeProvider time)
{
    readonly Lock _gate = new();
    readonly PeerLiveness _liveness = new(host.Options.ElectionTicks);
    readonly TickPace _pace = new(host.Options.ElectionTicks);
    readonly QueueDelay _delay = new(time);

    /// <summary>The keep-alive interval. A sleeping group depends on keep-alives as an awake one does on heartbeats.</summary>
    readonly int _ticksBetweenBeats = host.Options.HeartbeatTicks;

    // Used only by the tick callback, except that other threads set _membersChanged.
    readonly HashSet<NodeUid> _sharing = [];
    ReplicaGroup[]? _sharingIn;
    readonly List<NodeUid> _lost = [];
    long _lastTickAt = time.GetTimestamp();
    int _ticksSinceBeat;

    bool _membersChanged;

    /// <summary>Gets the stride that this node needs, or 0 if it cannot slow its groups because it sends no keep-alives.</summary>
    public uint AnnouncedStride => host.Options.SleepAfterTicks > 0 ? (uint)_pace.Own : 0;

    /// <summary>
    /// Records the arrival of a batch. Can be called from any thread. Returns false if the batch is from an earlier incarnation of the peer and must
    /// be dropped.
    /// </summary>
    public bool Hear(NodeUid peer, ulong incarnation, uint stride)
    {
        PeerNews news;
        lock (_gate)
        {
            news = _liveness.Heard(peer, incarnation);
            if (news != PeerNews.Stale) _pace.Hear(peer, stride);
        }

        if (news == PeerNews.Restarted) host.NoteRestarted(peer);
        return news != PeerNews.Stale;
    }

    /// <summary>
    /// Returns how long a node has been silent, accurate to one tick, or null if nothing was ever received from it or it shares no group with this
    /// node.
    /// </summary>
    public TimeSpan? SilentFor(NodeUid peer)
    {
        lock (_gate) return _liveness.SilentTicks(peer) * host.Options.Tick;
    }

    /// <summary>Records that the members of a local group have changed, or that the group has removed this node.</summary>
    public void MembersChanged() => Volatile.Write(ref _membersChanged, true);

    /// <inheritdoc cref="TickPace.Expect"/>
    public void Expect(int elections)
    {
        lock (_gate) _pace.Expect(elections);
    }

    /// <summary>Processes a tick of the node's clock. Called before the groups receive the tick.</summary>
    public void Tick(ReplicaGroup[] groups)
    {
        var now = time.GetTimestamp();
        var ticksPassed = time.GetElapsedTime(_lastTickAt, now) / host.Options.Tick;
        _lastTickAt = now;
        NoteStandstill(groups, ticksPassed);
        var delayTicks = TickPace.LimitFor(groups.Length) > 1 ? Math.Max(ticksPassed - 1, _delay.Measure(now) / host.Options.Tick) : 0;
        lock (_gate)
        {
            _pace.Tick(groups.Length, delayTicks);
            foreach (var group in groups) group.Pace(_pace);
            _liveness.Tick(peer => _pace.StrideWith([peer]));
            _lost.AddRange(_liveness.Lost);
        }

        if (_lost.Count > 0) WakeForLost(groups);
        WakeForBlocked(groups);
        if (++_ticksSinceBeat < _ticksBetweenBeats) return;
        _ticksSinceBeat = 0;
        SendBeats(groups);
    }

    /// <summary>
    /// Wakes all groups if this node was paused for an election timeout. Its peers have timed out by then, so groups that are asleep here may have
    /// continued without it.
    /// </summary>
    void NoteStandstill(ReplicaGroup[] groups, double ticksPassed)
    {
        if (ticksPassed < host.Options.ElectionTicks) return;
        ReplicaGroup[] timedOut;
        lock (_gate) timedOut = Array.FindAll(groups, group => ticksPassed >= host.Options.ElectionTicks * _pace.StrideWith(group.Peers));
        foreach (var group in timedOut) group.WakeUp();
    }

    /// <summary>
    /// Wakes the groups of lost peers. Runs on every tick while a peer is lost, because a group may have gone to sleep after the loss.
    /// </summary>
    void WakeForLost(ReplicaGroup[] groups)
    {
        foreach (var group in groups)
        {
            foreach (var peer in _lost) group.WakeForLost(peer);
        }

        _lost.Clear();
    }

    /// <summary>
    /// Wakes the followers of sleeping leaders that are blocked, for example by a disk that hangs. The node's keep-alives would hide that.
    /// </summary>
    void WakeForBlocked(ReplicaGroup[] groups)
    {
        foreach (var group in groups)
        {
            if (!group.IsBlockedInSleep()) continue;

            // A leader that was only busy sends heartbeats when it wakes, and so keeps its leadership.
            group.WakeUp();

            // A message without a body has no other effect than to wake its receiver.
            foreach (var peer in group.Peers)
                host.Links.Send(new RaftMessage { Group = group.Id.Value, From = host.Self.Value, To = peer.Value, Term = group.Status.Term });
        }
    }

    void SendBeats(ReplicaGroup[] groups)
    {
        // The next call picks up any change that happens after this point.
        if (Interlocked.Exchange(ref _membersChanged, false) || !ReferenceEquals(_sharingIn, groups)) FindSharing(groups);
        lock (_gate)
        {
            _liveness.Keep(_sharing);
            _pace.Keep(_sharing);
        }

        foreach (var peer in _sharing) host.Links.Beat(peer);
    }

    void FindSharing(ReplicaGroup[] groups)
    {
        _sharingIn = groups;
        _sharing.Clear();
        foreach (var group in groups)
        {
            if (!group.Status.IsLeftOut) _sharing.UnionWith(group.Peers);
        }
    }
}
