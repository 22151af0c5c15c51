using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using ActorCluster.Protocol.Membership;
using Google.Protobuf;
using static ActorCluster.Membership.Tests.Build;

namespace ActorCluster.Membership.Tests;

/// <summary>Tests the probe socket over loopback. The tests' own socket is member 1, and members 2 and 3 are real.</summary>
public sealed class UdpProbesTests : IDisposable
{
    readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp) { ReceiveTimeout = 30_000 };
    readonly ProbeKeys _keys = new();
    readonly Channel<IMessage> _delivered = Channel.CreateUnbounded<IMessage>();
    readonly UdpProbes _two;
    readonly UdpProbes _three;
    long _now = 1000;

    public UdpProbesTests()
    {
        _socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _two = Open(2);
        _three = Open(3);
        foreach (var probes in new[] { _two, _three }) probes.SetPeers(Peers(7));
    }

    public void Dispose()
    {
        _two.Dispose();
        _three.Dispose();
        _socket.Dispose();
        _keys.Dispose();
    }

    [Fact]
    public void ProbeResponse_ReportsHowLongActorsAreStalled()
    {
        Volatile.Write(ref _now, 5000);
        Assert.Equal(new ProbeAck { Subject = 2, Incarnation = 7, Sequence = 4, ActorsIdleMs = 4000 }, Ask(_two, 4));
        _two.ActorsProgress();
        Assert.Equal(new ProbeAck { Subject = 2, Incarnation = 7, Sequence = 5 }, Ask(_two, 5));
    }

    [Fact]
    public void IndirectProbe_AndItsResponse_AreForwarded()
    {
        Send(_two, new ProbeDatagram { Indirect = new IndirectProbe { From = 1, Target = 3, Sequence = 8, NackAfterMs = 1 } });
        Assert.Equal(new ProbeAck { Subject = 3, Incarnation = 7, Sequence = 8 }, Receive().Ack);
    }

    [Fact]
    public void IndirectProbe_OfASilentMember_IsAnsweredWithANack()
    {
        _three.SetPeers(UdpPeers.None); // It no longer responds to any member.
        Send(_two, new ProbeDatagram { Indirect = new IndirectProbe { From = 1, Target = 3, Sequence = 8, NackAfterMs = 125 } });
        Ask(_two, 1); // Once this returns, the indirect probe has been relayed.
        Volatile.Write(ref _now, 2000);
        Assert.Equal(new ProbeNack { Relay = 2, Subject = 3, Sequence = 8 }, Receive().Nack);
    }

    [Fact]
    public async Task AcksAndNacks_AreDelivered()
    {
        var ack = new ProbeAck { Subject = 1, Incarnation = 1, Sequence = 3 };
        Send(_two, new ProbeDatagram { Ack = ack });
        Assert.Equal(ack, await _delivered.Reader.ReadAsync());
        var nack = new ProbeNack { Relay = 1, Subject = 3, Sequence = 9 };
        Send(_two, new ProbeDatagram { Nack = nack });
        Assert.Equal(nack, await _delivered.Reader.ReadAsync());
    }

    [Fact]
    public void HostileDatagrams_AreIgnoredAndCounted_AndTheNextProbeIsAnswered()
    {
        var good = Encode(Address(new ProbeDatagram { Probe = new Probe { From = 1, To = 2, Sequence = 1 } }, 2), _two);
        using var stranger = new ProbeKeys(); // A non-member that can read the members' public keys.
        var random = new ActorCluster.Raft.Xoshiro256(1);
        var noise = new byte[300];
        for (var i = 0; i < noise.Length; i++) noise[i] = (byte)random.NextUInt64();
        byte[] oldVersion = [.. good];
        oldVersion[3] = 1;
        byte[] forged = [.. good];
        forged[^1] ^= 2; // A different sequence number with the same authentication code.
        byte[] endless = [.. good[..20], 0xFF, 0xFF, 0xFF, 0xFF, 0x7F];
        byte[][] hostile =
        [
            [], [1], noise, good[..4], good[..20], good[..^3], oldVersion, forged, endless, new byte[ProbeDatagrams.MaxBytes + 1], new byte[9000],
            Encode(new ProbeDatagram { ClusterId = "other", From = 1, To = 2, Probe = new Probe { From = 1, To = 2 } }, _two),
            Encode(new ProbeDatagram { ClusterId = Cluster, From = 9, To = 2, Probe = new Probe { From = 9, To = 2 } }, _two),
            // A member that impersonates another.
            Encode(new ProbeDatagram { ClusterId = Cluster, From = 3, To = 2, Ack = new ProbeAck { Subject = 3, Sequence = 1 } }, _two),
            Encode(new ProbeDatagram { ClusterId = Cluster, From = 1, To = 3, Probe = new Probe { From = 1, To = 3 } }, _two),
            Encode(Address(new ProbeDatagram { Indirect = new IndirectProbe { From = 1, Target = 9 } }, 2), _two),
            Encode(Address(new ProbeDatagram { Nack = new ProbeNack { Relay = 3, Subject = 1 } }, 2), _two),
            ProbeDatagrams.Encode(
                Address(new ProbeDatagram { Ack = new ProbeAck { Subject = 1, Sequence = 1 } }, 2),
                stranger.SharedWith(2, _two.PublicKey))!,
        ];
        foreach (var bytes in hostile) _socket.SendTo(bytes, _two.LocalEndPoint);
        Assert.Equal(1ul, Ask(_two, 1).Sequence); // Loopback preserves order, so all earlier datagrams have been handled.
        Assert.Equal(hostile.Length, _two.Ignored);
        Assert.False(_delivered.Reader.TryRead(out _));
    }

    [Fact]
    public void ResponsesBeyondTheActorsCapacity_AreDropped()
    {
        for (var i = 0; i < 6000; i++)
        {
            Send(_two, new ProbeDatagram { Ack = new ProbeAck { Subject = 1, Incarnation = 1, Sequence = 1 } });
            if (i % 20 == 0) Ask(_two, 1); // This keeps the socket's buffer from overflowing.
        }

        Assert.True(_two.Ignored > 1000, $"{_two.Ignored} ignored");
        Assert.Equal(4096, _delivered.Reader.Count);
    }

    [Fact]
    public void StarvedThreadPool_DoesNotLookLikeDeath()
    {
        using var release = new ManualResetEventSlim();
        using var busy = new CountdownEvent(1);
        var blockers = ThreadPool.ThreadCount + 64; // More than the number of threads that the pool adds during this test.
        for (var i = 0; i < blockers; i++)
        {
            busy.AddCount();
            ThreadPool.UnsafeQueueUserWorkItem(
                _ =>
                {
                    release.Wait();
                    busy.Signal();
                },
                null);
        }

        var ran = 0;
        ThreadPool.UnsafeQueueUserWorkItem(_ => Volatile.Write(ref ran, 1), null);
        try
        {
            for (ulong i = 1; i <= 20; i++) Assert.Equal(i, Ask(_two, i).Sequence);
            Send(_two, new ProbeDatagram { Indirect = new IndirectProbe { From = 1, Target = 3, Sequence = 8 } });
            Assert.Equal(3ul, Receive().Ack.Subject);
            Assert.Equal(0, Volatile.Read(ref ran)); // The pool ran no further work the whole time.
        }
        finally
        {
            release.Set();
            busy.Signal();
            busy.Wait();
        }
    }

    [Fact]
    public void PortInUse_IsReported()
    {
        Assert.Throws<SocketException>(() => UdpProbes.Open(Uid(4), _two.LocalEndPoint, () => 0, _ => { }));
    }

    UdpProbes Open(ulong uid) =>
        UdpProbes.Open(Uid(uid), new IPEndPoint(IPAddress.Loopback, 0), () => Volatile.Read(ref _now), m => _delivered.Writer.TryWrite(m));

    UdpPeers Peers(ulong incarnation) => new(Cluster, incarnation, new Dictionary<ulong, UdpPeer>
    {
        [1] = new((IPEndPoint)_socket.LocalEndPoint!, _keys.Public),
        [2] = new(_two.LocalEndPoint, _two.PublicKey),
        [3] = new(_three.LocalEndPoint, _three.PublicKey),
    });

    byte[] Encode(ProbeDatagram datagram, UdpProbes to) => ProbeDatagrams.Encode(datagram, _keys.SharedWith(2, to.PublicKey))!;

    ProbeAck Ask(UdpProbes whom, ulong sequence)
    {
        Send(whom, new ProbeDatagram { Probe = new Probe { From = 1, To = 2, Sequence = sequence } });
        return Receive().Ack;
    }

    void Send(UdpProbes to, ProbeDatagram datagram) => _socket.SendTo(Encode(Address(datagram, 2), to), to.LocalEndPoint);

    static ProbeDatagram Address(ProbeDatagram datagram, ulong to)
    {
        (datagram.ClusterId, datagram.From, datagram.To) = (Cluster, 1, to);
        return datagram;
    }

    ProbeDatagram Receive()
    {
        var buffer = new byte[2048];
        Assert.True(ProbeDatagrams.TryDecode(
            buffer.AsSpan(0, _socket.Receive(buffer)), uid => _keys.SharedWith(uid, (uid == 2 ? _two : _three).PublicKey), out var datagram));
        Assert.Equal(1ul, datagram.To);
        return datagram;
    }
}
