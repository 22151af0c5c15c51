namespace ActorCluster.Tables.Expressions.Parsing;

/// <summary>
/// The iteration order of a <c>java.util.HashMap</c>. When a map has several errors, this order determines which one DynamoDB reports.
/// </summary>
static class JavaOrder
{
    public static IEnumerable<string> Of(IReadOnlyCollection<string> keys)
    {
        if (keys.Count < 2) return keys;
        // The table starts with 16 buckets and doubles above a load factor of 0.75. A key's bucket comes from its hash, XORed with the hash's upper
        // half.
        var places = 16u;
        while (keys.Count > places * 3 / 4) places *= 2;
        return keys.OrderBy(key => PlaceOf(key) & (places - 1));
    }

    static uint PlaceOf(string key)
    {
        var hash = 0u;
        foreach (var c in key) hash = unchecked((hash * 31) + c);
        return hash ^ (hash >> 16);
    }
}
