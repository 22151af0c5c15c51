using System.Globalization;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Values;

namespace ActorCluster.Tables.Expressions.Parsing;

/// <summary>Resolves the name and value placeholders of an expression.</summary>
class Binder(Reader reader, ExpressionAttributes attributes)
{
    protected static readonly string[] ConditionFunctions =
        ["attribute_exists", "attribute_not_exists", "attribute_type", "begins_with", "contains", "size"];
    protected static readonly string[] UpdateFunctions = ["if_not_exists", "list_append"];

    /// <inheritdoc cref="ExpressionAttributes.OrdersStrings"/>
    protected bool OrdersStrings => attributes.OrdersStrings;

    protected ExpressionException Wrong(string problem) => reader.Wrong(problem);

    protected AttributeValue ValueOf(Term value) => attributes.Value(value.Text)
        ?? throw Wrong("An expression attribute value used in expression is not defined; attribute value: " + value.Text);

    public DocumentPath PathOf(Term path)
    {
        foreach (var step in path.Path!.Steps)
        {
            if (step.StepCase != PathStep.StepOneofCase.Name || step.Name[0] != '#') continue;
            step.Name = attributes.Name(step.Name)
                ?? throw Wrong("An expression attribute name used in the document path is not defined; attribute name: " + step.Name);
        }

        return path.Path;
    }

    protected ExpressionException NotHere(string function) =>
        Wrong("The function is not allowed to be used this way in an expression; function: " + function);

    protected void CheckCount(Term call, int expected)
    {
        if (call.Terms.Count != expected)
            throw Wrong(string.Create(
                CultureInfo.InvariantCulture,
                $"Incorrect number of operands for operator or function; operator or function: {call.Text}, number of operands: {call.Terms.Count}"));
    }

    protected ExpressionException NoPath(string function) =>
        Wrong("Operator or function requires a document path; operator or function: " + function);

    protected ExpressionException WrongType(string function, string type) =>
        Wrong($"Incorrect operand type for operator or function; operator or function: {function}, operand type: {type}");

    /// <summary>Rejects paths that overlap or conflict.</summary>
    public void CheckOverlaps(IReadOnlyList<DocumentPath> paths)
    {
        if (DocumentPaths.ClashAmong(paths) is { } clash) throw Wrong(clash);
    }

    protected static string Shown(AttributeValue value) => $"AttributeValue: {{{value.TypeName()}:{value.KindCase switch
    {
        AttributeValue.KindOneofCase.S => value.S,
        AttributeValue.KindOneofCase.N => value.N,
        _ => string.Create(CultureInfo.InvariantCulture, $"java.nio.HeapByteBuffer[pos=0 lim={value.B.Length} cap={value.B.Length}]"),
    }}}}";
}
