using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Expressions;
using ActorCluster.Tables.Expressions.Parsing;
using ActorCluster.Tables.Keys;
using ActorCluster.Tables.Values;
using Google.Protobuf;

namespace ActorCluster.Tables.Tests;

/// <summary>Tests the meaning of expressions and the errors for invalid ones. The messages and their order match Amazon DynamoDB.</summary>
public class ExpressionParserTests
{
    static readonly Dictionary<string, AttributeValue> Values = new(StringComparer.Ordinal)
    {
        [":s"] = AttributeValues.Text("abc"),
        [":a"] = AttributeValues.Text("a"),
        [":one"] = Orders.Number(1),
        [":nine"] = Orders.Number(9),
        [":yes"] = AttributeValues.Boolean(true),
        [":set"] = AttributeValues.TextSet(["a", "b"]),
        [":list"] = AttributeValues.List([AttributeValues.Text("a")]),
        [":type"] = AttributeValues.Text("N"),
    };

    static readonly Item Item = Items.Of(
    [
        new("word", AttributeValues.Text("abc")),
        new("n", Orders.Number(5)),
        new("steps", AttributeValues.List([AttributeValues.Text("a"), AttributeValues.Map(Items.Of([new("x", Orders.Number(1))]))])),
        new("smile", AttributeValues.Text("😀")),
    ]);

    static ExpressionAttributes Attributes => new(new Dictionary<string, string>(StringComparer.Ordinal) { ["#n"] = "n", ["#x"] = "x" }, Values);

    [Theory]
    [InlineData("n = :one", false)]
    [InlineData("n <> :one AND word = :s", true)]
    [InlineData("absent <> :one", true)]
    [InlineData("NOT absent = :one", true)]
    [InlineData("absent = nothing", false)]
    [InlineData("n BETWEEN :one AND :nine", true)]
    [InlineData("n between :one and :nine or absent = :a", true)]
    [InlineData("NOT (n = :one OR word = :s)", false)]
    [InlineData("NOT (n = :one OR NOT word = :s)", true)]
    [InlineData("word IN (:a, :s)", true)]
    [InlineData("steps[1].#x = :one", true)]
    [InlineData("contains(steps, :a) AND contains(word, :a)", true)]
    [InlineData("begins_with(word, :a)", true)]
    [InlineData("attribute_type(#n, :type)", true)]
    [InlineData("attribute_exists(steps[1].x) AND attribute_not_exists(word.x)", true)]
    [InlineData("size(steps) > :one", true)]
    [InlineData("size(smile) > :one", true)] // in UTF-16 code units
    [InlineData("size(n) > :one", false)]
    [InlineData("(n) = (:nine)", false)]
    [InlineData(":one < n", true)]
    public void A_condition_holds_or_not(string condition, bool expected) =>
        Assert.Equal(expected, ExpressionParser.Condition(condition, Attributes).Holds(Item));

    [Theory]
    [InlineData("", "The expression can not be empty;")]
    [InlineData("  ", "Syntax error; token: \"<EOF>\", near: \"  \"")]
    [InlineData("a = = :s", "Syntax error; token: \"=\", near: \"= = :s\"")]
    [InlineData("a = :s AND", "Syntax error; token: \"<EOF>\", near: \"AND\"")]
    [InlineData("(a AND b = :s)", "Syntax error; token: \"AND\", near: \"a AND b\"")]
    [InlineData("attribute_exists(_x)", "Syntax error; token: \"_\", near: \"(_x\"")]
    [InlineData("a[01] = :s", "Syntax error; token: \"1\", near: \"01]\"")]
    [InlineData("a IN ()", "Syntax error; token: \")\", near: \"()\"")]
    [InlineData("remove = :s", "Syntax error; token: \"remove\", near: \"remove =\"")]
    [InlineData("name = :s AND ((a = :s)) = ", "The expression has redundant parentheses;")]
    [InlineData("((a)) = :s", "The expression has redundant parentheses;")]
    [InlineData("#no = :s AND b.Name = :s", "Attribute name is a reserved keyword; reserved keyword: Name")]
    [InlineData("a[2147483648] = :s", "List index is not within the allowable range; index: [2147483648]")]
    [InlineData("#no = :no", "An expression attribute name used in the document path is not defined; attribute name: #no")]
    [InlineData(":no = #no", "An expression attribute value used in expression is not defined; attribute value: :no")]
    [InlineData("foo(#no)", "An expression attribute name used in the document path is not defined; attribute name: #no")]
    [InlineData("Size(a) > :one", "Invalid function name; function: Size")]
    [InlineData("list_append(a, b)", "The function is not allowed in a condition expression; function: list_append")]
    [InlineData("NOT size(a)", "The function is not allowed to be used this way in an expression; function: size")]
    [InlineData("size(attribute_exists(a)) > :one", "The function is not allowed to be used this way in an expression; function: attribute_exists")]
    [InlineData(
        "attribute_exists(a, b)",
        "Incorrect number of operands for operator or function; operator or function: attribute_exists, number of operands: 2")]
    [InlineData("attribute_exists(size(a))", "Operator or function requires a document path; operator or function: attribute_exists")]
    [InlineData(
        "begins_with(a, :one) AND b = :no",
        "Incorrect operand type for operator or function; operator or function: begins_with, operand type: N")]
    [InlineData("size(size(a)) = :one", "Incorrect operand type for operator or function; operator or function: size, operand type: N")]
    [InlineData("a > :yes", "Incorrect operand type for operator or function; operator or function: >, operand type: BOOL")]
    [InlineData("attribute_type(a, :s)", "Invalid attribute type name found; type: abc, valid types: {S,SS,N,NS,B,BS,BOOL,NULL,L,M}")]
    [InlineData(
        "#n.b = n.b",
        "The first operand must be distinct from the remaining operands for this operator or function; operator: =, first operand: [n, b]")]
    [InlineData("a BETWEEN :nine AND :one",
        "The BETWEEN operator requires upper bound to be greater than or equal to lower bound; lower bound operand: AttributeValue: {N:9}, "
            + "upper bound operand: AttributeValue: {N:1}")]
    [InlineData("a BETWEEN :s AND :one",
        "The BETWEEN operator requires same data type for lower and upper bounds; lower bound operand: AttributeValue: {S:abc}, upper bound operand: "
            + "AttributeValue: {N:1}")]
    public void An_invalid_condition_reports_its_first_error(string condition, string problem) =>
        Assert.Equal("Invalid ConditionExpression: " + problem, WrongOf(() => ExpressionParser.Condition(condition, Attributes)));

