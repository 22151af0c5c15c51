using ActorCluster.Protocol.Tables;

namespace ActorCluster.Tables.Expressions.Parsing;

/// <summary>
/// Parses Amazon DynamoDB expressions (developer guide, "Using expressions in DynamoDB"). Each method throws an <see cref="ExpressionException"/> for
/// an invalid expression.
/// </summary>
static class ExpressionParser
{
    /// <summary>Parses a write's condition or a read's filter.</summary>
    /// <param name="text">The expression.</param>
    /// <param name="attributes">The substitutions for its placeholders.</param>
    /// <param name="parameter">The request parameter to name in error messages.</param>
    public static Condition Condition(string text, ExpressionAttributes attributes, string parameter = "ConditionExpression")
    {
        var reader = new Reader(text, parameter, attributes.TakesReservedWords);
        return new ConditionBinder(reader, attributes).Bind(new ConditionSyntax(reader, refusesNeedlessParentheses: true).Read());
    }

    /// <summary>Parses a query's key condition.</summary>
    public static IReadOnlyList<KeyTerm> KeyCondition(string text, ExpressionAttributes attributes, string parameter = "KeyConditionExpression")
    {
        var reader = new Reader(text, parameter, attributes.TakesReservedWords);
        return KeyConditions.Of(
            new ConditionBinder(reader, attributes).Bind(new ConditionSyntax(reader, refusesNeedlessParentheses: false).Read()),
            reader);
    }

    /// <summary>Parses an update expression.</summary>
    public static ItemUpdate Update(string text, ExpressionAttributes attributes, string parameter = "UpdateExpression")
    {
        var reader = new Reader(text, parameter, attributes.TakesReservedWords);
        return new UpdateBinder(reader, attributes).Bind(new UpdateSyntax(reader).Read());
    }

    /// <summary>Parses a projection expression.</summary>
    public static IReadOnlyList<DocumentPath> Projection(string text, ExpressionAttributes attributes, string parameter = "ProjectionExpression")
    {
        var reader = new Reader(text, parameter, attributes.TakesReservedWords);
        var terms = new List<Term>();
        do terms.Add(reader.TakePath());
        while (reader.Take(","));
        reader.End();
        var binder = new Binder(reader, attributes);
        var paths = terms.ConvertAll(binder.PathOf);
        binder.CheckOverlaps(paths);
        return paths;
    }
}
