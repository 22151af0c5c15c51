using System.Text.Json;
using System.Text.RegularExpressions;

namespace EdgeControlPlane;

/// <summary>Describes a request that could not be parsed, in terms of the API rather than its implementation.</summary>
public static partial class BindingErrors
{
    /// <summary>Describes a body that is not valid JSON or does not have the expected shape.</summary>
    public static ErrorInfo Body(JsonException e)
    {
        if (Unknown().Match(e.Message) is { Success: true } other) return Of(other.Groups[1].Value, "is not a known field");
        var field = e.Path?.TrimStart('$', '.') is { Length: > 0 } path ? path : "body";
        if (Missing().Match(e.Message) is { Success: true } missing)
        {
            var parent = field == "body" ? "" : field + ".";
            var fields = missing.Groups["name"].Captures.ToDictionary(name => parent + name.Value, _ => "is missing");
            return new ErrorInfo("VALIDATION_FAILED", $"{string.Join(", ", fields.Keys)} is missing", Details: fields);
        }

        var isOfOtherType = e.Message.StartsWith("The JSON value could not be converted", StringComparison.Ordinal);
        var place = $"line {e.LineNumber + 1}, byte {e.BytePositionInLine}";
        return Of(field, isOfOtherType ? $"has the wrong type ({place})" : e.Message);

        static ErrorInfo Of(string field, string problem) =>
            new("MALFORMED_JSON", "the request body is invalid", Details: new Dictionary<string, string> { [field] = problem });
    }

    /// <summary>Describes an invalid URL parameter or a missing body.</summary>
    public static ErrorInfo Request(BadHttpRequestException e)
    {
        if (Parameter().Match(e.Message) is not { Success: true } parameter) return new ErrorInfo("BAD_REQUEST", "the body is missing: send JSON");
        var (name, problem) = (parameter.Groups["name"].Value, $"has the invalid value \"{parameter.Groups["value"].Value}\"");
        return new ErrorInfo("VALIDATION_FAILED", $"{name} {problem}", Details: new Dictionary<string, string> { [name] = problem });
    }

    [GeneratedRegex("^The JSON property '(.*?)' could not be mapped")]
    private static partial Regex Unknown();

    [GeneratedRegex("was missing required properties[^']*(?:'(?<name>\\w+)'[^']*)+$")]
    private static partial Regex Missing();

    [GeneratedRegex("^Failed to bind parameter \".* (?<name>\\w+)\" from \"(?<value>.*)\"\\.$", RegexOptions.Singleline)]
    private static partial Regex Parameter();
}
