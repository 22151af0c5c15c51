using ActorCluster.Protocol.Tables;

namespace ActorCluster.Tables.Expressions.Parsing;

/// <summary>
/// The <c>#name</c> and <c>:value</c> substitutions for the expressions of one request. It tracks which are used, because an unused one is an error.
/// </summary>
/// <param name="names">The attribute names by placeholder, such as <c>#a</c>.</param>
/// <param name="values">The values by placeholder, such as <c>:v</c>.</param>
sealed class ExpressionAttributes(
    IReadOnlyDictionary<string, string>? names = null,
    IReadOnlyDictionary<string, AttributeValue>? values = null)
{
    readonly HashSet<string> _used = new(StringComparer.Ordinal);
    int _usedBytes;

    /// <summary>Gets a value that indicates whether names may be Amazon DynamoDB reserved words, such as <c>total</c> or <c>name</c>.</summary>
    public bool TakesReservedWords { get; init; }

    /// <summary>Gets a value that indicates whether the caller chooses the order of strings, and so checks such bounds of BETWEEN itself.</summary>
    public bool OrdersStrings { get; init; }

    /// <summary>Gets an empty instance, for expressions without placeholders.</summary>
    public static ExpressionAttributes None => new();

    /// <exception cref="ExpressionException">A name or value is not used by any expression.</exception>
    public void ThrowIfUnused()
    {
        Check(names?.Keys, "ExpressionAttributeNames");
        Check(values?.Keys, "ExpressionAttributeValues");
    }

    internal string? Name(string placeholder)
    {
        _used.Add(placeholder);
        var name = names?.GetValueOrDefault(placeholder);
        Count(name?.Length ?? 0);
        return name;
    }

    internal AttributeValue? Value(string placeholder)
    {
        _used.Add(placeholder);
        var value = values?.GetValueOrDefault(placeholder);
        Count(value?.CalculateSize() ?? 0);
        return value;
    }

    void Count(int bytes)
    {
        _usedBytes += bytes;
        if (RequestSize.Check(_usedBytes) is { } tooLarge) throw new ExpressionException(tooLarge.Message);
    }

    void Check(IEnumerable<string>? placeholders, string parameter)
    {
        if (placeholders?.Where(p => !_used.Contains(p)).ToArray() is { Length: > 0 } unused)
            throw new ExpressionException(
                $"Value provided in {parameter} unused in expressions: keys: {{{string.Join(", ", JavaOrder.Of(unused))}}}");
    }
}
