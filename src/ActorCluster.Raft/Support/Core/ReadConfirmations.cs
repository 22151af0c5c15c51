using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;

namespace ActorCluster.Raft.Support;

/// <summary>
/// Confirms the reads of all groups that a node leads, with one ping per peer. A read is confirmed when enough supporters have responded to pings
/// that were first sent after it arrived, and none of those responses voids the support. The caller then checks <see cref="RaftNode.LeadsWith"/>.
/// </summary>
/// <remarks>
/// A replica withdraws its support before it leaves a term. Each of those supporters was therefore still in the leader's term when the read arrived,
/// and a later leader needs the vote of one of them or of the leader. This is the argument for ReadIndex (Raft thesis, section 6.4), so it assumes
/// nothing about clocks: the time only ranks the peers. A supporter's stamp that was read after the caller made the read shows the same for that
/// moment, which is enough for linearizability. tests/Models checks both exhaustively.
/// </remarks>
/// <param name="lastPing">A number that is not reused after a restart, so that a late response to an earlier incarnation confirms nothing.</param>
/// <param name="timeoutTicks">The number of ticks after which a ping times out.</param>
sealed class ReadConfirmations<TRead>(ulong lastPing, int timeoutTicks)
{
    /// <summary>A peer is forgotten after this many timeouts without a ping. Its next response then lists its withdrawals from the start.</summary>
    const int IdleTimeouts = 100;

    readonly Dictionary<NodeUid, PingedPeer<TRead>> _peers = [];
    List<WaitingRead<TRead>>? _ended;
    ulong _lastPing = lastPing;

    /// <summary>Gets whether <see cref="TakePings"/> may have something to send.</summary>
    public bool HasPings { get; private set; }

    /// <summary>Gets whether no peer has been pinged recently, so that ticks have no effect.</summary>
    public bool IsIdle => _peers.Count == 0;

    /// <summary>Gets a number that changes when a response shows a new epoch, so that <see cref="Name"/> may return newer stamps.</summary>
    public int Version { get; private set; }

    /// <summary>Starts to confirm a read. The stamp of the caller's node, if any, replaces that node's response.</summary>
    public void Add(TRead read, LeaderSupport support, SupportStamp? stamp = null)
    {
        var waiting = new WaitingRead<TRead>(read, support);
        if (support.IndexOf(stamp) is >= 0 and var supporter) CountStamp(waiting, supporter, SupportEpoch.Of(stamp!));
        Advance(waiting);
    }

    /// <summary>Returns the stamps of a support, which are the earlier ones unless a newer stamp may be known.</summary>
    public NamedSupport Name(LeaderSupport support, NamedSupport? earlier)
    {
        if (earlier?.IsCurrent(support, Version) == true) return earlier;

        var condition = new ReadCondition { Group = support.Group.Value, Term = support.Term, Needed = (uint)support.Needed };
        foreach (var (voter, given) in support.Supporters)
            if (LatestEpochOf(voter, support.Group, given) is { } epoch) condition.Stamps.Add(epoch.ToStamp(voter));
        return new NamedSupport(support, condition, Version);
    }

    /// <summary>Returns the reads that have ended since the last call, or null.</summary>
    public List<WaitingRead<TRead>>? TakeEnded()
    {
        var ended = _ended;
        _ended = null;
        return ended;
    }

    /// <summary>Adds the pings that must be sent now to a list. The later this is called, the more reads share them.</summary>
    public void TakePings(long now, List<(NodeUid To, SupportPing Ping)> pings)
    {
        HasPings = false;
        foreach (var peer in _peers.Values)
        {
            if (!peer.NeedsPing) continue;

            if (peer.InFlight == 0) peer.BeginPing(++_lastPing, now);
            peer.MustResend = false;
            pings.Add((peer.Uid, peer.Support.NewPing(peer.InFlight)));
        }
    }

    public void Receive(NodeUid from, ulong incarnation, SupportResponse response, long now)
    {
        // A response to an earlier ping may be older than the reads that wait now.
        if (_peers.GetValueOrDefault(from) is not { InFlight: > 0 } peer || response.Number != peer.InFlight) return;

        if (peer.Support.Known != new SupportEpoch(incarnation, response.Counter)) Version++;
        peer.Support.Receive(incarnation, response);
        peer.IsSilent = false;
        peer.EndPing(now);
        _ended ??= new(peer.Covered.Count);
        foreach (var (read, given) in peer.Covered) Count(read, peer.Support.Stands(read.Support.Group, given));
        peer.Covered.Clear();
        HasPings |= peer.NeedsPing;
    }

