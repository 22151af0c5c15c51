using System.Text.Json;
using ActorCluster.Protocol.Tables;

namespace ActorCluster.Tables.Typed;

/// <summary>Parses keys in the text form used on command lines and in URLs.</summary>
static class TextKeys
{
    /// <summary>Parses a key attribute: its name, followed by <c>:N</c> for a number, <c>:B</c> for a binary, or the type of a time.</summary>
    /// <exception cref="ArgumentException">The type is invalid or the name is empty.</exception>
    public static KeyAttribute ReadAttribute(string text)
    {
        var at = text.LastIndexOf(':');
        var name = at < 0 ? text : text[..at];
        if (name.Length == 0) throw new ArgumentException("the name of a key is empty");
        return (at < 0 ? "S" : text[(at + 1)..]) switch
        {
            "S" => new() { Name = name },
            "N" => new() { Name = name, Type = KeyType.Number },
            "B" => new() { Name = name, Type = KeyType.Binary },
            nameof(DateTime) => new() { Name = name, Order = ValueOrder.DateTime },
            nameof(DateTimeOffset) => new() { Name = name, Order = ValueOrder.Instant },
            nameof(TimeSpan) => new() { Name = name, Order = ValueOrder.Duration },
            var type => throw new ArgumentException(
                $"'{type}' is not a valid key type; expected S (string), N (number), B (binary), DateTime, DateTimeOffset or TimeSpan"),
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
