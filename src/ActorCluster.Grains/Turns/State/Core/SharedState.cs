using System.Collections.Concurrent;
using Google.Protobuf;

namespace ActorCluster.Grains;

/// <summary>
/// The copy of a large committed state that read-only turns share. No writing turn begins from it, so a change to it is never committed. The first
/// call of each method and a sample of the later ones verify that it is unchanged, at an average cost that does not depend on the size of the state.
/// </summary>
sealed class SharedState
{
    /// <summary>The average number of bytes that are verified per read.</summary>
    const int VerifiedBytesPerRead = 64;

    readonly ByteString _bytes;
    readonly ConcurrentDictionary<string, bool> _methods = new(concurrencyLevel: 1, capacity: 3, StringComparer.Ordinal);
    int _readsUntilCheck;

    SharedState(object copy, ByteString bytes) => (Copy, _bytes) = (copy, bytes);

    public object Copy { get; }

    /// <summary>Returns the shared copy of a state, or null if the turn must deserialize its own.</summary>
    public static SharedState? Of(ReplicatedGrain grain, ByteString bytes)
    {
        if (!ReferenceEquals(bytes, grain.Applied) || grain.KeepLive(bytes) is not { IsSharingUnsafe: false } live) return null;
        return live.Shared is { } known && ReferenceEquals(known._bytes, bytes) ? known : live.Shared = new(grain.ReadState(bytes), bytes);
    }

    /// <summary>Returns the serialized state at the end of a read-only turn. It differs from the committed one if a check finds a change.</summary>
    public ByteString Save(ReplicatedGrain grain, string method)
    {
        if (!_methods.TryAdd(method, true) && _readsUntilCheck-- > 0) return _bytes;
        var isUnchanged = false;
        try
        {
            var bytes = grain.IsAsRead(Copy) ? _bytes : grain.WriteState(Copy);
            isUnchanged = bytes.Equals(_bytes);
            return bytes;
        }
        finally
        {
            _readsUntilCheck = isUnchanged ? _bytes.Length / VerifiedBytesPerRead : 0;
            if (!isUnchanged) grain.Live!.StopSharing();
        }
    }
}
