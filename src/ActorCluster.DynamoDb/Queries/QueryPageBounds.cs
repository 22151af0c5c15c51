using ActorCluster.DynamoDb.Http;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Expressions.Parsing;
using ActorCluster.Tables.Keys;
using ActorCluster.Tables.Values;

namespace ActorCluster.DynamoDb.Queries;

/// <summary>
/// Determines where a query's pages may start and end. A page may start after a key that matches the query if a later key can match too. Table keys
/// are unique, so nothing follows the last matching key; an index can have more items with that key.
/// </summary>
/// <param name="table">The table.</param>
/// <param name="index">The index being queried, or null for the table itself.</param>
/// <param name="ranges">The key conditions.</param>
/// <param name="isBackwards">Whether the query reads from the highest key to the lowest.</param>
sealed class QueryPageBounds(TableDefinition table, TableIndex? index, KeyRanges ranges, bool isBackwards)
{
    readonly KeyTerm[] _terms = ranges.Last is null ? [.. ranges.First] : [.. ranges.First, ranges.Last];

    /// <exception cref="ApiException">The key is not a valid start for a page.</exception>
    public void CheckStart(Item key)
    {
        StartKeys.Check(table, index, key, isScan: false);
        if (_terms.Any(t => !Holds(t, key.Find(t.Name)!) || (t.Condition != SortCondition.Equal && IsLast(t, key))))
            throw ApiException.Validation("The provided starting key does not match the range key predicate");
        if (index is null && table.Key.Sort.Count == 0) throw ApiException.Validation("The provided exclusive start key is invalid");
        if (!(index?.Key ?? table.Key).Partition.All(part => part.Order.AreEqual(ranges.Partition.Find(part.Name)!, key.Find(part.Name)!)))
        {
            throw ApiException.Validation(_terms.Length > 0
                ? "The query can return at most one row and cannot be restarted"
                : "The provided starting key is outside query boundaries based on provided conditions");
        }

        if (!EndsAt(key)) return;
        throw ApiException.Validation(_terms[0].Condition == SortCondition.Equal
            ? "The provided exclusive start key is invalid"
            : "The provided starting key is outside query boundaries based on provided conditions");
    }

    /// <summary>Returns whether no later key can match.</summary>
    public bool EndsAt(Item key) => index is null
        && (table.Key.Sort.Count == 0
            || _terms.Any(t => IsLast(t, key) || (t.Condition == SortCondition.BeginsWith && isBackwards && IsAt(t.Value, t, key))));

    /// <summary>Returns whether a table key is at the inclusive end of a range.</summary>
    bool IsLast(KeyTerm term, Item key) => index is null && term.Condition switch
    {
        SortCondition.Equal => true,
        SortCondition.LessOrEqual => !isBackwards && IsAt(term.Value, term, key),
        SortCondition.GreaterOrEqual => isBackwards && IsAt(term.Value, term, key),
        SortCondition.Between => IsAt(isBackwards ? term.Value : term.Highest!, term, key),
        _ => false,
    };

    static bool IsAt(AttributeValue bound, KeyTerm term, Item key) => term.Order.Compare(key.Find(term.Name)!, bound) == 0;

    static bool Holds(KeyTerm term, AttributeValue value)
    {
        if (term.Condition == SortCondition.BeginsWith)
            return value.HasS
                ? term.Order.SortTextOf(value.S).StartsWith(term.Value.S, StringComparison.Ordinal)
                : value.B.Span.StartsWith(term.Value.B.Span);
        var order = term.Order.Compare(value, term.Value);
        return term.Condition switch
        {
            SortCondition.Equal => order == 0,
            SortCondition.Less => order < 0,
            SortCondition.LessOrEqual => order <= 0,
            SortCondition.Greater => order > 0,
            SortCondition.GreaterOrEqual => order >= 0,
            _ => order >= 0 && term.Order.Compare(value, term.Highest!) <= 0,
        };
    }
}
