using System.Buffers;
using System.Globalization;
using System.Text;

namespace EdgeAgent.Wasm;

/// <summary>
/// A function's response: a status line, header lines, an empty line and the body. The format is that of HTTP/1.1, except that the version and the
/// carriage returns are optional.
/// </summary>
public sealed record FunctionAnswer(int Status, IReadOnlyList<KeyValuePair<string, string>> Headers, ReadOnlyMemory<byte> Body)
{
    const int MostHeaders = 100;
    static readonly SearchValues<char> TokenCharacters =
        SearchValues.Create("!#$%&'*+-.^_`|~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz");

    /// <exception cref="FunctionException">The response is malformed.</exception>
    public static FunctionAnswer Parse(ReadOnlyMemory<byte> answer)
    {
        var rest = answer;
        var status = ParseStatus(ReadLine(ref rest));
        List<KeyValuePair<string, string>> headers = [];
        for (var line = ReadLine(ref rest); line.Length > 0; line = ReadLine(ref rest))
        {
            if (headers.Count == MostHeaders) throw Bad($"has more than {MostHeaders} headers");
            headers.Add(ParseHeader(line));
        }

        return new FunctionAnswer(status, headers, rest);
    }

    static string ReadLine(ref ReadOnlyMemory<byte> rest)
    {
        var end = rest.Span.IndexOf((byte)'\n');
        if (end < 0) throw Bad("has no empty line after its headers");
        var line = rest.Span[..end];
        rest = rest[(end + 1)..];
        return Encoding.Latin1.GetString(line is [.., (byte)'\r'] ? line[..^1] : line);
    }

    static int ParseStatus(string line)
    {
        var words = line.Split(' ', 3);
        var word = words[0].StartsWith("HTTP/", StringComparison.Ordinal) && words.Length > 1 ? words[1] : words[0];
        return int.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out var status) && status is >= 200 and <= 599
            ? status
            : throw Bad("does not begin with a status from 200 to 599");
    }

    static KeyValuePair<string, string> ParseHeader(string line)
    {
        var colon = line.IndexOf(':', StringComparison.Ordinal);
        if (colon <= 0 || line.AsSpan(0, colon).ContainsAnyExcept(TokenCharacters)) throw Bad("has a header without a name");
        var value = line[(colon + 1)..].Trim(' ', '\t');
        if (value.Any(c => c is < ' ' and not '\t' or > '~')) throw Bad($"has characters in its header {line[..colon]} that are not ASCII");
        return new(line[..colon], value);
    }

    static FunctionException Bad(string why) => new(FunctionFault.BadAnswer, $"the function's response {why}");
}
