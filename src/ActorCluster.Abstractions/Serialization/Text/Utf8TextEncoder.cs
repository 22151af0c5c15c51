using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;

namespace ActorCluster.Serialization;

/// <summary>
/// Leaves non-ASCII text as it is, and otherwise escapes like the default encoder, so the JSON is as safe in a page or a terminal. The encoders of
/// .NET always escape emojis, and their result depends on the runtime's version of Unicode.
/// </summary>
sealed class Utf8TextEncoder : JavaScriptEncoder
{
    static readonly SearchValues<char> PlainAscii =
        SearchValues.Create([.. Enumerable.Range(0, 0x80).Where(code => !Default.WillEncode(code)).Select(code => (char)code)]);

    public static Utf8TextEncoder Instance { get; } = new();

    public override int MaxOutputCharactersPerInputCharacter => Default.MaxOutputCharactersPerInputCharacter;

    public override bool WillEncode(int unicodeScalar) => unicodeScalar switch
    {
        < 0x80 => !PlainAscii.Contains((char)unicodeScalar),
        <= 0x9F => true, // Control characters
        (>= 0x2028 and <= 0x202E) or (>= 0x2066 and <= 0x2069) => true, // Line separators, and overrides of the writing direction
        0xFEFF or (>= 0xFFFD and <= 0xFFFF) => true, // The byte order mark, the replacement character and noncharacters
        _ => false,
    };

    public override unsafe int FindFirstCharacterToEncode(char* text, int textLength) => IndexToEncode(new ReadOnlySpan<char>(text, textLength));

    public override unsafe bool TryEncodeUnicodeScalar(int unicodeScalar, char* buffer, int bufferLength, out int numberOfCharactersWritten) =>
        WillEncode(unicodeScalar)
            ? Default.TryEncodeUnicodeScalar(unicodeScalar, buffer, bufferLength, out numberOfCharactersWritten)
            : new Rune(unicodeScalar).TryEncodeToUtf16(new Span<char>(buffer, bufferLength), out numberOfCharactersWritten);

    int IndexToEncode(ReadOnlySpan<char> text)
    {
        for (var at = text.IndexOfAnyExcept(PlainAscii); at >= 0 && at < text.Length;)
        {
            // An unpaired surrogate is decoded as the replacement character.
            Rune.DecodeFromUtf16(text[at..], out var rune, out var length);
            if (WillEncode(rune.Value)) return at;
            at += length;
        }

        return -1;
    }
}
