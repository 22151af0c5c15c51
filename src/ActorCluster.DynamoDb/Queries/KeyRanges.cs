using System.Globalization;
using ActorCluster.DynamoDb.Http;
using ActorCluster.DynamoDb.Data;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables;
using ActorCluster.Tables.Expressions.Parsing;
using ActorCluster.Tables.Keys;
using ActorCluster.Tables.Values;

namespace ActorCluster.DynamoDb.Queries;

/// <summary>A query's key conditions, validated against the key schema of a table or index.</summary>
/// <param name="Partition">The partition key's attributes.</param>
/// <param name="First">The equality conditions on the leading sort key attributes.</param>
/// <param name="Last">The range condition on the next sort key attribute, or null.</param>
sealed record KeyRanges(Item Partition, IReadOnlyList<KeyTerm> First, KeyTerm? Last)
{
    const string OtherType = "One or more parameter values were invalid: Condition parameter type does not match schema type";
    const string NotSupported = "Query key condition not supported";

    /// <summary>Validates the attributes, then the types, then the value sizes, which is the order in which DynamoDB reports errors.</summary>
    /// <exception cref="ApiException">The conditions do not match the key schema.</exception>
    public static KeyRanges Of(TableKey key, TableIndex? index, IReadOnlyList<KeyTerm> terms)
    {
        var attributes = key.Partition.Count + key.Sort.Count;
        if (terms.Count > Math.Max(attributes, 2))
        {
            throw ApiException.Validation(string.Create(
                CultureInfo.InvariantCulture,
                $"The number of query conditions ({terms.Count}) exceeds the number of key attributes defined in the schema ({attributes})"));
        }

        CheckEqualities(key, terms);
        var partition = new Item();
        foreach (var part in key.Partition)
        {
            var value = terms.First(t => t.Name == part.Name).Value;
            CheckValue(part, index, value);
            partition.Set(part.Name, value);
        }

        var asked = SortTerms(key, index, terms);
        if (partition.Names.Count + asked.Count < terms.Count)
            throw key.Sort.Count > 0 ? Missed(key.Sort[0].Name) : ApiException.Validation(NotSupported);
        CheckSizes(partition, asked);
        var last = asked.Count > 0 && asked[^1].Condition != SortCondition.Equal ? asked[^1] : null;
        return new KeyRanges(partition, last is null ? asked : asked[..^1], last);
    }

    /// <summary>Checks that every partition key attribute has an equality condition. Multi-attribute keys have their own error message.</summary>
    static void CheckEqualities(TableKey key, IReadOnlyList<KeyTerm> terms)
    {
        if (key.Partition.Count > 1 || key.Sort.Count > 1)
        {
            if (key.Partition.All(p => terms.Any(t => t.Name == p.Name && t.Condition == SortCondition.Equal))) return;
            throw ApiException.Validation(
                $"HASH key attributes {string.Join(", ", key.Partition.Select(p => p.Name))} must have equality conditions specified in the query");
        }

        var part = key.Partition[0];
        var term = terms.FirstOrDefault(t => t.Name == part.Name) ?? throw Missed(part.Name);
        if (!TableKeys.Fits(term.Value, part.Type)) throw ApiException.Validation(OtherType);
        if (term.Condition != SortCondition.Equal) throw ApiException.Validation(NotSupported);
    }

    static List<KeyTerm> SortTerms(TableKey key, TableIndex? index, IReadOnlyList<KeyTerm> terms)
    {
        var asked = new List<KeyTerm>();
        string? open = null;
        foreach (var part in key.Sort)
        {
            var term = terms.FirstOrDefault(t => t.Name == part.Name);
            if (term is not null && open is not null)
            {
                throw ApiException.Validation(
                    $"RANGE key attributes {open} must have equality conditions specified in the query "
                    + $"because a condition is present on key attribute {part.Name}");
            }

            if (term?.Condition != SortCondition.Equal) open ??= part.Name;
            if (term is null) continue;
            CheckValue(part, index, term.Value);
            if (term.Highest is not null) CheckValue(part, index, term.Highest);
            asked.Add(term with { Order = part.Order });
        }

        return asked;
    }

    /// <summary>Checks the key sizes. For a range, the longer bound counts.</summary>
    static void CheckSizes(Item partition, List<KeyTerm> sort)
    {
        var sizes = partition.Values.Select(AttributeValues.SizeOf).ToArray();
        if (sizes.Any(s => s > TableKeys.MaxPartitionBytes)) throw ApiException.Validation(ItemRules.LongPartitionKey);
        if (sizes.Sum() > TableKeys.MaxPartitionBytes) throw ApiException.Validation(ItemRules.LongPartitionKeys);
        var longest = sort.Sum(t => Math.Max(AttributeValues.SizeOf(t.Value), t.Highest is null ? 0 : AttributeValues.SizeOf(t.Highest)));
        if (longest > TableKeys.MaxSortBytes) throw ApiException.Validation(ItemRules.LongSortKey);
    }

    /// <summary>Returns the matching positions, given the partition key's prefix.</summary>
    public PositionRange From(byte[] start)
    {
        var writer = new KeyWriter().AddRaw(start);
        foreach (var term in First) writer.Add(term.Value, term.Order);
        return Last?.From(writer.ToArray()) ?? SortRange.Of(writer.ToArray(), SortCondition.Any);
    }

    static void CheckValue(KeyAttribute part, TableIndex? index, AttributeValue value)
    {
        if (!TableKeys.Fits(value, part.Type)) throw ApiException.Validation(OtherType);
        if (KeyRules.EmptyError(value, part.Name) is not { } empty) return;
        throw ApiException.Validation(index is null ? empty
            : "One or more parameter values are not valid. A value specified for a secondary index key is not supported. "
                + $"The AttributeValue for a key attribute cannot contain an empty {(value.HasS ? "string" : "binary")} value. "
                + $"IndexName: {index.Name}, IndexKey: {part.Name}");
    }

    static ApiException Missed(string attribute) => ApiException.Validation("Query condition missed key schema element: " + attribute);
}
