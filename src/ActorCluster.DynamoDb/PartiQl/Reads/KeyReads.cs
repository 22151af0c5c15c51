using ActorCluster.DynamoDb.Http;
using ActorCluster.DynamoDb.Data;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Expressions;
using ActorCluster.Tables.Expressions.Parsing;
using ActorCluster.Tables.Keys;
using ActorCluster.Tables.Values;

namespace ActorCluster.DynamoDb.PartiQl.Reads;

/// <summary>A read of the items with one partition key and one range of sort keys.</summary>
/// <param name="Partition">The partition key's value.</param>
/// <param name="Sort">The sort key condition, or null.</param>
sealed record KeyRead(AttributeValue Partition, KeyTerm? Sort)
{
    public PositionRange From(byte[] start) => Sort?.From(start) ?? SortRange.Of(start, SortCondition.Any);
}

/// <summary>Derives the key ranges that a SELECT has to read from its condition.</summary>
/// <param name="key">The key schema of the table or index.</param>
sealed class KeyReads(TableKey key)
{
    /// <summary>The maximum number of key ranges. A statement that needs more becomes a scan.</summary>
    const int Most = 300;

    /// <summary>
    /// Returns the reads in key order, or null if a scan is needed because some alternative of the condition does not specify the key or constrains
    /// it in another way.
    /// </summary>
    /// <exception cref="ApiException">A key value has the wrong type, or alternatives overlap.</exception>
    public IReadOnlyList<KeyRead>? Of(Condition? condition)
    {
        if (condition is null) return null;
        var reads = new List<KeyRead>();
        foreach (var asked in Alternatives(condition))
        {
            if (reads.Count == Most || Read(asked) is not { } read) return null;
            var isOne = key.Sort.Count == 0 || read.Sort?.Condition == SortCondition.Equal;
            if (!isOne || !reads.Contains(read)) reads.Add(read);
        }

        var partitions = Comparer<AttributeValue>.Create((a, b) => AttributeValues.Order(a, b) ?? 0);
        var ordered = reads.Select(r => (Read: r, Range: r.From([])))
            .OrderBy(r => r.Read.Partition, partitions).ThenBy(r => r.Range.From, BytesOrder).ToArray();
        for (var i = 1; i < ordered.Length; i++)
        {
            var (before, next) = (ordered[i - 1], ordered[i]);
            if (before.Read.Partition.Equals(next.Read.Partition) && (before.Range.To is not { } end || BytesOrder.Compare(end, next.Range.From) > 0))
                throw ApiException.Validation("Overlapping conditions with range keys are not supported in where clause");
        }

        return [.. ordered.Select(r => r.Read)];
    }

    /// <summary>Returns whether a condition always restricts the partition key to specific values.</summary>
    public bool AreNamed(Condition condition) =>
        (condition.All?.Conditions_ ?? [condition]).Any(c => NamesSome(c, key.Partition[0].Name));

    static readonly Comparer<byte[]> BytesOrder = Comparer<byte[]>.Create((a, b) => a.AsSpan().SequenceCompareTo(b));

    static bool NamesSome(Condition condition, string name) => condition.OneOf is { } one
        ? one.Operands_[0].Path is { Steps: [{ } step] } && step.Name == name
        : TermOf(condition) is { Condition: SortCondition.Equal } term && term.Name == name;

    /// <summary>Returns the key conditions of each alternative that can satisfy a condition. Everything else is left to the filter.</summary>
    IEnumerable<IEnumerable<Condition>> Alternatives(Condition condition)
    {
        if (!condition.Names().Any(IsOfKey)) return [[]];
        if (condition.Any is { } any) return any.Conditions_.SelectMany(Alternatives);
        if (condition.All is { } all)
        {
            IEnumerable<IEnumerable<Condition>> none = [[]];
            return all.Conditions_.Aggregate(none, (before, next) => before.SelectMany(_ => Alternatives(next), (one, other) => one.Concat(other)));
        }

        if (condition.OneOf is not { } one || one.Operands_.Skip(1).Any(o => o.Value is null)) return [[condition]];
        return one.Operands_.Skip(1).Select(o => new[] { new Condition { Comparison = new Comparison { Left = one.Operands_[0], Right = o } } });
    }

    KeyRead? Read(IEnumerable<Condition> asked)
    {
        KeyTerm? partition = null, sort = null;
        foreach (var condition in asked.Distinct())
        {
            if (TermOf(condition) is not { } term) return null;
            ref var place = ref term.Name == key.Partition[0].Name ? ref partition : ref sort;
            if (place is not null) return null;
            place = term;
        }

        if (partition?.Condition != SortCondition.Equal) return null;
        CheckValue(key.Partition[0], partition.Value);
        if (sort is null) return new KeyRead(partition.Value, null);
        CheckValue(key.Sort[0], sort.Value);
        if (sort.Highest is not null) CheckValue(key.Sort[0], sort.Highest);
        return new KeyRead(partition.Value, sort with { Order = key.Sort[0].Order });
    }

    bool IsOfKey(string name) => key.Partition.Concat(key.Sort).Any(k => k.Name == name);

    /// <summary>Checks that a value compared with a key attribute has the key's type and is not empty.</summary>
    public static void CheckValue(KeyAttribute part, AttributeValue value)
    {
        if (!TableKeys.Fits(value, part.Type))
            throw ApiException.Validation($"Key attribute's data type should match its data type in table's schema: Key {part.Name}");
        if (KeyRules.EmptyError(value, part.Name) is { } empty) throw ApiException.Validation(empty);
    }

    /// <summary>Returns a condition as a constraint on one attribute, or null if a key range cannot express it.</summary>
    public static KeyTerm? TermOf(Condition condition)
    {
        (Operand[] Operands, SortCondition? Asked) found = condition switch
        {
            { Comparison: { } c } => (c.Left.Path is null ? [c.Right, c.Left] : [c.Left, c.Right], Of(c.Comparator, isTurned: c.Left.Path is null)),
            { Between: { } b } => ([.. b.Operands_], SortCondition.Between),
            { BeginsWith: { } b } => ([.. b.Operands_], SortCondition.BeginsWith),
            _ => ([], null),
        };
        var operands = found.Operands;
        return found.Asked is { } sort && operands is [{ Path.Steps: [{ } step] }, { Value: { } value }, ..]
            && operands.Skip(2).All(o => o.Value is not null)
            ? new KeyTerm(step.Name, sort, value, operands.ElementAtOrDefault(2)?.Value)
            : null;
    }

    static SortCondition? Of(Comparator comparator, bool isTurned) => comparator switch
    {
        Comparator.Equal => SortCondition.Equal,
        Comparator.Less => isTurned ? SortCondition.Greater : SortCondition.Less,
        Comparator.LessOrEqual => isTurned ? SortCondition.GreaterOrEqual : SortCondition.LessOrEqual,
        Comparator.Greater => isTurned ? SortCondition.Less : SortCondition.Greater,
        Comparator.GreaterOrEqual => isTurned ? SortCondition.LessOrEqual : SortCondition.GreaterOrEqual,
        _ => null,
    };
}
