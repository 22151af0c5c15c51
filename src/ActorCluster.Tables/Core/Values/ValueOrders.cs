using System.Globalization;
using ActorCluster.Protocol.Tables;

namespace ActorCluster.Tables.Values;

/// <summary>
/// Compares strings as the values that they stand for. Items keep their strings, so offsets and kinds survive; only row keys and comparisons use the
/// sort texts. Row keys are stored, so the sort text of a string must never change.
/// </summary>
static class ValueOrders
{
    /// <summary>
    /// Returns a text whose ordinal order is the order of the values. A string that is not such a value is its own sort text, and so is every sort
    /// text. That of a time is in ISO 8601, so that a prefix such as <c>2026-03</c> selects a month.
    /// </summary>
    public static string SortTextOf(this ValueOrder order, string text) => order switch
    {
        ValueOrder.DateTime or ValueOrder.Instant => OfTime(text, hasOffset: order == ValueOrder.Instant) ?? text,
        ValueOrder.Duration when TimeSpan.TryParseExact(text, "c", CultureInfo.InvariantCulture, out var duration) =>
            string.Create(CultureInfo.InvariantCulture, $"~{duration.Ticks ^ long.MinValue:X16}"),
        ValueOrder.Number => OfNumber(text) ?? text,
        ValueOrder.Version when Version.TryParse(text, out var version) =>
            string.Create(CultureInfo.InvariantCulture, $"~{version.Major:X8}{version.Minor:X8}{version.Build + 1L:X8}{version.Revision + 1L:X8}"),
        _ => text,
    };

    /// <summary>Compares two values. Returns null if their types differ or have no order, or if one of two numbers is NaN.</summary>
    public static int? Compare(this ValueOrder order, AttributeValue a, AttributeValue b)
    {
        if (order == ValueOrder.Bytes || !(a.HasS || b.HasS)) return AttributeValues.Order(a, b);
        if (order != ValueOrder.Number) return a.HasS && b.HasS ? string.CompareOrdinal(order.SortTextOf(a.S), order.SortTextOf(b.S)) : null;
        return OfNumber(a.HasS ? a.S : a.N) is { } left && OfNumber(b.HasS ? b.S : b.N) is { } right ? string.CompareOrdinal(left, right) : null;
    }

    /// <summary>Returns whether two values of any types are equal.</summary>
    public static bool AreEqual(this ValueOrder order, AttributeValue a, AttributeValue b) =>
        order == ValueOrder.Bytes || !(a.HasS || b.HasS) ? a.Equals(b) : order.Compare(a, b) == 0;

    static string? OfTime(string text, bool hasOffset)
    {
        if (IsoTimes.Parse(text) is not var (clock, offset)) return null;
        var ticks = clock.Ticks - (hasOffset ? offset?.Ticks ?? 0 : 0);
        if (ticks < 0 || ticks > DateTime.MaxValue.Ticks) return null;
        return new DateTime(ticks, DateTimeKind.Unspecified).ToString(IsoTimes.FixedFormat, CultureInfo.InvariantCulture);
    }

    /// <summary>Writes a class, the number of whole digits, and the digits. Those of a negative number are complemented and terminated.</summary>
    static string? OfNumber(string text)
    {
        if (text is "Infinity" or "-Infinity") return text[0] == '-' ? "~0" : "~3";
        if (TableNumber.TryParse(text, out var number) == NumberProblem.None) text = number.ToString();
        var isNegative = text.StartsWith('-');
        var parts = text[(isNegative ? 1 : 0)..].Split('.', 2);
        if (parts.Any(part => part.Length == 0 || !part.All(char.IsAsciiDigit))) return null;
        var (whole, fraction) = (parts[0].TrimStart('0'), parts.ElementAtOrDefault(1)?.TrimEnd('0'));
        var digits = string.Create(CultureInfo.InvariantCulture, $"{whole.Length:D8}{whole}{fraction}");
        return isNegative ? $"~1{string.Concat(digits.Select(digit => (char)('0' + '9' - digit)))}~" : "~2" + digits;
    }
}
