using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>
/// The relay side of indirect probes. It probes on behalf of other members and forwards the acks. If no ack arrives in time, it sends a nack, which
/// shows that the relay itself is alive (Lifeguard, section IV.A).
/// </summary>
/// <typeparam name="TAsker">An opaque return address for the requester.</typeparam>
sealed class ProbeRelay<TAsker>(NodeUid self)
{
    /// <summary>The maximum number of relayed probes in flight. The oldest is dropped first.</summary>
    public const int MaxUnderWay = 1024;

    /// <summary>The time after which an unacknowledged relayed probe is dropped.</summary>
    public const long KeepMs = 10_000;

    /// <summary>The bit that puts the sequence numbers of relayed probes above all of the node's own.</summary>
    const ulong RelayBit = 1UL << 63;

    readonly Dictionary<ulong, RelayedProbe> _inFlight = [];
    readonly Queue<(ulong Sequence, long At)> _order = new();
    ulong _sequence;

    /// <summary>The earliest time at which a nack can be due.</summary>
    long _nextNack = long.MaxValue;

    /// <summary>Gets the number of relayed probes in flight.</summary>
    public int UnderWay => _inFlight.Count;

    /// <summary>Returns whether an ack belongs to a probe from <see cref="Ask"/> rather than to one of the node's own.</summary>
    public static bool IsRelayed(ProbeAck ack) => (ack.Sequence & RelayBit) != 0;

    /// <summary>Handles an indirect probe request and returns the probe to send to the target.</summary>
    public Probe Ask(IndirectProbe asked, TAsker asker, long nowMs)
    {
        var sequence = RelayBit | ++_sequence;
        long? nackAt = asked.NackAfterMs == 0 ? null : nowMs + Math.Min(asked.NackAfterMs, KeepMs);
        if (nackAt < _nextNack) _nextNack = nackAt.Value;
        _inFlight[sequence] = new RelayedProbe(asker, asked.Target, asked.Sequence, nackAt);
        _order.Enqueue((sequence, nowMs));
        if (_order.Count > MaxUnderWay) _inFlight.Remove(_order.Dequeue().Sequence);
        return new Probe { From = self.Value, To = asked.Target, Sequence = sequence };
    }

    /// <summary>Handles an ack. Returns the ack to forward, or null if no requester is waiting for it.</summary>
    public (TAsker Asker, ProbeAck Ack)? Receive(ProbeAck ack)
    {
        if (!_inFlight.TryGetValue(ack.Sequence, out var asked) || asked.Target != ack.Subject) return null;
        _inFlight.Remove(ack.Sequence);
        var answer = ack.Clone();
        answer.Sequence = asked.Sequence;
        return (asked.Asker, answer);
    }

    /// <summary>Advances time and returns the nacks that are due. An ack that arrives after its nack is still forwarded.</summary>
    public IReadOnlyList<(TAsker Asker, ProbeNack Nack)> Tick(long nowMs)
    {
        while (_order.TryPeek(out var oldest) && nowMs - oldest.At >= KeepMs) _inFlight.Remove(_order.Dequeue().Sequence);
        if (nowMs < _nextNack) return [];
        List<(TAsker, ProbeNack)>? due = null;
        _nextNack = long.MaxValue;
        foreach (var asked in _inFlight.Values)
        {
            if (asked.NackAt is not { } at) continue;
            if (nowMs < at)
            {
                _nextNack = Math.Min(_nextNack, at);
                continue;
            }

            asked.NackAt = null;
            (due ??= []).Add((asked.Asker, new ProbeNack { Relay = self.Value, Subject = asked.Target, Sequence = asked.Sequence }));
        }

        return due ?? [];
    }

    sealed class RelayedProbe(TAsker asker, ulong target, ulong sequence, long? nackAt)
    {
        public TAsker Asker { get; } = asker;
        public ulong Target { get; } = target;
        public ulong Sequence { get; } = sequence;
        public long? NackAt { get; set; } = nackAt;
    }
}
