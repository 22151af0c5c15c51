using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;

namespace ActorCluster.Tables.Expressions.Parsing;

/// <summary>A key condition's constraint on one attribute.</summary>
/// <param name="Name">The attribute's name.</param>
/// <param name="Condition">The comparison.</param>
/// <param name="Value">The value to compare with.</param>
/// <param name="Highest">The upper bound for <see cref="SortCondition.Between"/>.</param>
sealed record KeyTerm(string Name, SortCondition Condition, AttributeValue Value, AttributeValue? Highest = null)
{
    /// <summary>Gets the order of the key attribute, once the term has been checked against the key schema.</summary>
    public ValueOrder Order { get; init; }

    /// <summary>Returns the matching positions, given their common prefix.</summary>
    public PositionRange From(byte[] start) => SortRange.Of(start, Condition, Value, Highest, Order);
}

/// <summary>Splits a key condition into terms. The caller must check the terms against the table's key schema.</summary>
sealed class KeyConditions(Reader reader)
{
    readonly List<KeyTerm> _terms = [];

    public static IReadOnlyList<KeyTerm> Of(Condition condition, Reader reader)
    {
        var terms = new KeyConditions(reader);
        terms.Add(condition);
        return terms._terms;
    }

    void Add(Condition condition)
    {
        switch (condition.ConditionCase)
        {
            case Condition.ConditionOneofCase.All:
                foreach (var inner in condition.All.Conditions_) Add(inner);
                break;
            case Condition.ConditionOneofCase.Comparison:
                Add(condition.Comparison);
                break;
            case Condition.ConditionOneofCase.Between:
                Add("BETWEEN", SortCondition.Between, condition.Between);
                break;
            case Condition.ConditionOneofCase.BeginsWith:
                Add("begins_with", SortCondition.BeginsWith, condition.BeginsWith);
                break;
            default:
                throw reader.Wrong("Invalid operator used in KeyConditionExpression");
        }
    }

    void Add(Comparison comparison)
    {
        var (left, right) = (comparison.Left, comparison.Right);
        if (left.Size is not null || right.Size is not null) throw Nested();
        var isTurned = left.Path is null;
        if (isTurned) (left, right) = (right, left);
        var condition = comparison.Comparator switch
        {
            Comparator.Equal => SortCondition.Equal,
            Comparator.Less => isTurned ? SortCondition.Greater : SortCondition.Less,
            Comparator.LessOrEqual => isTurned ? SortCondition.GreaterOrEqual : SortCondition.LessOrEqual,
            Comparator.Greater => isTurned ? SortCondition.Less : SortCondition.Greater,
            Comparator.GreaterOrEqual => isTurned ? SortCondition.LessOrEqual : SortCondition.GreaterOrEqual,
            _ => throw reader.Wrong("Invalid operator used in KeyConditionExpression"),
        };
        if (left.Path is null) throw reader.Wrong("Invalid condition in KeyConditionExpression: No key attribute specified");
        Add(left.Path, condition, [right]);
    }

    void Add(string function, SortCondition condition, Operands operands)
    {
        if (operands.Operands_.Any(o => o.Size is not null)) throw Nested();
        if (operands.Operands_[0].Path is not { } path)
            throw reader.Wrong($"Invalid condition in KeyConditionExpression: {function} operator must have the key attribute as its first operand");
        Add(path, condition, [.. operands.Operands_.Skip(1)]);
    }

    void Add(DocumentPath path, SortCondition condition, Operand[] values)
    {
        if (values.Any(v => v.Path is not null))
            throw reader.Wrong("Invalid condition in KeyConditionExpression: Multiple attribute names used in one condition");
        if (path.Steps.Count > 1) throw reader.Wrong("KeyConditionExpressions cannot have conditions on nested attributes");
        var name = path.Steps[0].Name;
        if (_terms.Exists(t => t.Name == name)) throw reader.Wrong("KeyConditionExpressions must only contain one condition per key");
        _terms.Add(new KeyTerm(name, condition, values[0].Value, values.Length > 1 ? values[1].Value : null));
    }

    ExpressionException Nested() => reader.Wrong("KeyConditionExpressions cannot contain nested operations");
}