    /// <summary>Has the reads that are still waiting ask all their supporters, and resends or ends the pings that have no response.</summary>
    public void Tick(long now)
    {
        // Asking can add peers.
        foreach (var peer in _peers.Values.ToArray())
        {
            peer.Tick(now);
            if (peer.InFlight != 0) TickInFlight(peer, now);
            else if (peer.Later.Count == 0 && peer.Ticks > IdleTimeouts * timeoutTicks) _peers.Remove(peer.Uid);
        }
    }

    /// <summary>Ends all reads as unconfirmed.</summary>
    public void Clear()
    {
        foreach (var peer in _peers.Values)
        {
            foreach (var (read, _) in peer.Covered.Concat(peer.Later)) End(read);
        }

        _peers.Clear();
    }

    /// <summary>Returns the latest epoch in which a support is known to stand, or null if it has been withdrawn.</summary>
    SupportEpoch? LatestEpochOf(NodeUid voter, GroupId group, SupportEpoch given)
    {
        if (_peers.GetValueOrDefault(voter)?.Support is not { } peer) return given;
        return peer.Stands(group, given) ? SupportEpoch.Max(given, peer.Known) : null;
    }

    void CountStamp(WaitingRead<TRead> read, int supporter, SupportEpoch stamp)
    {
        var (voter, given) = read.Support.Supporters[supporter];
        if (LatestEpochOf(voter, read.Support.Group, given) == stamp)
        {
            read.MarkAsked(supporter);
            read.Missing--;
        }
        else if (PeerOf(voter) is var peer && !peer.Support.Known.IsAtLeast(stamp))
        {
            // The read may ask a faster peer, so nothing else would fetch the withdrawals that make this node's next stamps usable.
            peer.NeedsCheck = true;
            HasPings |= peer.NeedsPing;
        }
    }

    void TickInFlight(PingedPeer<TRead> peer, long now)
    {
        foreach (var (read, _) in peer.Covered) AskAll(read);
        foreach (var (read, _) in peer.Later) AskAll(read);
        if (peer.Ticks < timeoutTicks)
        {
            // The first tick can follow the ping immediately.
            peer.MustResend = peer.Ticks % 2 == 0;
            HasPings |= peer.MustResend;
            return;
        }

        peer.EndPing(now);
        peer.IsSilent = true;
        foreach (var (read, _) in peer.Covered.Concat(peer.Later)) Count(read, confirms: false);
        peer.Covered.Clear();
        peer.Later.Clear();
    }

    void Count(WaitingRead<TRead> read, bool confirms)
    {
        if (read.HasEnded) return;

        read.Awaited--;
        if (confirms) read.Missing--;
        Advance(read);
    }

    /// <summary>Asks as many supporters as a read lacks, and ends it if it is confirmed or can no longer be.</summary>
    void Advance(WaitingRead<TRead> read)
    {
        while (read.Awaited < read.Missing && TryAskFastest(read))
        {
        }

        if (read.Missing == 0 || read.Awaited < read.Missing) End(read);
    }

    void AskAll(WaitingRead<TRead> read)
    {
        while (!read.HasEnded && TryAskFastest(read))
        {
        }
    }

    bool TryAskFastest(WaitingRead<TRead> read)
    {
        var supporters = read.Support.Supporters;
        PingedPeer<TRead>? fastest = null;
        var chosen = 0;
        for (var i = 0; i < supporters.Length; i++)
        {
            if (read.HasAsked(i)) continue;

            var peer = PeerOf(supporters[i].Voter);
            if (peer.IsSilent)
            {
                peer.NeedsCheck = true;
                HasPings |= peer.NeedsPing;
                continue;
            }

            var isFaster = fastest is null || peer.Delay < fastest.Delay;
            if (isFaster && peer.Support.Stands(read.Support.Group, supporters[i].Epoch)) (fastest, chosen) = (peer, i);
        }

        if (fastest is null) return false;

        read.MarkAsked(chosen);
        read.Awaited++;
        fastest.Later.Add((read, supporters[chosen].Epoch));
        HasPings |= fastest.NeedsPing;
        return true;
    }

    PingedPeer<TRead> PeerOf(NodeUid uid) => _peers.TryGetValue(uid, out var peer) ? peer : _peers[uid] = new PingedPeer<TRead>(uid);

    void End(WaitingRead<TRead> read)
    {
        if (read.HasEnded) return;

        read.HasEnded = true;
        (_ended ??= []).Add(read);
    }
}
