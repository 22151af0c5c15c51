using ActorCluster.Protocol;
using static Google.Protobuf.WireFormat;

namespace ActorCluster.TableStore;

/// <summary>
/// Bounds the nesting depth of a serialized protobuf message without building it. The encoding does not distinguish a message from a string, so every
/// length-delimited field counts as a message. The bound can therefore be too high, but never too low.
/// </summary>
static class WireNesting
{
    /// <summary>Returns false if a well-formed message certainly has at most <paramref name="levels"/> levels of messages inside it.</summary>
    public static bool MayExceed(ReadOnlySpan<byte> message, int levels)
    {
        // Each level takes at least two bytes.
        if (message.Length <= 2 * levels) return false;
        var groups = 0;
        for (var fields = new WireFields(message, entersGroups: true); fields.MoveNext();)
        {
            if (fields.Type == WireType.LengthDelimited && (groups == levels || MayExceed(message[fields.Value], levels - groups - 1))) return true;
            if (fields.Type == WireType.StartGroup && ++groups > levels) return true;
            if (fields.Type == WireType.EndGroup && --groups < 0) return false; // These bytes are not a message.
        }

        return false;
    }
}
