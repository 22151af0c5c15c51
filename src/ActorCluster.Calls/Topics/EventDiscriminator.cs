using ActorCluster.Protocol;

namespace ActorCluster.Calls;

/// <summary>
/// Distinguishes event types that have the same wire name, such as <c>OrderEvents.Deleted</c> and <c>UserEvents.Deleted</c>. It is a hash of the
/// type's full name. It follows the JSON as whitespace, so that JSON parsers ignore it.
/// </summary>
static class EventDiscriminator
{
    const int Digits = 20;

    static ReadOnlySpan<byte> Marker => "\r \r"u8;

    static ReadOnlySpan<byte> Symbols => " \t\n"u8;

    public static byte[] Of(Type type) => OfName(type.ToString());

    /// <summary>Returns the discriminator of a serialized event, which is empty if the publisher sent none.</summary>
    public static ReadOnlySpan<byte> In(ReadOnlySpan<byte> json)
    {
        var end = json[Math.Max(0, json.Length - Marker.Length - Digits)..];
        return end.StartsWith(Marker) ? end : [];
    }

    /// <summary>Returns the discriminators of the other loaded types that have the name of a type.</summary>
    public static byte[][] OfNamesakes(Type type) => [.. Namesakes.Of(type).Select(OfName)];

    static byte[] OfName(string fullName)
    {
        var hash = StableHash.Of(fullName);
        byte[] text = [.. Marker, .. new byte[Digits]];
        for (var i = Marker.Length; i < text.Length; i++, hash /= 3) text[i] = Symbols[(int)(hash % 3)];
        return text;
    }
}
