using System.Text.Json;
using System.Text.Unicode;
using ActorCluster.Protocol;

namespace ActorCluster.Web.Input;

/// <summary>
/// Finds what JSON parsers accept but cannot preserve (RFC 7493, section 2): text that is not Unicode, and a member that occurs twice in an object.
/// </summary>
static class JsonCheck
{
    const int MaxDepth = WebLimits.CheckedJsonDepth;

    static readonly JsonReaderOptions Lenient = new() { MaxDepth = MaxDepth, AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip };

    /// <summary>Returns the first such fault, or null. Syntax errors are left to the parser that reads the JSON afterward.</summary>
    /// <param name="json">The JSON in UTF-8.</param>
    /// <param name="field">The name to use in the error message.</param>
    public static Failure? Check(ReadOnlySpan<byte> json, string field)
    {
        var reader = new Utf8JsonReader(json, Lenient);
        var objects = new Stack<(HashSet<string> Names, string? Parent)>();
        string? member = null;
        try
        {
            while (reader.Read())
            {
                switch (reader.TokenType)
                {
                    case JsonTokenType.StartObject:
                        objects.Push((new(StringComparer.Ordinal), member));
                        break;
                    case JsonTokenType.EndObject:
                        member = objects.Pop().Parent;
                        break;
                    case JsonTokenType.PropertyName:
                        member = objects.Peek().Parent;
                        member = reader.GetString()!;
                        if (!objects.Peek().Names.Add(member)) return Malformed($"{field} has the member '{Printable.Of(member)}' twice");
                        break;
                    case JsonTokenType.String when reader.ValueIsEscaped || !Utf8.IsValid(reader.ValueSpan):
                        _ = reader.GetString();
                        break;
                }
            }

            return null;
        }
        catch (InvalidOperationException)
        {
            // GetString throws this for text that is not Unicode. For a member's name, the location is the enclosing member.
            var location = member is null ? "" : $" in '{Printable.Of(member)}'";
            return Malformed($"{field} has invalid UTF-8 or an unpaired surrogate{location}");
        }
        catch (JsonException)
        {
            return null;
        }
    }

    static Failure Malformed(string message) => Failures.NotExecuted(ErrorCode.MalformedJson, message);
}
