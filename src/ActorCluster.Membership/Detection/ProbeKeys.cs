using System.Collections.Concurrent;
using System.Security.Cryptography;
using Google.Protobuf;

namespace ActorCluster.Membership;

/// <summary>
/// The keys that authenticate datagrams between two members. Each process has its own key pair and advertises the public key in its node information.
/// Any two processes derive a shared key that no third party can compute (ECDH), so no secret is transmitted or stored. The scheme is only as secure
/// as the channel that carries the public keys: under TLS, a man in the middle cannot replace them.
/// </summary>
sealed class ProbeKeys : IDisposable
{
    const int CoordinateBytes = 32;

    static ReadOnlySpan<byte> Purpose => "ActorCluster probe datagrams 2"u8;

    readonly ECDiffieHellman _own = ECDiffieHellman.Create(ECCurve.NamedCurves.nistP256);
    readonly Lock _gate = new();

    /// <summary>
    /// The shared keys by uid, each with the public key that it was derived from. They are computed on first use, because computing all of them at
    /// once would be slow in a large cluster.
    /// </summary>
    readonly ConcurrentDictionary<ulong, (ByteString Public, byte[]? Shared)> _shared = new();

    public ProbeKeys()
    {
        var point = _own.ExportParameters(includePrivateParameters: false).Q;
        Public = ByteString.CopyFrom([.. point.X!, .. point.Y!]);
    }

    /// <summary>Gets the public key to advertise to other members.</summary>
    public ByteString Public { get; }

    /// <summary>
    /// Returns the key that this process shares with another, or null if that process's public key is invalid. This method is thread-safe.
    /// </summary>
    public byte[]? SharedWith(ulong uid, ByteString theirs)
    {
        if (_shared.TryGetValue(uid, out var known) && known.Public.Equals(theirs)) return known.Shared;
        var shared = Agree(theirs);
        _shared[uid] = (theirs, shared);
        return shared;
    }

    /// <summary>Discards the keys of nodes that are no longer members.</summary>
    public void Keep(Func<ulong, bool> isMember)
    {
        foreach (var uid in _shared.Keys)
            if (!isMember(uid)) _shared.TryRemove(uid, out _);
    }

    public void Dispose() => _own.Dispose();

    byte[]? Agree(ByteString theirs)
    {
        if (theirs.Length != 2 * CoordinateBytes) return null;
        var point = new ECPoint { X = theirs.Span[..CoordinateBytes].ToArray(), Y = theirs.Span[CoordinateBytes..].ToArray() };
        try
        {
            using var peer = ECDiffieHellman.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, Q = point });
            using var key = peer.PublicKey;
            lock (_gate)
                return HKDF.DeriveKey(
                    HashAlgorithmName.SHA256, _own.DeriveRawSecretAgreement(key), HMACSHA256.HashSizeInBytes, info: Purpose.ToArray());
        }
        catch (Exception e) when (e is CryptographicException or PlatformNotSupportedException)
        {
            // The key is not a point on the curve, which Windows reports as an unsupported curve. That member is probed over its link.
            return null;
        }
    }
}