    [Fact]
    public void Conditions_have_limits()
    {
        Assert.EndsWith(
            "too many operators; operator count: 301",
            WrongOf(() => ExpressionParser.Condition(string.Join(" OR ", Enumerable.Repeat("a = :s", 151)), Attributes)),
            StringComparison.Ordinal);
        Assert.EndsWith(
            "number of operands: 101",
            WrongOf(() => ExpressionParser.Condition($"a IN ({string.Join(',', Enumerable.Repeat(":s", 101))})", Attributes)),
            StringComparison.Ordinal);
        Assert.EndsWith(
            "expression size: 4097", WrongOf(() => ExpressionParser.Condition(new string('a', 4097), Attributes)), StringComparison.Ordinal);
        Assert.EndsWith(
            "nesting levels: 33",
            WrongOf(() => ExpressionParser.Condition("a" + string.Concat(Enumerable.Repeat(".a", 32)) + " = :s", Attributes)),
            StringComparison.Ordinal);
        Assert.EndsWith("near: \"(\"", WrongOf(() => ExpressionParser.Condition(new string('(', 500), Attributes)), StringComparison.Ordinal);
        Assert.True(ExpressionParser.Condition(string.Concat(Enumerable.Repeat("NOT (", 290)) + "n = :one" + new string(')', 290), Attributes)
            .Holds(Item) is false);
    }

    [Fact]
    public void An_update_is_read_from_its_sections()
    {
        var item = Item.Clone();
        ExpressionParser.Update("SET n = n + :one, steps[7] = :s, b = if_not_exists(b, :nine) - :one REMOVE word ADD tags :set", Attributes).Apply(
            item);

        Assert.Equal(
            ("6", "8", null, 3, 2),
            (item.Find("n")!.N, item.Find("b")!.N, item.Find("word"), item.Find("steps")!.L.Values.Count, item.Find("tags")!.Ss.Values.Count));
    }

    [Theory]
    [InlineData("WRONG WORDS HERE", "Syntax error; token: \"WRONG\", near: \"WRONG WORDS\"")]
    [InlineData("SET a = :s,", "Syntax error; token: \"<EOF>\", near: \",\"")]
    [InlineData("SET a = :no, #no = :s", "An expression attribute value used in expression is not defined; attribute value: :no")]
    [InlineData("SET a = :s SET b = :s ADD c :s", "The \"SET\" section can only be used once in an update expression;")]
    [InlineData("SET a = :s SET b = :no", "An expression attribute value used in expression is not defined; attribute value: :no")]
    [InlineData("SET a = size(b)", "The function is not allowed in an update expression; function: size")]
    [InlineData(
        "SET a = if_not_exists(list_append(:list, :list), :no)",
        "The function is not allowed to be used this way in an expression; function: list_append")]
    [InlineData("SET a = :s + :one", "Incorrect operand type for operator or function; operator or function: +, operand type: S")]
    [InlineData(
        "DELETE a :s",
        "Incorrect operand type for operator or function; operator: DELETE, operand type: STRING, typeSet: ALLOWED_FOR_DELETE_OPERAND")]
    [InlineData("ADD a :s", "Incorrect operand type for operator or function; operator: ADD, operand type: STRING, typeSet: ALLOWED_FOR_ADD_OPERAND")]
    [InlineData(
        "SET a = :s REMOVE a.b",
        "Two document paths overlap with each other; must remove or rewrite one of these paths; path one: [a], path two: [a, b]")]
    [InlineData(
        "SET a[0] = :s, a.b = :s",
        "Two document paths conflict with each other; must remove or rewrite one of these paths; path one: [a, [0]], path two: [a, b]")]
    public void An_invalid_update_reports_its_first_error(string update, string problem) =>
        Assert.Equal("Invalid UpdateExpression: " + problem, WrongOf(() => ExpressionParser.Update(update, Attributes)));

