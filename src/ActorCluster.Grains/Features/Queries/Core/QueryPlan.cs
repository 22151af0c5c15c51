using ActorCluster.Grains.Storage;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using static ActorCluster.Protocol.Grains.StateCondition.Types;

namespace ActorCluster.Grains.Features.Queries;

/// <summary>One way to execute a query in a partition.</summary>
/// <param name="Index">The index to read, or null to read the grains in the order of their identities.</param>
/// <param name="Range">The positions to read. Without an index, a position is a grain's row key.</param>
/// <param name="Residual">The conditions that the range does not guarantee, which are checked against each state.</param>
sealed record QueryPlan(GrainIndexDefinition? Index, ValueRange Range, IReadOnlyList<StateCondition> Residual)
{
    /// <summary>Gets the id of the index, or 0 if there is none.</summary>
    public ulong Id => Index?.Id ?? 0;

    /// <summary>The number of leading columns that the query fixes by equality.</summary>
    int FixedColumns { get; init; }

    /// <summary>Returns the possible plans, narrowest first. Later ones serve the query while the index of an earlier one is being built.</summary>
    /// <exception cref="FormatException">A value does not fit its property, or no index fits the query.</exception>
    public static List<QueryPlan> AllOf(GrainQuerySpec query, IReadOnlyList<GrainIndexDefinition> indexes)
    {
        var plans = indexes.Select(index => Of(query, index)).OfType<QueryPlan>()
            .OrderByDescending(plan => plan.FixedColumns)
            .ThenBy(plan => plan.Residual.Count)
            .ThenBy(plan => plan.Index!.Name, StringComparer.Ordinal)
            .ToList();
        if (query.OrderBy.Count == 0 && (query.Conditions.Count == 0 || query.AllowsScan))
            plans.Add(new(null, RowsOf(query.Kind, query.Prefix), query.Conditions));
        return plans.Count > 0 ? plans : throw new FormatException(Printable.Of(WhyNone(query, indexes)));
    }

    /// <summary>Returns the row keys of the grains with an identity prefix. The byte 0xff does not occur in <see cref="OrderedText"/>.</summary>
    public static ValueRange RowsOf(string kind, string prefix)
    {
        var first = GrainRows.Of(GrainStatePart.KeyOf(kind, prefix));
        return new(first, [.. first, 0xff]);
    }

    /// <summary>An index serves equalities on its first columns, then ranges on one more column, and an order that starts at that column.</summary>
    static QueryPlan? Of(GrainQuerySpec query, GrainIndexDefinition index)
    {
        var (residual, order) = (query.Conditions.ToList(), query.OrderBy.ToList());
        var (range, fixedColumns) = (ValueRange.StartingWith([]), 0);
        byte[]? prefix = [];
        foreach (var column in index.Columns)
        {
            var conditions = residual.FindAll(condition => StatePath.AreSame(condition.Path, column.Path) && !ValueRange.IsExclusion(condition));
            if (prefix is not null)
            {
                foreach (var (local, other) in conditions.Select(condition => ValueRange.ByKind(condition, column)))
                {
                    var (from, to) = local.Cover(other);
                    range = range.Intersect(new([.. prefix, .. from], [.. prefix, .. to]));
                }

                // An index does not record the kind of a DateTime, so the state decides.
                residual.RemoveAll(condition => !condition.HasClock && conditions.Contains(condition));
            }

            if (conditions.Find(condition => condition.Comparison == Comparison.Equal) is not { } equality) break;
            // A value with two encodings cannot be a prefix, so later columns give the order but do not narrow the range.
            prefix = prefix is null || equality.HasClock ? null : [.. prefix, .. ValueRange.Of(equality, column).From];
            order.RemoveAll(path => StatePath.AreSame(path, column.Path));
            fixedColumns++;
        }

        var sorted = index.Columns.Skip(fixedColumns).ToList();
        var hasOrder = order.Count <= sorted.Count && order.Zip(sorted).All(pair => StatePath.AreSame(pair.First, pair.Second.Path));
        var helps = order.Count > 0 || query.Conditions.Any(condition => StatePath.AreSame(condition.Path, index.Columns[0].Path));
        return hasOrder && helps ? new(index, range, residual) { FixedColumns = fixedColumns } : null;
    }

    static string WhyNone(GrainQuerySpec query, IReadOnlyList<GrainIndexDefinition> indexes)
    {
        var known = indexes.Count == 0 ? "none" : string.Join(", ", indexes.Select(index => $"({index.Name})").Distinct());
        return query.OrderBy.Count > 0
            ? $"kind '{query.Kind}' has no index that orders this query by {string.Join(", ", query.OrderBy)}; its indexes: {known}. Add an index"
            : $"kind '{query.Kind}' has no index that starts with {string.Join(" or ", query.Conditions.Select(c => c.Path).Distinct())}; "
                + $"its indexes: {known}. Add an index, or allow a scan with AllowScan(), scan=true or --scan";
    }
}
