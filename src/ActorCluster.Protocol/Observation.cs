using Google.Protobuf;

namespace ActorCluster.Protocol.Membership;

/// <summary>
/// Caches the encoded size and hash of an observation, because every member stores it, compares it by hash and forwards it many times.
/// Invariant: an observation does not change after either value has been read.
/// </summary>
sealed partial class Observation
{
    int _encodedBytes;
    ulong _encodedHash;

    /// <summary>Gets the size of the wire form, in bytes.</summary>
    public int EncodedBytes => _encodedBytes != 0 ? _encodedBytes : _encodedBytes = CalculateSize();

    /// <summary>Gets the hash of the wire form, which is the same for equal content on every node.</summary>
    public ulong EncodedHash => _encodedHash != 0 ? _encodedHash : _encodedHash = StableHash.Of(this.ToByteArray());
}
