using System.Text.Json;

namespace ActorCluster.Protocol;

/// <summary>
/// Writes JSON strings that can be long. <see cref="Utf8JsonWriter"/> needs up to 30 bytes of buffers for each character that it escapes in one
/// call, and the shared array pool keeps those for each thread. Segments keep the buffers small.
/// </summary>
static class JsonStrings
{
    const int SegmentLength = 8 * 1024;

    /// <summary>Writes a string value.</summary>
    public static void WriteLongString(this Utf8JsonWriter json, ReadOnlySpan<char> text)
    {
        for (; text.Length > SegmentLength; text = text[SegmentLength..]) json.WriteStringValueSegment(text[..SegmentLength], isFinalSegment: false);
        json.WriteStringValueSegment(text, isFinalSegment: true);
    }

    /// <summary>Writes a string value from valid UTF-8.</summary>
    public static void WriteLongString(this Utf8JsonWriter json, ReadOnlySpan<byte> text)
    {
        for (; text.Length > SegmentLength; text = text[SegmentLength..]) json.WriteStringValueSegment(text[..SegmentLength], isFinalSegment: false);
        json.WriteStringValueSegment(text, isFinalSegment: true);
    }
}
