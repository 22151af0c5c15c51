using System.Buffers;
using System.Globalization;
using System.Text;
using Google.Protobuf;

namespace ActorCluster.Serialization;

/// <summary>
/// Converts between the JSON of <see cref="Utf8TextEncoder"/> and that of the default encoder. Nodes of every release recognize a retry by a hash of
/// the escaped form, so whatever they hash keeps that form, unless it then exceeds a limit for which earlier releases rejected it.
/// </summary>
static class JsonEscapes
{
    const int EscapeBytes = 6;

    /// <summary>Returns escaped JSON as it is, unless it exceeds a limit.</summary>
    public static ByteString Fit(ByteString json, int limit) => json.Length <= limit ? json : Unescape(json);

    public static string Unescape(string json) =>
        json.Contains(@"\u", StringComparison.Ordinal) ? Unescape(ByteString.CopyFromUtf8(json)).ToStringUtf8() : json;

    public static ByteString Unescape(ByteString json)
    {
        var rest = json.Span;
        if (rest.IndexOf(@"\u"u8) < 0) return json;
        var output = new ArrayBufferWriter<byte>(rest.Length);
        for (int at; (at = rest.IndexOf((byte)'\\')) >= 0;)
        {
            output.Write(rest[..at]);
            rest = rest[at..];
            if (RuneAt(rest) is { IsAscii: false } rune && !Utf8TextEncoder.Instance.WillEncode(rune.Value))
            {
                output.Advance(rune.EncodeToUtf8(output.GetSpan(rune.Utf8SequenceLength)));
                rest = rest[(rune.Utf16SequenceLength * EscapeBytes)..];
            }
            else
            {
                // The second character may be a backslash, which then starts no escape.
                var kept = Math.Min(2, rest.Length);
                output.Write(rest[..kept]);
                rest = rest[kept..];
            }
        }

        output.Write(rest);
        return ByteString.CopyFrom(output.WrittenSpan);
    }

    /// <summary>Returns the escaped form of some JSON, unless that exceeds a limit.</summary>
    public static ByteString Escape(ByteString json, int limit)
    {
        if (Ascii.IsValid(json.Span)) return json;
        var escaped = new StringBuilder(json.Length);
        foreach (var unit in json.ToStringUtf8())
        {
            if (char.IsAscii(unit)) escaped.Append(unit);
            else escaped.Append(CultureInfo.InvariantCulture, $@"\u{(int)unit:X4}");
        }

        return escaped.Length <= limit ? ByteString.CopyFromUtf8(escaped.ToString()) : json;
    }

    static Rune? RuneAt(ReadOnlySpan<byte> json)
    {
        if (UnitAt(json) is not { } first) return null;
        if (Rune.TryCreate(first, out var rune)) return rune;
        return UnitAt(json[EscapeBytes..]) is { } second && Rune.TryCreate(first, second, out rune) ? rune : null;
    }

    static char? UnitAt(ReadOnlySpan<byte> json) =>
        json.Length >= EscapeBytes && json.StartsWith(@"\u"u8)
        && ushort.TryParse(json[2..EscapeBytes], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var unit)
            ? (char)unit
            : null;
}
