using System.Net;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using Proto;

namespace ActorCluster.Membership;

/// <summary>
/// The <c>probe</c> actor. It responds to probes, relays indirect probes, and drives the <see cref="FailureDetector"/>. It is a separate actor so
/// that a temporarily busy membership actor does not make the node appear dead.
/// </summary>
sealed class ProbeActor(
    NodeUid self,
    ulong incarnation,
    FailureDetector detector,
    PID membership,
    MonotonicClock clock,
    Func<uint> membershipIdleMs,
    UdpProbes? udp,
    MembershipLinks links) : IActor
{
    public const string Name = "probe";

    /// <summary>
    /// The time after which the membership actor counts as stalled, which is more than two of its ticks even in a quiet cluster. A node whose
    /// membership actor is stalled learns and decides nothing, even though this actor is running.
    /// </summary>
    const uint MembershipMayRestMs = 500;

    readonly ProbeRelay<string> _relay = new(self);
    readonly UdpAddressBook? _addresses = udp is null ? null : new UdpAddressBook(udp.PeerFamily);

    /// <summary>
    /// The members that acknowledged their last UDP probe over UDP. Their next probe uses UDP only; other members get it over both UDP and the link.
    /// </summary>
    readonly HashSet<ulong> _udpAnswers = [];
    MembershipSnapshot? _members;
    ulong _incarnation = incarnation;

    public Task ReceiveAsync(IContext context)
    {
        switch (context.Message)
        {
            case Tick:
                if (membershipIdleMs() <= MembershipMayRestMs) udp?.ActorsProgress();
                ResolveNames(context);
                foreach (var (waiting, nack) in _relay.Tick(clock.NowMs)) links.Send(waiting, nack);
                Act(context, detector.Tick(clock.NowMs));
                break;
            case WatchMembers watch:
                _incarnation = watch.OwnIncarnation;
                _members = watch.Snapshot;
                detector.SetMembers(watch.Snapshot);
                SetPeers();
                break;
            case ProbeMail mail:
                Receive(context, mail);
                break;
            case UdpAnswer { Message: ProbeAck ack }:
                udp!.Delivered();
                if (_members?.Find(new NodeUid(ack.Subject)) is not null) _udpAnswers.Add(ack.Subject);
                Act(context, detector.Receive(ack, clock.NowMs));
                break;
            case UdpAnswer other:
                udp!.Delivered();
                if (other.Message is ProbeNack heard) detector.Receive(heard);
                break;
            case SuspectedByOther suspected:
                detector.Confirm(suspected.Subject, suspected.Incarnation, suspected.Observer);
                break;
            case SelfRefuted:
                detector.SelfRefuted();
                break;
        }

        return Task.CompletedTask;
    }

    void Receive(IContext context, ProbeMail mail)
    {
        switch (mail.Message)
        {
            case Probe probe when probe.To == self.Value:
                links.Send(
                    mail.From,
                    new ProbeAck
                    {
                        Subject = self.Value,
                        Incarnation = _incarnation,
                        Sequence = probe.Sequence,
                        ActorsIdleMs = membershipIdleMs(),
                    });
                break;
            case IndirectProbe probe when _members?.Find(new NodeUid(probe.Target)) is { State: not MemberState.Removed } target:
                links.Send(target.Address, _relay.Ask(probe, mail.From, clock.NowMs));
                break;
            case ProbeAck ack when ProbeRelay<string>.IsRelayed(ack):
                if (_relay.Receive(ack) is { } answer) links.Send(answer.Asker, answer.Ack);
                break;
            case ProbeAck ack:
                Act(context, detector.Receive(ack, clock.NowMs));
                break;
            case ProbeNack nack:
                detector.Receive(nack);
                break;
        }
    }

    void SetPeers()
    {
        if (udp is null || _addresses is null || _members is null) return;
        var peers = new Dictionary<ulong, UdpPeer>();
        foreach (var member in _members.Members.Values)
        {
            if (member.Uid == self || member.State == MemberState.Removed || member.Node.ProbeKey.IsEmpty) continue;
            if (_addresses.Find(member.Address) is { } at) peers[member.Uid.Value] = new UdpPeer(at, member.Node.ProbeKey);
        }

        _addresses.Forget();
        _udpAnswers.RemoveWhere(uid => !peers.ContainsKey(uid));
        udp.SetPeers(new UdpPeers(_members.ClusterId, _incarnation, peers));
    }

    void ResolveNames(IContext context)
    {
        if (_addresses is null) return;
        foreach (var name in _addresses.Due(clock.NowMs))
        {
            context.ReenterAfter(Dns.GetHostAddressesAsync(name, udp!.PeerFamily), found =>
            {
                // A name that cannot be looked up leaves its member to the other way of probing.
                _addresses.Learn(name, found.IsCompletedSuccessfully ? found.Result : [], RespondingAddresses());
                SetPeers();
                return Task.CompletedTask;
            });
        }
    }

    IPAddress[] RespondingAddresses() => [.. _udpAnswers
        .Select(uid => _members?.Find(new NodeUid(uid)) is { State: not MemberState.Unreachable } member ? _addresses!.Find(member.Address) : null)
        .OfType<IPEndPoint>()
        .Select(endPoint => endPoint.Address)];

    void Act(IContext context, IReadOnlyList<DetectorOutput> outputs)
    {
        foreach (var output in outputs)
        {
            switch (output)
            {
                case SendProbe send:
                    if (udp?.Send(new NodeUid(send.Probe.To), send.Probe) == true && _udpAnswers.Contains(send.Probe.To)) break;
                    _udpAnswers.Remove(send.Probe.To);
                    links.Send(send.Address, send.Probe);
                    break;
                case RetryProbe retry:
                    if (_udpAnswers.Remove(retry.Probe.To)) links.Send(retry.Address, retry.Probe);
                    break;
                case SendIndirectProbe send:
                    udp?.Send(send.Relay, send.Probe);
                    links.Send(send.RelayAddress, send.Probe);
                    break;
                default:
                    context.Send(membership, output);
                    break;
            }
        }
    }
}
