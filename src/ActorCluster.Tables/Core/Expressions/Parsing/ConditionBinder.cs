using System.Globalization;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Values;

namespace ActorCluster.Tables.Expressions.Parsing;

/// <summary>
/// Builds conditions from the output of <see cref="ConditionSyntax"/>. Operands are checked before their operators, in source order.
/// </summary>
sealed class ConditionBinder(Reader reader, ExpressionAttributes attributes) : Binder(reader, attributes)
{
    static readonly string[] Types = ["S", "SS", "N", "NS", "B", "BS", "BOOL", "NULL", "L", "M"];

    public Condition Bind(Term term) => ConditionDepth.Limit(Bind(term, isNegated: false))
        ?? throw Wrong("The expression alternates AND and OR too deeply for values of this size; use fewer levels or smaller values");

    /// <summary>A negation goes down to what is compared, so that it makes no level of its own.</summary>
    Condition Bind(Term term, bool isNegated)
    {
        if (term.Kind == TermKind.Not) return Bind(term.Terms[0], !isNegated);
        if (term.Kind is TermKind.And or TermKind.Or) return Join(term, isNegated);
        var condition = term.Kind switch
        {
            TermKind.Comparison => Compare(term),
            TermKind.Between => Between(term),
            TermKind.In => OneOf(term),
            _ => Call(term),
        };
        return isNegated ? new Condition { Not = condition } : condition;
    }

    Condition Join(Term term, bool isNegated)
    {
        var isAnd = term.Kind == TermKind.And != isNegated;
        var joined = new Conditions();
        foreach (var inner in term.Terms)
        {
            var condition = Bind(inner, isNegated);
            // a AND (b AND c) has one level.
            if (isAnd && condition.ConditionCase == Condition.ConditionOneofCase.All) joined.Conditions_.Add(condition.All.Conditions_);
            else if (!isAnd && condition.ConditionCase == Condition.ConditionOneofCase.Any) joined.Conditions_.Add(condition.Any.Conditions_);
            else joined.Conditions_.Add(condition);
        }

        return isAnd ? new Condition { All = joined } : new Condition { Any = joined };
    }

    Condition Compare(Term term)
    {
        var operands = Operands(term);
        var comparator = term.Text switch
        {
            "=" => Comparator.Equal,
            "<>" => Comparator.NotEqual,
            "<" => Comparator.Less,
            "<=" => Comparator.LessOrEqual,
            ">" => Comparator.Greater,
            _ => Comparator.GreaterOrEqual,
        };
        if (comparator is not (Comparator.Equal or Comparator.NotEqual)) CheckOrdered(term.Text, operands);
        return new Condition { Comparison = new Comparison { Comparator = comparator, Left = operands[0], Right = operands[1] } };
    }

    Condition Between(Term term)
    {
        var operands = Operands(term);
        CheckOrdered(term.Text, operands);
        if (operands[1].Value is { } lowest && operands[2].Value is { } highest && !(OrdersStrings && (lowest.HasS || highest.HasS)))
        {
            var bounds = $"lower bound operand: {Shown(lowest)}, upper bound operand: {Shown(highest)}";
            if (AttributeValues.Order(lowest, highest) is not { } order)
                throw Wrong("The BETWEEN operator requires same data type for lower and upper bounds; " + bounds);
            if (order > 0) throw Wrong("The BETWEEN operator requires upper bound to be greater than or equal to lower bound; " + bounds);
        }

        return new Condition { Between = new Operands { Operands_ = { operands } } };
    }

    Condition OneOf(Term term)
    {
        var operands = Operands(term);
        if (operands.Count - 1 > TableLimits.InOperands)
            throw Wrong(string.Create(
                CultureInfo.InvariantCulture,
                $"The IN operator is provided with too many operands; number of operands: {operands.Count - 1}"));
        return new Condition { OneOf = new Operands { Operands_ = { operands } } };
    }

    Condition Call(Term call)
    {
        var operands = CheckedCall(call, isOperand: false);
        var all = new Operands { Operands_ = { operands } };
        switch (call.Text)
        {
            case "attribute_exists":
                return new Condition { Exists = operands[0].Path ?? throw NoPath(call.Text) };
            case "attribute_not_exists":
                return new Condition { Missing = operands[0].Path ?? throw NoPath(call.Text) };
            case "attribute_type":
                if (operands[1].Value is not { KindCase: AttributeValue.KindOneofCase.S } type)
                    throw WrongType(call.Text, TypeOf(operands[1]) ?? $"{{{string.Join(',', Types)}}}");
                if (!Types.Contains(type.S, StringComparer.Ordinal))
                    throw Wrong($"Invalid attribute type name found; type: {type.S}, valid types: {{{string.Join(',', Types)}}}");
                return new Condition { HasType = all };
            case "begins_with":
                if (operands.Select(TypeOf).FirstOrDefault(t => t is not (null or "S" or "B")) is { } wrong) throw WrongType(call.Text, wrong);
                return new Condition { BeginsWith = all };
            default:
                return new Condition { Contains = all };
        }
    }

    Operand Size(Term call)
    {
        var operand = CheckedCall(call, isOperand: true)[0];
        return TypeOf(operand) is "N" or "BOOL" or "NULL" ? throw WrongType(call.Text, TypeOf(operand)!) : new Operand { Size = operand };
    }

    List<Operand> CheckedCall(Term call, bool isOperand)
    {
        var operands = call.Terms.Select(Operand).ToList();
        if (!ConditionFunctions.Contains(call.Text, StringComparer.Ordinal))
        {
            throw Wrong(UpdateFunctions.Contains(call.Text, StringComparer.Ordinal)
                ? "The function is not allowed in a condition expression; function: " + call.Text
                : "Invalid function name; function: " + call.Text);
        }

        if (isOperand != (call.Text == "size")) throw NotHere(call.Text);
        CheckCount(call, call.Text is "size" or "attribute_exists" or "attribute_not_exists" ? 1 : 2);
        CheckDistinct(call.Text, operands);
        return operands;
    }

    List<Operand> Operands(Term term)
    {
        var operands = term.Terms.Select(Operand).ToList();
        CheckDistinct(term.Text, operands);
        return operands;
    }

    Operand Operand(Term term) => term.Kind switch
    {
        TermKind.Value => new Operand { Value = ValueOf(term) },
        TermKind.Path => new Operand { Path = PathOf(term) },
        _ => Size(term),
    };

    void CheckDistinct(string function, List<Operand> operands)
    {
        if (operands[0].Path is { } first && operands.Skip(1).Any(o => first.Equals(o.Path)))
            throw Wrong(
                $"The first operand must be distinct from the remaining operands for this operator or function; operator: {function}, first operand: "
                    + $"{DocumentPaths.Shown(first)}");
    }

    void CheckOrdered(string function, List<Operand> operands)
    {
        if (operands.Select(TypeOf).FirstOrDefault(t => t is not (null or "S" or "N" or "B")) is { } wrong) throw WrongType(function, wrong);
    }

    /// <summary>Returns an operand's static type, or null if it depends on the item.</summary>
    static string? TypeOf(Operand operand) => operand.OperandCase switch
    {
        Protocol.Tables.Operand.OperandOneofCase.Value => operand.Value.TypeName(),
        Protocol.Tables.Operand.OperandOneofCase.Size => "N",
        _ => null,
    };
}
