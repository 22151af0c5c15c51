using System.Globalization;
using System.Text;

namespace ActorCluster.Protocol;

/// <summary>Escapes user input for human-readable messages. It escapes characters that a terminal would interpret or that are invisible.</summary>
public static class Printable
{
    /// <summary>Returns the text with such characters written as escape sequences.</summary>
    public static string Of(string text)
    {
        if (!text.Any(NeedsWriting)) return text;
        var written = new StringBuilder(text.Length + 8);
        foreach (var c in text)
        {
            _ = c switch
            {
                '\n' => written.Append("\\n"),
                '\r' => written.Append("\\r"),
                '\t' => written.Append("\\t"),
                _ when NeedsWriting(c) => written.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:x4}"),
                _ => written.Append(c),
            };
        }

        return written.ToString();
    }

    // Format characters are invisible or change the direction of text.
    static bool NeedsWriting(char c) => char.IsControl(c) || char.GetUnicodeCategory(c) == UnicodeCategory.Format;
}
