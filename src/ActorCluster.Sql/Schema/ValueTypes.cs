using System.Text.Json;
using System.Text.RegularExpressions;
using ActorCluster.Protocol.Deployments;

namespace ActorCluster.Sql.Schema;

/// <summary>
/// Finds the types of column that can show a value. Without a schema, the form of a string decides. The patterns match only valid values,
/// because PostgreSQL fails a whole query if it cannot convert one.
/// </summary>
static partial class ValueTypes
{
    public const string DatePattern = $"^{Day}$";
    public const string TimePattern = $"^{Day}T{Clock}(Z|[+-](0[0-9]|1[0-4]):[0-5][0-9])?$";
    public const string DurationPattern = $"^-?([0-9]{{1,8}}[.])?{Clock}$";

    /// <summary>It excludes leading zeros, so that different strings are different numbers.</summary>
    public const string IntegerPattern = "^(0|-?[1-9][0-9]*)$";

    /// <summary>A longer string is text.</summary>
    public const int LongestBytes = 1000;

    const string Day = "(?!0000)([0-9]{4}-((0[1-9]|1[0-2])-(0[1-9]|1[0-9]|2[0-8])|(0[13-9]|1[0-2])-(29|30)|(0[13578]|1[02])-31)"
        + "|([0-9]{2}(0[48]|[2468][048]|[13579][26])|([02468][048]|[13579][26])00)-02-29)";
    const string Clock = "([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?";

    /// <summary>The stored shape of a dictionary names the type of its keys, so a string key is text whatever its form.</summary>
    public static ColumnType OfKey(string keyType) => keyType switch
    {
        "integer" => ColumnType.Integer,
        "ulong" => ColumnType.Integer | ColumnType.Verbatim,
        "TimeSpan" => ColumnType.Interval,
        "DateOnly" => ColumnType.Date,
        "DateTimeOffset" => ColumnType.Time,
        _ => ColumnType.Text,
    };

    /// <summary>Returns the types that the values of a declared type can have, or none if it is unknown.</summary>
    public static ColumnType Of(SchemaType type) => type switch
    {
        SchemaType.Text or SchemaType.Guid or SchemaType.Reference => ColumnType.Text,
        SchemaType.Boolean => ColumnType.Boolean,
        SchemaType.Integer => ColumnType.Number,
        SchemaType.Number => ColumnType.Number | ColumnType.Exact,
        SchemaType.BigInteger => ColumnType.Integer | ColumnType.Verbatim,
        SchemaType.Time => ColumnType.Time,
        SchemaType.Date => ColumnType.Date,
        SchemaType.Duration => ColumnType.Interval,
        SchemaType.Json => ColumnType.Json,
        _ => default,
    };

    /// <param name="reader">A reader at a value that is not null.</param>
    /// <param name="buffer">Space for <see cref="LongestBytes"/> characters.</param>
    public static ColumnType Of(ref Utf8JsonReader reader, scoped Span<char> buffer)
    {
        if (reader.TokenType is JsonTokenType.True or JsonTokenType.False) return ColumnType.Boolean;
        if (reader.TokenType == JsonTokenType.Number) return reader.TryGetInt64(out _) ? ColumnType.Number : ColumnType.Number | ColumnType.Exact;
        if (reader.TokenType != JsonTokenType.String) return ColumnType.Json;
        if (reader.ValueSpan.Length > LongestBytes) return ColumnType.Text;
        var text = buffer[..reader.CopyString(buffer)];
        return text is "NaN" or "Infinity" or "-Infinity" ? ColumnType.NotFinite
            : text is [.., '\n'] ? ColumnType.Text // Only .NET lets $ match before a final line break.
            : Time().IsMatch(text) ? ColumnType.Time
            : Date().IsMatch(text) ? ColumnType.Date
            : Duration().IsMatch(text) ? ColumnType.Interval
            : Integer().IsMatch(text) ? ColumnType.Integer | ColumnType.Verbatim
            : ColumnType.Text;
    }

    [GeneratedRegex(TimePattern, RegexOptions.ExplicitCapture)]
    private static partial Regex Time();

    [GeneratedRegex(DatePattern, RegexOptions.ExplicitCapture)]
    private static partial Regex Date();

    [GeneratedRegex(DurationPattern, RegexOptions.ExplicitCapture)]
    private static partial Regex Duration();

    [GeneratedRegex(IntegerPattern, RegexOptions.ExplicitCapture)]
    private static partial Regex Integer();
}
