using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>The state of a node's log.</summary>
/// <param name="StalledMs">How long writes have waited without progress.</param>
/// <param name="IsDiskFull">Whether the node lacks space for its next writes.</param>
readonly record struct LogHealth(long StalledMs, bool IsDiskFull);

/// <summary>
/// Decides whether a node is fit or impaired. Fitness is only a preference for leaders. It never affects votes, commits, reads or removal, so a wrong
/// decision cannot lose data.
/// </summary>
sealed class Fitness
{
    /// <summary>The interval between two checks.</summary>
    public const long CheckEveryMs = 1000;

    const long StalledMs = 4000;

    /// <summary>A report must fit into the space that <see cref="MemberRules.MaxNodeBytesAtStart"/> leaves.</summary>
    const int MaxReportedLinks = 8;

    readonly Recovery _recovery = new();
    Impairment _impairment;
    NodeUid _peer;
    int _badChecks;
    long _confirmedAtMs;

    public LinkMeter Links { get; } = new();

    /// <summary>Gets what the node gossips, or null while it is fit and has no bad link.</summary>
    public NodeFitness? Report { get; private set; }

    /// <summary>Decides again, and begins a round of pings.</summary>
    /// <param name="nowMs">The current time.</param>
    /// <param name="members">The members, with their reports.</param>
    /// <param name="peers">The members that the caller pings next.</param>
    /// <param name="log">The state of the node's log.</param>
    /// <returns>Whether <see cref="Report"/> has changed.</returns>
    public bool Check(long nowMs, MembershipSnapshot members, IReadOnlyCollection<NodeUid> peers, LogHealth log)
    {
        Links.Forget(peer => members.Find(peer) is null or { State: MemberState.Removed });
        Links.BeginRound(nowMs, peers);
        var (cause, peer) = log.IsDiskFull ? (Impairment.DiskFull, NodeUid.None)
            : log.StalledMs >= StalledMs ? (Impairment.LogStalled, NodeUid.None)
            : new BadLinks(members, Links).Blame();
        if (cause == Impairment.Fit) NoteGood(nowMs);
        else NoteBad(nowMs, cause, peer);

        var before = Report;
        Report = NewReport(nowMs);
        return !Equals(before, Report);
    }

    /// <summary>Returns how many checks in a row must find a cause.</summary>
    static int ChecksFor(Impairment cause) => cause switch
    {
        Impairment.DiskFull => 1,

        // A process that was paused finds an old write once.
        Impairment.LogStalled => 2,

        // The reports of the other members, which may show that the peer is at fault, arrive up to a check later.
        Impairment.LinkDown => 3,

        // A busy cluster has short periods in which one node is slower than the others.
        _ => 5,
    };

    /// <summary>Returns how long a cause must be absent before the node reports that it is recovering. Slowness comes and goes.</summary>
    static long LingersMs(Impairment cause) => cause == Impairment.Slow ? 10_000 : 3000;

    void NoteBad(long nowMs, Impairment cause, NodeUid peer)
    {
        var isConfirmed = ++_badChecks >= ChecksFor(cause) || cause == _impairment;
        _recovery.NoteBad(nowMs, wasFit: isConfirmed && _impairment == Impairment.Fit);
        if (isConfirmed) (_impairment, _peer, _confirmedAtMs) = (cause, peer, nowMs);
    }

    void NoteGood(long nowMs)
    {
        _badChecks = 0;
        if (_impairment != Impairment.Fit && _recovery.TryEnd(nowMs)) (_impairment, _peer) = (Impairment.Fit, NodeUid.None);
    }

    NodeFitness? NewReport(long nowMs)
    {
        if (_impairment == Impairment.Fit && Links.Down.Count == 0 && Links.Slow.Count == 0) return null;
        return new NodeFitness
        {
            Impairment = _impairment,
            IsRecovering = _impairment != Impairment.Fit && nowMs - _confirmedAtMs >= LingersMs(_impairment),
            Peer = _peer.Value,
            DownLinks = { Links.Down.Take(MaxReportedLinks).Select(peer => peer.Value) },
            SlowLinks = { Links.Slow.Take(MaxReportedLinks - Links.Down.Count).Select(peer => peer.Value) },
        };
    }
}
