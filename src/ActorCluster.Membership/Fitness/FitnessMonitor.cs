using ActorCluster.Links;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>Pings a node's peers on the lane that calls use, and drives its <see cref="Fitness"/>. This class is thread-safe.</summary>
/// <param name="links">The node's links.</param>
/// <param name="members">Returns the latest members.</param>
/// <param name="log">Returns the state of the node's log.</param>
/// <param name="changed">Receives each new report, in order. It must not block.</param>
/// <param name="time">The node's clock.</param>
sealed class FitnessMonitor(NodeLinks links, Func<MembershipSnapshot> members, Func<LogHealth> log, Action<NodeFitness?> changed, TimeProvider time)
    : IDisposable
{
    static readonly TimeSpan CheckEvery = TimeSpan.FromMilliseconds(Fitness.CheckEveryMs);

    readonly Lock _gate = new();
    readonly Fitness _fitness = new();
    readonly MonotonicClock _clock = new(time);
    long? _checkedAtMs;
    ITimer? _timer;

    /// <inheritdoc cref="Fitness.Report"/>
    public NodeFitness? Report
    {
        get
        {
            lock (_gate) return _fitness.Report;
        }
    }

    public void Start() => _timer = time.CreateTimer(static monitor => ((FitnessMonitor)monitor!).Check(), this, CheckEvery, CheckEvery);

    public void Dispose() => _timer?.Dispose();

    void Check()
    {
        var current = members();
        var peers = PeersIn(current);
        long now;
        lock (_gate)
        {
            now = _clock.NowMs;

            // After a stall, several ticks can run in a row, and their pings would have had no time for a response.
            if (now - _checkedAtMs < Fitness.CheckEveryMs / 2) return;
            _checkedAtMs = now;
            if (_fitness.Check(now, current, [.. peers.Select(peer => peer.Uid)], log())) changed(_fitness.Report);
        }

        foreach (var peer in peers) _ = PingAsync(peer, now);
    }

    /// <summary>A node also calls the leaders of partitions without a local replica, so it pings any member whose link has failed.</summary>
    List<Member> PeersIn(MembershipSnapshot current)
    {
        var sharing = BadLinks.PeersOf(current.Self, current);
        return [.. current.Members.Values.Where(m => m.IsActive && (sharing.Contains(m.Uid) || links.CheckDown(m.Address) is not null))];
    }

    async Task PingAsync(Member peer, long sentAtMs)
    {
        var ping = new LinkMessage { Membership = new MembershipMessage { Ping = new Ping() } };
        var response = await links.AskAsync(peer.Address, ping, LinkMeter.Rounds * CheckEvery, CancellationToken.None).ConfigureAwait(false);
        if (response.Outcome != LinkOutcome.Answered) return;
        lock (_gate) _fitness.Links.Responded(peer.Uid, sentAtMs, _clock.NowMs);
    }
}
