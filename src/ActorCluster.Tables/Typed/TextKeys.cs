using System.Text.Json;
using ActorCluster.Protocol.Tables;

namespace ActorCluster.Tables.Typed;

/// <summary>Parses keys in the text form used on command lines and in URLs.</summary>
static class TextKeys
{
    /// <summary>Parses a key attribute: its name, followed by <c>:N</c> for a number or <c>:B</c> for a binary.</summary>
    /// <exception cref="ArgumentException">The type is invalid or the name is empty.</exception>
    public static KeyAttribute ReadAttribute(string text)
    {
        var at = text.LastIndexOf(':');
        var name = at < 0 ? text : text[..at];
        if (name.Length == 0) throw new ArgumentException("the name of a key is empty");
        return new KeyAttribute
        {
            Name = name,
            Type = at < 0 ? KeyType.String : text[(at + 1)..] switch
            {
                "S" => KeyType.String,
                "N" => KeyType.Number,
                "B" => KeyType.Binary,
                var type => throw new ArgumentException($"'{type}' is not a valid key type; expected S (string), N (number) or B (binary)"),
            },
        };
    }

    /// <summary>Parses a key value. Numbers are written as literals and binaries in Base64.</summary>
    /// <exception cref="ArgumentException">The text is not a valid value of the attribute's type.</exception>
    public static object ReadValue(KeyAttribute attribute, string text)
    {
        try
        {
            return attribute.Type switch
            {
                KeyType.Number => JsonElement.Parse(text),
                KeyType.Binary => Convert.FromBase64String(text),
                _ => text,
            };
        }
        catch (Exception e) when (e is JsonException or FormatException)
        {
            throw new ArgumentException($"'{text}' is not a valid {attribute.Type}, the type of key attribute '{attribute.Name}'", e);
        }
    }
}
