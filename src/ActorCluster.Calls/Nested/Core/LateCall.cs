using ActorCluster.Protocol;
using Google.Protobuf;

namespace ActorCluster.Calls;

/// <summary>A call that a failed handler has made after another effect or a setback, and that may therefore be a compensation.</summary>
/// <param name="Parent">The call that the handler serves.</param>
/// <param name="Request">Its ID.</param>
readonly record struct LateCall(ulong Parent, ulong Request)
{
    public static IEnumerable<LateCall> Unpack(ByteString list) =>
        PackedNumbers.Unpack(list).Chunk(2).Select(pair => new LateCall(pair[0], pair[^1]));

    public ByteString AppendTo(ByteString list) => PackedNumbers.Append(PackedNumbers.Append(list, Parent), Request);
}
