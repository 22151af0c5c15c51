using ActorCluster.Indexes;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using static ActorCluster.Protocol.Grains.StateCondition.Types;

namespace ActorCluster.Grains.Features.Queries;

/// <summary>A range of encoded values or positions. Index reads and scans both compare encoded values, so they always agree.</summary>
/// <param name="From">The inclusive lower bound.</param>
/// <param name="To">The exclusive upper bound.</param>
readonly record struct ValueRange(byte[] From, byte[] To)
{
    public bool IsEmpty => !Precedes(From, To);

    public static ValueRange StartingWith(byte[] prefix) => new(prefix, IndexEncoding.After(prefix));

    /// <summary>Returns whether a condition matches the values outside its range instead of those inside.</summary>
    public static bool IsExclusion(StateCondition condition) => condition is { Comparison: Comparison.NotEqual, HasValue: true };

    /// <summary>Returns the range of a condition. As in C#, null and NaN are neither less nor greater than any value.</summary>
    /// <exception cref="FormatException">The condition does not fit the column's type.</exception>
    public static ValueRange Of(StateCondition condition, GrainIndexColumn column)
    {
        if (condition.Comparison == Comparison.StartsWith)
        {
            return column.Type == GrainIndexType.Text && condition.HasValue
                ? StartingWith(IndexEncoding.TextPrefix(condition.Value))
                : throw new FormatException($"startswith does not apply to {Printable.Of(column.Path)}; it requires a text property and a text");
        }

        if (!IndexEncoding.TryParse(column, condition.HasValue ? condition.Value : null, out var value))
            throw new FormatException(Printable.Of($"'{condition.Value}' is not a valid value of {column.Path}; expected {Expected(column)}"));
        var (equal, notNull) = (StartingWith(value), new ValueRange(IndexEncoding.NotNull, IndexEncoding.After([])));
        var ordered = column.Type != GrainIndexType.Float ? notNull : new(
            IndexEncoding.Encode(column.Type, double.NegativeInfinity),
            IndexEncoding.After(IndexEncoding.Encode(column.Type, double.PositiveInfinity)));
        return condition.Comparison switch
        {
            Comparison.Equal => equal,
            Comparison.NotEqual => condition.HasValue ? equal : notNull,
            _ when !ordered.Contains(value) => new(value, value),
            Comparison.Less => ordered with { To = equal.From },
            Comparison.LessOrEqual => ordered with { To = equal.To },
            Comparison.Greater => ordered with { From = equal.To },
            _ => ordered with { From = equal.From },
        };
    }

    /// <summary>Returns the ranges of a condition for a local <see cref="DateTime"/>, which is encoded as an instant, and for other values.</summary>
    /// <exception cref="FormatException">The condition does not fit the column's type.</exception>
    public static (ValueRange Local, ValueRange Other) ByKind(StateCondition condition, GrainIndexColumn column)
    {
        if (condition.HasClock)
            return (Of(new(condition) { Value = condition.Instant }, column), Of(new(condition) { Value = condition.Clock }, column));
        var range = Of(condition, column);
        return (range, range);
    }

    /// <summary>Returns the smallest range that contains this one and another.</summary>
    public ValueRange Cover(ValueRange other) => new(Precedes(From, other.From) ? From : other.From, Precedes(other.To, To) ? To : other.To);

    public bool Contains(byte[] value) => !Precedes(value, From) && Precedes(value, To);

    public ValueRange Intersect(ValueRange other) => new(Precedes(From, other.From) ? other.From : From, Precedes(other.To, To) ? other.To : To);

    /// <summary>Returns the part that remains to be read after a position. An empty position is the beginning.</summary>
    public ValueRange After(ReadOnlySpan<byte> position, bool descending) =>
        position.IsEmpty ? this : Intersect(descending ? this with { To = [.. position] } : this with { From = [.. position, 0] });

    static bool Precedes(byte[] a, byte[] b) => a.AsSpan().SequenceCompareTo(b) < 0;

    static string Expected(GrainIndexColumn column) => column.Type switch
    {
        _ when column.Members.Count > 0 => $"one of {string.Join(", ", column.Members.Select(member => member.Name))}",
        GrainIndexType.Boolean => "true or false",
        GrainIndexType.Integer => "an integer",
        GrainIndexType.Guid => "a GUID",
        GrainIndexType.Time => "a time such as 2027-01-31T12:00:00Z",
        GrainIndexType.Date => "a date such as 2027-01-31",
        GrainIndexType.Duration => "a duration such as 12:30:00, 7.00:00:00 or 90s",
        _ => "a number",
    };
}
