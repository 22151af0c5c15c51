using System.Globalization;
using System.Linq.Expressions;
using System.Reflection;
using ActorCluster.Indexes;
using ActorCluster.Protocol.Grains;
using static ActorCluster.Protocol.Grains.StateCondition.Types;
using Duration = Google.Protobuf.WellKnownTypes.Duration;
using Timestamp = Google.Protobuf.WellKnownTypes.Timestamp;

namespace ActorCluster.Calls.Queries;

/// <summary>Translates C# expressions to conditions. It rejects every expression whose meaning the conditions would not preserve.</summary>
static class PredicateTranslator
{
    public static List<StateCondition> ConditionsOf(LambdaExpression predicate) => Translate(predicate.Body, predicate.Parameters[0]);

    public static string PathOf(LambdaExpression property) =>
        PathOf(property.Body) ?? throw new NotSupportedException($"A query cannot be ordered by '{property.Body}'; expected a property.");

    static List<StateCondition> Translate(Expression test, ParameterExpression state)
    {
        if (test is BinaryExpression { NodeType: ExpressionType.AndAlso } both)
            return [.. Translate(both.Left, state), .. Translate(both.Right, state)];
        // An optional condition, such as "region == null || o.Region == region", is decided here.
        if (test is BinaryExpression { NodeType: ExpressionType.OrElse } either && !Uses(either.Left, state))
            return Evaluate(either.Left) is true ? [] : Translate(either.Right, state);
        return [ConditionOf(test, state) ?? throw Unsupported(test)];
    }

    static StateCondition? ConditionOf(Expression test, ParameterExpression state) => test switch
    {
        UnaryExpression { NodeType: ExpressionType.Not, Operand: MemberExpression { Member.Name: not "HasValue" } flag } =>
            Compare(flag, Comparison.Equal, Expression.Constant(false), state),
        UnaryExpression { NodeType: ExpressionType.Not } negation => Negated(ConditionOf(negation.Operand, state)),
        MemberExpression { Member.Name: "HasValue", Expression: { } nullable } when IsNullable(nullable.Type) =>
            Compare(nullable, Comparison.NotEqual, Expression.Constant(null), state),
        MemberExpression => Compare(test, Comparison.Equal, Expression.Constant(true), state),
        MethodCallExpression { Method.Name: nameof(string.StartsWith), Object: { } text } call when text.Type == typeof(string) && IsOrdinal(call) =>
            Compare(text, Comparison.StartsWith, Expression.Call(call.Arguments[0], nameof(ToString), null), state),
        BinaryExpression binary when ComparisonsOf(binary.NodeType) is var (comparison, mirrored) && OperandsOf(binary) is var (left, right) =>
            Compare(left, comparison, right, state) ?? Compare(right, mirrored, left, state),
        _ => null,
    };

    static bool IsOrdinal(MethodCallExpression call) => call.Arguments is [_] or [_, ConstantExpression { Value: StringComparison.Ordinal }];

    /// <summary>C# has no range operators for strings, so <c>string.CompareOrdinal(a, b) &lt; 0</c> stands for <c>a &lt; b</c>.</summary>
    static (Expression Left, Expression Right) OperandsOf(BinaryExpression binary) =>
        binary is { Left: MethodCallExpression { Arguments: [var left, var right] } call, Right: ConstantExpression { Value: 0 } }
        && call.Method.DeclaringType == typeof(string) && call.Method.Name == nameof(string.CompareOrdinal)
            ? (left, right)
            : (binary.Left, binary.Right);

    /// <summary>The opposite of a range also matches null, so only equality is negated.</summary>
    static StateCondition? Negated(StateCondition? condition) => condition switch
    {
        { Comparison: Comparison.Equal } => new(condition) { Comparison = Comparison.NotEqual },
        { Comparison: Comparison.NotEqual } => new(condition) { Comparison = Comparison.Equal },
        _ => null,
    };

    static (Comparison Comparison, Comparison Mirrored)? ComparisonsOf(ExpressionType type) => type switch
    {
        ExpressionType.Equal => (Comparison.Equal, Comparison.Equal),
        ExpressionType.NotEqual => (Comparison.NotEqual, Comparison.NotEqual),
        ExpressionType.LessThan => (Comparison.Less, Comparison.Greater),
        ExpressionType.LessThanOrEqual => (Comparison.LessOrEqual, Comparison.GreaterOrEqual),
        ExpressionType.GreaterThan => (Comparison.Greater, Comparison.Less),
        ExpressionType.GreaterThanOrEqual => (Comparison.GreaterOrEqual, Comparison.LessOrEqual),
        _ => null,
    };

