using ActorCluster.Protocol;

namespace ActorCluster.Raft.Support;

/// <summary>The pings to one node, of which at most one is in flight, and the reads that wait for them. Times are in microseconds.</summary>
sealed class PingedPeer<TRead>(NodeUid uid)
{
    long _sentAt;
    long _roundTrip;

    public NodeUid Uid => uid;

    public PeerSupport Support { get; } = new();

    /// <summary>Gets the number of the ping in flight, or 0.</summary>
    public ulong InFlight { get; private set; }

    /// <summary>Gets the reads that arrived before the ping in flight was first sent, each with the support that it relies on.</summary>
    public List<(WaitingRead<TRead> Read, SupportEpoch Given)> Covered { get; private set; } = [];

    /// <summary>Gets the reads that need the next ping.</summary>
    public List<(WaitingRead<TRead> Read, SupportEpoch Given)> Later { get; private set; } = [];

    /// <summary>Gets the ticks since the latest ping was first sent.</summary>
    public int Ticks { get; private set; }

    /// <summary>Gets or sets whether the ping in flight must be sent again, because it or its response may be lost.</summary>
    public bool MustResend { get; set; }

    /// <summary>Gets how long a response is expected to take. It changes only with a tick, so that all groups choose the same peers.</summary>
    public long Delay { get; private set; }

    /// <summary>Gets or sets whether the last ping has timed out, so that no read waits for the peer.</summary>
    public bool IsSilent { get; set; }

    /// <summary>Gets or sets whether a ping must check the peer, because a read has skipped it as silent or had an unknown stamp of it.</summary>
    public bool NeedsCheck { get; set; }

    public bool NeedsPing => InFlight == 0 ? Later.Count > 0 || NeedsCheck : MustResend;

    public void BeginPing(ulong number, long now)
    {
        (Covered, Later) = (Later, Covered);
        InFlight = number;
        NeedsCheck = false;
        Ticks = 0;
        _sentAt = now;
    }

    /// <summary>Ends the ping in flight, which has a response or has timed out. The caller then empties <see cref="Covered"/>.</summary>
    public void EndPing(long now)
    {
        InFlight = 0;
        MustResend = false;
        _roundTrip += (now - _sentAt - _roundTrip) / 4;
    }

    public void Tick(long now)
    {
        Ticks++;
        Delay = InFlight == 0 ? _roundTrip : Math.Max(_roundTrip, now - _sentAt);
    }
}
