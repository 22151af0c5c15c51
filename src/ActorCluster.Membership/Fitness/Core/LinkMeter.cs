using ActorCluster.Protocol;

namespace ActorCluster.Membership;

/// <summary>Finds a node's bad links from the round trips of its pings. It pings all its peers in one round.</summary>
sealed class LinkMeter
{
    /// <summary>The number of recent rounds that decide whether a link is bad.</summary>
    public const int Rounds = 5;

    const int SlowRounds = 4;

    readonly Dictionary<NodeUid, UsualRoundTrip> _usual = [];
    readonly Queue<Round> _rounds = new();

    /// <summary>Gets the peers that have responded in none of the recent rounds.</summary>
    public IReadOnlyList<NodeUid> Down { get; private set; } = [];

    /// <summary>Gets the other peers that were slow in most of the recent rounds.</summary>
    public IReadOnlyList<NodeUid> Slow { get; private set; } = [];

    /// <summary>Judges the links by the rounds so far, and begins the next round.</summary>
    /// <param name="nowMs">The current time, which also identifies the round.</param>
    /// <param name="peers">The members that the round pings. A member that is left out loses its recent round trips.</param>
    public void BeginRound(long nowMs, IReadOnlyCollection<NodeUid> peers)
    {
        var measured = peers.Where(peer => _rounds.Count(round => round.Trips.ContainsKey(peer)) == Rounds).Order().ToList();
        Down = [.. measured.Where(peer => _rounds.All(round => round.Trips[peer] is null))];
        Slow = [.. measured.Except(Down).Where(peer => _rounds.Count(round => IsSlow(round, peer, nowMs)) >= SlowRounds)];
        if (_rounds.Count == Rounds) _rounds.Dequeue();
        _rounds.Enqueue(new Round(nowMs, peers.ToDictionary(peer => peer, _ => (long?)null)));
    }

    /// <summary>Records any response to a ping.</summary>
    public void Responded(NodeUid peer, long sentAtMs, long nowMs)
    {
        if (_rounds.FirstOrDefault(round => round.SentAtMs == sentAtMs) is not { } round || !round.Trips.ContainsKey(peer)) return;
        var trip = nowMs - sentAtMs;
        round.Trips[peer] = trip;
        Usual(peer).Learn(trip);
    }

    /// <summary>Drops the usual times of former members.</summary>
    public void Forget(Func<NodeUid, bool> isGone)
    {
        foreach (var peer in _usual.Keys.Where(isGone).ToList()) _usual.Remove(peer);
    }

    UsualRoundTrip Usual(NodeUid peer) => _usual.TryGetValue(peer, out var usual) ? usual : _usual[peer] = new UsualRoundTrip();

    /// <summary>A delay that the round's other pings share comes from this node or the whole cluster, so it says nothing about a peer.</summary>
    bool IsSlow(Round round, NodeUid peer, long nowMs)
    {
        if (!Usual(peer).IsUnusual(round.TripMs(peer, nowMs))) return false;
        var others = round.Trips.Keys.Where(other => other != peer).Select(DelayOf).Order().ToList();
        return others.Count > 0 && DelayOf(peer) > UsualRoundTrip.SlowFactor * others[(others.Count - 1) / 2];

        double DelayOf(NodeUid node) => round.TripMs(node, nowMs) - Usual(node).Ms;
    }

    sealed record Round(long SentAtMs, Dictionary<NodeUid, long?> Trips)
    {
        /// <summary>Returns a ping's round trip, or its age while it has no response.</summary>
        public long TripMs(NodeUid peer, long nowMs) => Trips[peer] ?? nowMs - SentAtMs;
    }
}
