using System.Net;
using System.Net.Sockets;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using Google.Protobuf;

namespace ActorCluster.Membership;

/// <summary>An immutable set of UDP peers, with this node's own cluster id and incarnation.</summary>
/// <param name="ClusterId">The cluster id. If it is empty, no datagrams are exchanged.</param>
/// <param name="Incarnation">This node's incarnation.</param>
/// <param name="Members">The peers by uid. Datagrams from other senders are ignored, and probes go only to these peers.</param>
sealed record UdpPeers(string ClusterId, ulong Incarnation, IReadOnlyDictionary<ulong, UdpPeer> Members)
{
    public static readonly UdpPeers None = new("", 0, new Dictionary<ulong, UdpPeer>());
}

/// <summary>A member that can be probed over UDP.</summary>
/// <param name="At">The member's endpoint.</param>
/// <param name="Key">The public key that the member advertises (see <see cref="ProbeKeys"/>).</param>
readonly record struct UdpPeer(IPEndPoint At, ByteString Key);

/// <summary>
/// Sends and receives probes over UDP. A dedicated thread uses blocking calls to acknowledge probes and relay indirect probes, so that neither a busy
/// thread pool nor bulk traffic on the links makes the node appear dead. Every ack reports how long ago the actors and the log last made progress, so
/// that a stalled node does not appear healthy.
/// </summary>
sealed class UdpProbes : IDisposable
{
    /// <summary>
    /// The maximum number of responses that the actor has not processed yet. Further responses are dropped, as if lost by the network.
    /// </summary>
    const int MaxUndelivered = 4096;

    /// <summary>How often the thread checks for nacks that are due.</summary>
    const int WakeMs = 25;

    /// <summary>How often the thread checks for shutdown while no nack can be due, in case the datagram that wakes it is lost.</summary>
    const int IdleWakeMs = 1000;

    readonly NodeUid _self;
    readonly Socket _socket;
    readonly Func<long> _nowMs;
    readonly Action<IMessage> _deliver;
    readonly ProbeRelay<(ulong Uid, IPEndPoint At)> _relay;
    readonly Thread _thread;
    readonly ProbeKeys _keys = new();
    volatile UdpPeers _peers = UdpPeers.None;
    readonly ManualResetEventSlim _stop = new();
    long _actorsAtMs;
    long _answers;
    long _ignored;
    long _failedSends;
    int _undelivered;

    UdpProbes(NodeUid self, Socket socket, Func<long> nowMs, Action<IMessage> deliver)
    {
        _self = self;
        _socket = socket;
        _nowMs = nowMs;
        _deliver = deliver;
        _relay = new ProbeRelay<(ulong, IPEndPoint)>(self);
        _actorsAtMs = nowMs();
        _thread = new Thread(Run) { IsBackground = true, Name = "udp probes" };
        _thread.Start();
    }