    static StateCondition? Compare(Expression property, Comparison comparison, Expression value, ParameterExpression state)
    {
        if (PathOf(property) is not { } path || Uses(value, state)) return null;
        var condition = new StateCondition { Path = path, Comparison = comparison };
        if (Evaluate(value) is not { } operand) return condition;
        // The compiler compares characters as integers, but an index holds them as text.
        var isCharacter = property is UnaryExpression { Operand.Type: var type } && (type == typeof(char) || type == typeof(char?));
        condition.Value = TextOf(isCharacter ? Convert.ToChar(operand, CultureInfo.InvariantCulture) : operand, path);
        if (operand is not DateTime time) return condition;
        var clock = DateTime.SpecifyKind(time, DateTimeKind.Utc);
        var instant = (time.Kind == DateTimeKind.Local ? time : DateTime.SpecifyKind(time, DateTimeKind.Local)).ToUniversalTime();
        if (clock != instant) (condition.Clock, condition.Instant) = (TextOf(clock, path), TextOf(instant, path));
        return condition;
    }

    static string? PathOf(Expression? property) => property switch
    {
        UnaryExpression { NodeType: ExpressionType.Convert or ExpressionType.ConvertChecked } cast when Widens(cast.Operand.Type, cast.Type) =>
            PathOf(cast.Operand),
        MemberExpression { Member.Name: "Value", Expression: { } nullable } when IsNullable(nullable.Type) => PathOf(nullable),
        MemberExpression { Expression: ParameterExpression } member => member.Member.Name,
        MemberExpression member when PathOf(member.Expression) is { } owner => $"{owner}.{member.Member.Name}",
        _ => null,
    };

    /// <summary>The compiler converts enums, nullable values and small numbers before it compares them. Other casts change the value.</summary>
    static bool Widens(Type from, Type to)
    {
        (from, to) = (Nullable.GetUnderlyingType(from) ?? from, Nullable.GetUnderlyingType(to) ?? to);
        return from == to || (Type.GetTypeCode(from), Type.GetTypeCode(to)) switch
        {
            (TypeCode.SByte or TypeCode.Int16 or TypeCode.Int32 or TypeCode.Int64, TypeCode.UInt32 or TypeCode.UInt64) => false,
            (TypeCode.Single, TypeCode.Double) => true,
            var (narrow, wide) => narrow is >= TypeCode.Char and <= TypeCode.UInt64 && wide is >= TypeCode.Int32 and <= TypeCode.Decimal
                && narrow <= wide,
        };
    }

    static bool IsNullable(Type type) => Nullable.GetUnderlyingType(type) is not null;

    /// <summary>Constants and captured variables are read directly, because compiling an expression costs more than a query.</summary>
    static object? Evaluate(Expression value) => value switch
    {
        ConstantExpression constant => constant.Value,
        MemberExpression { Member: FieldInfo field, Expression: ConstantExpression closure } => field.GetValue(closure.Value),
        _ => Expression.Lambda<Func<object?>>(Expression.Convert(value, typeof(object))).Compile(preferInterpretation: true)(),
    };

    static string TextOf(object value, string path) => value switch
    {
        _ when IndexEncoding.TypeOf(value.GetType()) is null =>
            throw new NotSupportedException($"A query cannot compare {path} with a {value.GetType().Name}. Compare one of its properties instead."),
        Enum member => member.ToString("D"),
        Timestamp time => TextOf(time.ToDateTimeOffset(), path),
        Duration duration => TextOf(duration.ToTimeSpan(), path),
        DateTime or DateTimeOffset or DateOnly or TimeOnly => ((IFormattable)value).ToString("O", CultureInfo.InvariantCulture),
        _ => Convert.ToString(value, CultureInfo.InvariantCulture)!,
    };

    static NotSupportedException Unsupported(Expression test) => new(
        $"A query does not support '{test}'. Compare a property with a value by ==, !=, <, <=, >, >= or StartsWith, and join the comparisons "
            + "with &&. For any other condition, add a computed property to the state and query that.");

    static bool Uses(Expression expression, ParameterExpression state)
    {
        var finder = new ParameterFinder(state);
        finder.Visit(expression);
        return finder.Found;
    }

    sealed class ParameterFinder(ParameterExpression parameter) : ExpressionVisitor
    {
        public bool Found { get; private set; }

        protected override Expression VisitParameter(ParameterExpression node)
        {
            Found |= node == parameter;
            return node;
        }
    }
}
