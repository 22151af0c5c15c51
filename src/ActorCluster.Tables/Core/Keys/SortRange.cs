using ActorCluster.Protocol.Tables;

namespace ActorCluster.Tables.Keys;

/// <summary>A range of positions. <c>From</c> is inclusive; <c>To</c> is exclusive, or null if unbounded.</summary>
readonly record struct PositionRange(byte[] From, byte[]? To)
{
    public static readonly PositionRange All = new([], null);

    /// <summary>Returns the part of the range after a position, or before it when reading backward.</summary>
    public PositionRange Beyond(byte[] position, bool backwards) => backwards ? this with { To = position } : this with { From = [.. position, 0] };
}

/// <summary>Specifies the comparison applied to a sort key.</summary>
enum SortCondition
{
    Any,
    Equal,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
    Between,
    BeginsWith,
}

/// <summary>Builds position ranges from key conditions.</summary>
static class SortRange
{
    /// <summary>Returns the positions of the items that have one partition key and match a sort key condition.</summary>
    /// <param name="start">The prefix of all these positions. It is not modified.</param>
    /// <param name="condition">The sort key condition.</param>
    /// <param name="value">The value to compare with.</param>
    /// <param name="highest">The upper bound for <see cref="SortCondition.Between"/>.</param>
    /// <param name="order">The order of the sort key.</param>
    public static PositionRange Of(
        ReadOnlySpan<byte> start, SortCondition condition, AttributeValue? value = null, AttributeValue? highest = null, ValueOrder order = default)
    {
        var first = start.ToArray();
        var end = KeyWriter.After(start);
        return condition switch
        {
            SortCondition.Any => new(first, end),
            SortCondition.Equal => new(At(start, value!, order), After(start, value!, order)),
            SortCondition.Less => new(first, At(start, value!, order)),
            SortCondition.LessOrEqual => new(first, After(start, value!, order)),
            SortCondition.Greater => new(After(start, value!, order)!, end),
            SortCondition.GreaterOrEqual => new(At(start, value!, order), end),
            SortCondition.Between => new(At(start, value!, order), After(start, highest!, order)),
            _ => Beginning(new KeyWriter().AddRaw(start).AddStart(value!, order).ToArray()),
        };
    }

    static PositionRange Beginning(byte[] start) => new(start, KeyWriter.After(start));

    static byte[] At(ReadOnlySpan<byte> start, AttributeValue value, ValueOrder order) => new KeyWriter().AddRaw(start).Add(value, order).ToArray();

    static byte[]? After(ReadOnlySpan<byte> start, AttributeValue value, ValueOrder order) => KeyWriter.After(At(start, value, order));
}