    [Fact]
    public void A_key_condition_yields_a_term_for_each_key()
    {
        Assert.Equal(
            [new KeyTerm("n", SortCondition.GreaterOrEqual, Values[":one"]), new KeyTerm("a", SortCondition.Equal, Values[":s"])],
            ExpressionParser.KeyCondition("(:one <= #n) AND ((a = :s))", Attributes));
        Assert.Equal(
            [new KeyTerm("a", SortCondition.Between, Values[":one"], Values[":nine"])],
            ExpressionParser.KeyCondition("a BETWEEN :one AND :nine", Attributes));
    }

    [Theory]
    [InlineData("a = :s OR b = :s", "Invalid operator used in KeyConditionExpression")]
    [InlineData("a = :s AND contains(b, :s)", "Invalid operator used in KeyConditionExpression")]
    [InlineData("a = :s AND size(b) > :one", "KeyConditionExpressions cannot contain nested operations")]
    [InlineData("a = :s AND b.c = :s", "KeyConditionExpressions cannot have conditions on nested attributes")]
    [InlineData("a = :s AND b > :one AND b < :nine", "KeyConditionExpressions must only contain one condition per key")]
    public void An_invalid_key_condition_reports_its_first_error(string condition, string problem) =>
        Assert.Equal("Invalid KeyConditionExpression: " + problem, WrongOf(() => ExpressionParser.KeyCondition(condition, Attributes)));

    [Fact]
    public void Unused_names_and_values_are_reported_as_DynamoDB_reports_them()
    {
        var attributes = new ExpressionAttributes(
            values: new[] { ":v", ":a", ":h", ":p", ":zz" }.ToDictionary(n => n, _ => Values[":s"], StringComparer.Ordinal));
        ExpressionParser.Condition("a = :v", attributes);

        Assert.Equal("Value provided in ExpressionAttributeValues unused in expressions: keys: {:p, :a, :zz, :h}", WrongOf(attributes.ThrowIfUnused));
        Assert.Equal(
            "Invalid ProjectionExpression: Two document paths overlap with each other; must remove or rewrite one of these paths; "
                + "path one: [a], path two: [a]",
            WrongOf(() => ExpressionParser.Projection("a, b, a", Attributes)));
    }

    /// <summary>The parser throws only its own exception, and a parsed expression survives serialization to a partition.</summary>
    [Fact]
    [Trait("Category", "Fuzz")]
    public void Any_text_is_parsed_or_rejected()
    {
        string[] operands =
        [
            "a", "b.c[1]", "#n", "n", ":s", ":one", ":set", "size(n)", "(a)", "if_not_exists(n, :one)", "NOT", "SET", "ADD", "#no", ":no", "name",
            "(", "é", "0", "",
        ];
        string[] operators =
            ["=", "=", "<>", "<", ">=", "AND", "OR", "BETWEEN", "IN", "+", "-", ",", ")", ".", "[", "REMOVE", "DELETE", "_", "\ud83d", "'", " "];
        var random = Fuzzing.NewRandom();
        var read = 0;
        foreach (var _ in Fuzzing.Rounds(20_000))
        {
            var words = Enumerable.Range(random.Next(4) / 3, random.Next(1, 9)).Select(
                at => at % 2 == 0 ? operands[random.Next(operands.Length)] : operators[random.Next(operators.Length)]);
            var text = (random.Next(3) == 0 ? "SET a = " : "") + string.Join(' ', words);
            foreach (var parse in new Func<IMessage>[]
            {
                () => ExpressionParser.Condition(text, Attributes),
                () => ExpressionParser.Update(text, Attributes),
            })
            {
                try
                {
                    var message = parse();
                    read++;
                    if (message is Condition condition) Condition.Parser.ParseFrom(condition.ToByteArray()).Holds(Item);
                    else ItemUpdate.Parser.ParseFrom(message.ToByteArray()).Apply(Item.Clone());
                }
                catch (Exception e) when (e is ExpressionException or UpdateException)
                {
                    // rejected
                }
            }
        }

        Assert.True(read > 100, $"only {read} texts were expressions");
    }

    static string WrongOf(Action parse) => Assert.Throws<ExpressionException>(parse).Message;

    static string WrongOf(Func<object> parse) => Assert.Throws<ExpressionException>(parse).Message;
}
