using System.Text.Json;
using System.Text.Unicode;
using Google.Protobuf;

namespace ActorCluster.Calls.Transfer;

/// <summary>Moves stored JSON into and out of a line as text, so that numbers, escapes and the order of properties stay as they are.</summary>
static class JsonLineText
{
    /// <summary>The number of levels of a line that enclose the value of an item.</summary>
    const int EnclosingLevels = 5;

    static readonly JsonDocumentOptions ValueOptions = new() { MaxDepth = TransferLimits.JsonDepth, AllowDuplicateProperties = false };

    public static JsonDocumentOptions LineOptions { get; } = ValueOptions with { MaxDepth = TransferLimits.JsonDepth + EnclosingLevels };

    /// <summary>
    /// Returns whether bytes are JSON that a line can hold without loss. Trailing whitespace would be lost, and the serializer stores notes in it.
    /// </summary>
    public static bool Fits(ByteString bytes)
    {
        if (bytes.Span is not [.., > (byte)' '] || !Utf8.IsValid(bytes.Span)) return false;
        try
        {
            using var document = JsonDocument.Parse(bytes.Memory, ValueOptions);
            return true;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return false;
        }
    }

    /// <summary>Removes the whitespace between the tokens of valid JSON.</summary>
    public static ReadOnlySpan<byte> Compact(ReadOnlySpan<byte> json)
    {
        if (!json.ContainsAnyInRange((byte)0, (byte)' ')) return json;
        var (compact, length, isInString, isEscaped) = (new byte[json.Length], 0, false, false);
        foreach (var next in json)
        {
            if (isInString || next > ' ') compact[length++] = next;
            if (next == '"' && !isEscaped) isInString = !isInString;
            isEscaped = next == '\\' && !isEscaped;
        }

        return compact.AsSpan(0, length);
    }
}
