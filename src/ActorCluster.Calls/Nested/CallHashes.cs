using System.Runtime.InteropServices;
using ActorCluster.Protocol;
using Google.Protobuf;

namespace ActorCluster.Calls;

/// <summary>The hashes of a request from which its ID and its slot follow. Stored records depend on them.</summary>
/// <param name="Target">The hash of its grain.</param>
/// <param name="Method">The hash of its method.</param>
/// <param name="Series">The hash that all calls of the same method of the same grain share.</param>
/// <param name="Content">The hash that equal requests share.</param>
/// <param name="Values">The hash that equal requests share in any spelling, or null if the request gets no slot.</param>
readonly record struct CallHashes(ulong Target, ulong Method, ulong Series, ulong Content, ulong? Values)
{
    public static CallHashes Of(GrainTarget target, string method, ByteString message, bool hasSlot)
    {
        var targetHash = Combine(StableHash.Of(target.Kind), StableHash.Of(target.Identity));
        var methodHash = StableHash.Of(method);
        var arguments = Combine(StableHash.Of(message.Span), StableHash.Of(RequestContext.Current.Span));
        var series = Combine(targetHash, methodHash);
        var key = StableHash.Of(target.IdempotencyKey);
        var content = Combine(series, Combine(key, arguments));
        return new(targetHash, methodHash, series, content, hasSlot ? Combine(key, CallValues.Of(message)) : null);
    }

    public static ulong Combine(ulong first, ulong second) => StableHash.Of(MemoryMarshal.AsBytes<ulong>([first, second]));
}