    /// <summary>Binds the socket and starts the thread.</summary>
    /// <param name="self">This node's uid.</param>
    /// <param name="at">The endpoint to listen on, which is the node's cluster address.</param>
    /// <param name="nowMs">A thread-safe monotonic clock in milliseconds, used to time the actors' progress and the nacks.</param>
    /// <param name="deliver">
    /// Receives each <see cref="ProbeAck"/> and <see cref="ProbeNack"/> on the probe thread, and must only post it. Every delivery must be followed
    /// by a call to <see cref="Delivered"/>.
    /// </param>
    /// <exception cref="SocketException">The port cannot be bound.</exception>
    internal static UdpProbes Open(NodeUid self, IPEndPoint at, Func<long> nowMs, Action<IMessage> deliver)
    {
        var socket = new Socket(at.AddressFamily, SocketType.Dgram, ProtocolType.Udp) { ReceiveTimeout = WakeMs };
        try
        {
            if (at.Address.Equals(IPAddress.IPv6Any)) socket.DualMode = true; // as the cluster port's TCP listener is
            socket.Bind(at);
            return new UdpProbes(self, socket, nowMs, deliver);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    public IPEndPoint LocalEndPoint => (IPEndPoint)_socket.LocalEndPoint!;

    /// <summary>Gets the address family of the peers that the socket can reach, or <see cref="AddressFamily.Unspecified"/> for both.</summary>
    internal AddressFamily PeerFamily => LocalEndPoint.Address.Equals(IPAddress.IPv6Any) ? AddressFamily.Unspecified : _socket.AddressFamily;

    /// <summary>Gets the number of probes from other members that this node acknowledged.</summary>
    public long Answers => Volatile.Read(ref _answers);

    /// <summary>
    /// Gets the number of datagrams that were ignored because they were not valid messages from a member to this node, or exceeded a limit.
    /// </summary>
    public long Ignored => Volatile.Read(ref _ignored);

    /// <summary>Gets the number of datagrams that could not be sent.</summary>
    public long FailedSends => Volatile.Read(ref _failedSends);

    /// <summary>Gets the public key to advertise. A member that does not have this key rejects datagrams from this node.</summary>
    public ByteString PublicKey => _keys.Public;

    public void SetPeers(UdpPeers peers)
    {
        _peers = peers;
        _keys.Keep(peers.Members.ContainsKey);
    }

    /// <summary>Records that the actors are making progress. One of the actors must call this method frequently.</summary>
    public void ActorsProgress() => Volatile.Write(ref _actorsAtMs, _nowMs());

    /// <summary>Records that the actor has processed a delivered message.</summary>
    public void Delivered() => Interlocked.Decrement(ref _undelivered);

    public bool Send(NodeUid to, Probe probe) => Send(to, new ProbeDatagram { Probe = probe });

    public bool Send(NodeUid to, IndirectProbe probe) => Send(to, new ProbeDatagram { Indirect = probe });

    /// <summary>Stops the thread. This takes at most one of the thread's sleep intervals.</summary>
    public void Dispose()
    {
        _stop.Set();
        WakeThread();
        _thread.Join();
        _socket.Dispose();
        _stop.Dispose();
        _keys.Dispose();
    }

    void WakeThread()
    {
        try
        {
            var own = LocalEndPoint;
            // A container can bind [::] although it has no ::1.
            if (own.Address.Equals(IPAddress.Any) || own.Address.Equals(IPAddress.IPv6Any)) own = new IPEndPoint(IPAddress.Loopback, own.Port);
            _socket.SendTo(new byte[1], own);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            Interlocked.Increment(ref _failedSends);
        }
    }

    bool Send(NodeUid to, ProbeDatagram datagram) => _peers.Members.TryGetValue(to.Value, out var member) && SendTo(member.At, to.Value, datagram);

    bool SendTo(IPEndPoint at, ulong to, ProbeDatagram datagram)
    {
        var peers = _peers;
        datagram.ClusterId = peers.ClusterId;
        datagram.From = _self.Value;
        datagram.To = to;
        try
        {
            var key = datagram.ClusterId.Length > 0 ? KeyOf(peers, to) : null;
            var bytes = key is null ? null : ProbeDatagrams.Encode(datagram, key);
            if (bytes is not null && _socket.SendTo(bytes, at) == bytes.Length) return true;
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            Interlocked.Increment(ref _failedSends); // Treat it as a lost datagram. The probe is also sent over the link.
            return false;
        }

        Interlocked.Increment(ref _failedSends);
        return false;
    }

    byte[]? KeyOf(UdpPeers peers, ulong uid) => peers.Members.TryGetValue(uid, out var member) ? _keys.SharedWith(uid, member.Key) : null;

    void Run()
    {
        var buffer = new byte[ProbeDatagrams.MaxBytes + 1];
        EndPoint from = LocalEndPoint;
        while (!_stop.IsSet)
        {
            try
            {
                // Poll first, because a receive that times out throws, and most of the time no datagram arrives.
                if (_socket.Poll(TimeSpan.FromMilliseconds(_relay.UnderWay > 0 ? WakeMs : IdleWakeMs), SelectMode.SelectRead))
                {
                    var count = _socket.ReceiveFrom(buffer, ref from);
                    if (!Handle(buffer.AsSpan(0, count), (IPEndPoint)from)) Interlocked.Increment(ref _ignored);
                }
            }
            catch (SocketException e) when (e.SocketErrorCode is SocketError.TimedOut or SocketError.WouldBlock)
            {
                // The pending datagram was corrupt and has been discarded.
            }
            catch (SocketException e)
            {
                // The datagram was too long, or the network reported an error for an earlier one (a closed port). There is at most one such error per
                // datagram.
                Interlocked.Increment(ref _ignored);
                if (e.SocketErrorCode is not (SocketError.MessageSize or SocketError.ConnectionReset or SocketError.ConnectionRefused))
                    _stop.Wait(WakeMs);
            }

            foreach (var (asker, nack) in _relay.Tick(_nowMs())) SendTo(asker.At, asker.Uid, new ProbeDatagram { Nack = nack });
        }
    }

    /// <summary>
    /// Handles a datagram. Returns false if it is unusable: it is from another cluster or a non-member, fails authentication, is addressed to another
    /// node, or exceeds a limit.
    /// </summary>
    bool Handle(ReadOnlySpan<byte> bytes, IPEndPoint from)
    {
        var peers = _peers;
        if (peers.ClusterId.Length == 0 || !ProbeDatagrams.TryDecode(bytes, uid => KeyOf(peers, uid), out var datagram)) return false;
        if (datagram.To != _self.Value || !string.Equals(datagram.ClusterId, peers.ClusterId, StringComparison.Ordinal)) return false;
        switch (datagram.BodyCase)
        {
            case ProbeDatagram.BodyOneofCase.Probe when datagram.Probe.To == _self.Value:
                Interlocked.Increment(ref _answers);
                return SendTo(from, datagram.From, new ProbeDatagram
                {
                    Ack = new ProbeAck
                    {
                        Subject = _self.Value,
                        Incarnation = peers.Incarnation,
                        Sequence = datagram.Probe.Sequence,
                        ActorsIdleMs = IdleMs(),
                    },
                });
            case ProbeDatagram.BodyOneofCase.Indirect when peers.Members.TryGetValue(datagram.Indirect.Target, out var target):
                var probe = _relay.Ask(datagram.Indirect, (datagram.From, from), _nowMs());
                return SendTo(target.At, datagram.Indirect.Target, new ProbeDatagram { Probe = probe });
            case ProbeDatagram.BodyOneofCase.Ack when ProbeRelay<(ulong, IPEndPoint)>.IsRelayed(datagram.Ack):
                return datagram.Ack.Subject == datagram.From && _relay.Receive(datagram.Ack) is { } answer
                    && SendTo(answer.Asker.At, answer.Asker.Uid, new ProbeDatagram { Ack = answer.Ack });
            case ProbeDatagram.BodyOneofCase.Ack:
                return Deliver(datagram.Ack);
            case ProbeDatagram.BodyOneofCase.Nack when datagram.Nack.Relay == datagram.From:
                return Deliver(datagram.Nack);
            default:
                return false;
        }
    }

    uint IdleMs() => (uint)Math.Clamp(_nowMs() - Volatile.Read(ref _actorsAtMs), 0, uint.MaxValue);

    bool Deliver(IMessage message)
    {
        if (Interlocked.Increment(ref _undelivered) > MaxUndelivered)
        {
            Interlocked.Decrement(ref _undelivered);
            return false;
        }

        _deliver(message);
        return true;
    }
}
