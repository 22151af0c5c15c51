using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Values;
using Kind = ActorCluster.Protocol.Tables.AttributeValue.KindOneofCase;

namespace ActorCluster.Tables.Expressions;

/// <summary>
/// Evaluates conditions on items. A missing value, or one of a type that cannot be compared, satisfies no comparison except "not equal".
/// </summary>
static class ConditionExtensions
{
    /// <summary>Returns whether an item satisfies a condition. Pass an empty item for one that does not exist.</summary>
    public static bool Holds(this Condition condition, Item item) => condition.ConditionCase switch
    {
        Condition.ConditionOneofCase.All => condition.All.Conditions_.All(c => c.Holds(item)),
        Condition.ConditionOneofCase.Any => condition.Any.Conditions_.Any(c => c.Holds(item)),
        Condition.ConditionOneofCase.Not => !condition.Not.Holds(item),
        Condition.ConditionOneofCase.Comparison => Holds(condition.Comparison, condition.Order, item),
        Condition.ConditionOneofCase.Between => IsBetween(condition.Between, condition.Order, item),
        Condition.ConditionOneofCase.OneOf => IsOneOf(condition.OneOf, condition.Order, item),
        Condition.ConditionOneofCase.BeginsWith => BeginsWith(condition.BeginsWith, item),
        Condition.ConditionOneofCase.Contains => Contains(condition.Contains, condition.Order, item),
        Condition.ConditionOneofCase.HasType => ValueOf(condition.HasType.Operands_[0], item) is { } value
            && value.TypeName() == ValueOf(condition.HasType.Operands_[1], item)?.S,
        Condition.ConditionOneofCase.Exists => item.Find(condition.Exists) is not null,
        Condition.ConditionOneofCase.Missing => item.Find(condition.Missing) is null,
        _ => throw new ArgumentException("the condition is empty", nameof(condition)),
    };

    /// <summary>Returns the names of the attributes that a condition refers to, in order and possibly with duplicates.</summary>
    public static IEnumerable<string> Names(this Condition condition) => condition.ConditionCase switch
    {
        Condition.ConditionOneofCase.All => condition.All.Conditions_.SelectMany(Names),
        Condition.ConditionOneofCase.Any => condition.Any.Conditions_.SelectMany(Names),
        Condition.ConditionOneofCase.Not => condition.Not.Names(),
        Condition.ConditionOneofCase.Comparison => Names(condition.Comparison.Left).Concat(Names(condition.Comparison.Right)),
        Condition.ConditionOneofCase.Exists => [condition.Exists.Steps[0].Name],
        Condition.ConditionOneofCase.Missing => [condition.Missing.Steps[0].Name],
        _ => (condition.Between ?? condition.OneOf ?? condition.BeginsWith ?? condition.Contains ?? condition.HasType).Operands_.SelectMany(Names),
    };

    static IEnumerable<string> Names(Operand operand) => operand.Path is { } path
        ? [path.Steps[0].Name]
        : operand.Size is { } inner ? Names(inner) : [];

    static bool Holds(Comparison comparison, ValueOrder order, Item item)
    {
        var (left, right) = (ValueOf(comparison.Left, item), ValueOf(comparison.Right, item));
        if (left is null || right is null) return comparison.Comparator == Comparator.NotEqual;
        if (comparison.Comparator is Comparator.Equal or Comparator.NotEqual)
            return order.AreEqual(left, right) == (comparison.Comparator == Comparator.Equal);
        return order.Compare(left, right) is { } sign && comparison.Comparator switch
        {
            Comparator.Less => sign < 0,
            Comparator.LessOrEqual => sign <= 0,
            Comparator.Greater => sign > 0,
            _ => sign >= 0,
        };
    }

    static bool IsBetween(Operands operands, ValueOrder order, Item item) =>
        ValueOf(operands.Operands_[0], item) is { } value
        && ValueOf(operands.Operands_[1], item) is { } lowest
        && ValueOf(operands.Operands_[2], item) is { } highest
        && order.Compare(lowest, value) <= 0
        && order.Compare(value, highest) <= 0;

    static bool IsOneOf(Operands operands, ValueOrder order, Item item) =>
        ValueOf(operands.Operands_[0], item) is { } value
        && operands.Operands_.Skip(1).Any(operand => ValueOf(operand, item) is { } candidate && order.AreEqual(value, candidate));

    static bool BeginsWith(Operands operands, Item item) => (ValueOf(operands.Operands_[0], item), ValueOf(operands.Operands_[1], item)) switch
    {
        ({ KindCase: Kind.S } value, { KindCase: Kind.S } start) => value.S.StartsWith(start.S, StringComparison.Ordinal),
        ({ KindCase: Kind.B } value, { KindCase: Kind.B } start) => value.B.Span.StartsWith(start.B.Span),
        _ => false,
    };

    static bool Contains(Operands operands, ValueOrder order, Item item) =>
        Contains(ValueOf(operands.Operands_[0], item), ValueOf(operands.Operands_[1], item), order);

    static bool Contains(AttributeValue? whole, AttributeValue? sought, ValueOrder order) => (whole, sought) switch
    {
        (null, _) or (_, null) => false,
        ({ KindCase: Kind.S } value, { KindCase: Kind.S } part) => value.S.Contains(part.S, StringComparison.Ordinal),
        ({ KindCase: Kind.B } value, { KindCase: Kind.B } part) => value.B.Span.IndexOf(part.B.Span) >= 0,
        ({ KindCase: Kind.Ss } value, { KindCase: Kind.S } member) => value.Ss.Values.Select(text => order.SortTextOf(text))
            .Contains(order.SortTextOf(member.S), StringComparer.Ordinal),
        ({ KindCase: Kind.Ns } value, { KindCase: Kind.N } member) => value.Ns.Values.Contains(member.N),
        ({ KindCase: Kind.Bs } value, { KindCase: Kind.B } member) => value.Bs.Values.Contains(member.B),
        ({ KindCase: Kind.L } value, var element) => value.L.Values.Any(candidate => order.AreEqual(candidate, element)),
        _ => false,
    };

    static AttributeValue? ValueOf(Operand operand, Item item) => operand.OperandCase switch
    {
        Operand.OperandOneofCase.Path => item.Find(operand.Path),
        Operand.OperandOneofCase.Value => operand.Value,
        Operand.OperandOneofCase.Size => ValueOf(operand.Size, item) is { } value && LengthOf(value) is { } length
            ? new AttributeValue { N = length.ToString(System.Globalization.CultureInfo.InvariantCulture) }
            : null,
        _ => throw new ArgumentException("the operand is empty", nameof(operand)),
    };

    /// <summary>Returns the result of <c>size()</c> for a value, or null if the value has no size.</summary>
    static int? LengthOf(AttributeValue value) => value.KindCase switch
    {
        Kind.S => value.S.Length,
        Kind.B => value.B.Length,
        Kind.M => value.M.Names.Count,
        Kind.L => value.L.Values.Count,
        Kind.Ss => value.Ss.Values.Count,
        Kind.Ns => value.Ns.Values.Count,
        Kind.Bs => value.Bs.Values.Count,
        _ => null,
    };
}
