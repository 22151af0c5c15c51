using System.Text.RegularExpressions;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using static ActorCluster.Protocol.Grains.StateCondition.Types;

namespace ActorCluster.Calls.Queries;

/// <summary>Parses text filters: <c>property operator value [and …]</c>. The property's type later decides what a value means.</summary>
static partial class FilterParser
{
    const int MaxQuotedInError = 20;

    /// <exception cref="FormatException">The filter is malformed or too long.</exception>
    public static List<StateCondition> Parse(string filter)
    {
        if (filter.Length > QueryRules.MaxQueryBytes)
            throw new FormatException($"filter has {filter.Length} characters; the limit is {QueryRules.MaxQueryBytes}");
        var conditions = new List<StateCondition>();
        var rest = filter.TrimStart();
        while (rest.Length > 0)
        {
            if (conditions.Count > 0) Read(And(), "'and' or the end; 'or' is not supported, and a value with spaces needs quotes");
            var condition = new StateCondition
            {
                Path = Read(Property(), "a property"),
                Comparison = ComparisonOf(Read(Operator(), "=, !=, <, <=, >, >= or startswith")),
            };
            if (ValueOf(Read(Value(), "a value; a quoted value ends with the same quote")) is { } value) condition.Value = value;
            conditions.Add(condition);
        }

        return conditions;

        string Read(Regex token, string expected)
        {
            if (token.Match(rest) is not { Success: true } match)
            {
                var found = rest.Length == 0 ? "the end" : $"'{Printable.Of(string.Concat(rest.EnumerateRunes().Take(MaxQuotedInError)))}'";
                throw new FormatException($"filter is invalid at position {filter.Length - rest.Length + 1} ({found}); expected {expected}");
            }

            rest = rest[match.Length..].TrimStart();
            return match.Value;
        }
    }

    static Comparison ComparisonOf(string token) => token switch
    {
        "=" or "==" => Comparison.Equal,
        "!=" or "<>" => Comparison.NotEqual,
        "<" => Comparison.Less,
        "<=" => Comparison.LessOrEqual,
        ">" => Comparison.Greater,
        ">=" => Comparison.GreaterOrEqual,
        _ => Comparison.StartsWith,
    };

    /// <summary>A quote inside a quoted value is doubled, as in SQL.</summary>
    static string? ValueOf(string token) =>
        token[0] is '\'' or '"' ? token[1..^1].Replace(new string(token[0], 2), token[..1], StringComparison.Ordinal)
        : token.Equals("null", StringComparison.OrdinalIgnoreCase) ? null
        : token;

    [GeneratedRegex(@"^(and\b|&&)", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex And();

    [GeneratedRegex(@"^\$?\w+(\.[\w-]+)*")]
    private static partial Regex Property();

    [GeneratedRegex(@"^(<>|!=|[<>=]=?|startswith\b)", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Operator();

    [GeneratedRegex("""^(('[^']*')+|("[^"]*")+|[^\s'"&|()<>=]+)""")]
    private static partial Regex Value();
}
