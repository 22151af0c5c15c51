using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Expressions;
using ActorCluster.Tables.Expressions.Parsing;
using ActorCluster.Tables.Values;
using Google.Protobuf;

namespace ActorCluster.DynamoDb.Tests;

/// <summary>A condition may nest AND and OR as deeply as its 300 operators allow.</summary>
public sealed class NestedConditionTests
{
    const int Comparisons = 150;

    /// <summary>boto3 encloses every pair in parentheses: <c>((a OR b) OR c)</c>.</summary>
    [Theory]
    [InlineData("OR", "OR")]
    [InlineData("AND", "AND")]
    [InlineData("AND", "OR")]
    public async Task Conditions_joined_pair_by_pair_work_in_writes_filters_transactions_and_statements(string odd, string even)
    {
        var (node, table) = (await SharedApi.GetAsync(), await ShopTable.CreateAsync());
        // The deepest value that an item can hold takes most of the 100 levels that a protobuf parser accepts.
        var deep = string.Concat(Enumerable.Repeat("""{"L":[""", 31)) + """{"SS":["x"]}""" + string.Concat(Enumerable.Repeat("]}", 31));
        var item = $$"""{"pk":{"S":"a"},"sk":{"S":"1"},"v":{{deep}}}""";
        var (name, values) = ($"\"TableName\":\"{table}\"", $"\"ExpressionAttributeValues\":{{\":v\":{deep}}}");
        var expression = Joined("v = :v", "attribute_exists(v)");
        var put = $$"""{ {{name}},"Item":{{item}},"ConditionExpression":"{{expression}}",{{values}} }""";
        var update = $"UPDATE \\\"{table}\\\" SET w = 1 WHERE pk = 'a' AND sk = '1' AND {Joined("v IS LIST", "v IS NOT MISSING")}";

        Assert.Equal("ConditionalCheckFailedException", await ErrorAsync("PutItem", put));
        Assert.Equal("", await ErrorAsync("PutItem", $$"""{ {{name}},"Item":{{item}} }"""));
        Assert.Equal("", await ErrorAsync("PutItem", put));
        Assert.Equal("", await ErrorAsync("TransactWriteItems", $$"""{"TransactItems":[{"Put":{{put}}}]}"""));
        Assert.Equal("", await ErrorAsync("ExecuteStatement", $$"""{"Statement":"{{update}}"}"""));
        var (_, scan) = await node.SendAsync("Scan", $$"""{ {{name}},"Select":"COUNT","FilterExpression":"{{expression}}",{{values}} }""");
        Assert.Equal(1, scan.GetProperty("Count").GetInt32());

        string Joined(string innermost, string comparison) =>
            Enumerable.Range(1, Comparisons - 1).Aggregate(innermost, (left, i) => $"({left} {(i % 2 == 1 ? odd : even)} {comparison})");

        async Task<string> ErrorAsync(string operation, string body) => TestEndpoint.ErrorOf((await node.SendAsync(operation, body)).Answer);
    }

    [Fact]
    public void Any_nesting_keeps_its_meaning_within_twelve_levels()
    {
        var random = new Random(26);
        for (var round = 0; round < 100; round++)
        {
            var next = 0;
            var (text, build) = Formula(Comparisons, isAnd: round % 2 == 0, skew: 1 + (round % 10 * 4));
            var condition = ExpressionParser.Condition(text, ExpressionAttributes.None);
            Assert.InRange(DepthOf(condition), 1, 12);
            condition = Condition.Parser.ParseFrom(condition.ToByteArray());
            for (var sample = 0; sample < 20; sample++)
            {
                var (item, expected) = (new Item(), sample % 2 == 0);
                build(item, expected);
                Assert.Equal(expected, condition.Holds(item));
            }

            // Returns a formula and an action that gives it a value. Where possible, a single operand decides, so deep operands matter.
            (string Text, Action<Item, bool> Build) Formula(int comparisons, bool isAnd, int skew)
            {
                if (comparisons == 1)
                {
                    var name = $"a{next++}";
                    return ($"{name} = t", (item, value) => Set(item, name, value));
                }

                var few = random.Next(1, Math.Min(skew, comparisons / 2) + 1);
                var (small, large) = (Formula(few, !isAnd, skew), Formula(comparisons - few, !isAnd, skew));
                var (left, right) = random.Next(2) == 0 ? (small, large) : (large, small);
                return ($"({left.Text} {(isAnd ? "AND" : "OR")} {right.Text})", Build);

                void Build(Item item, bool value)
                {
                    var isDecidedBySmall = random.Next(comparisons) < few;
                    small.Build(item, isDecidedBySmall ? value : isAnd);
                    large.Build(item, isDecidedBySmall ? isAnd : value);
                }
            }
        }

        static void Set(Item item, string name, bool value)
        {
            item.Set("t", AttributeValues.Boolean(true));
            item.Set(name, AttributeValues.Boolean(value));
        }
    }

    static int DepthOf(Condition condition) => (condition.All ?? condition.Any) is { } joined ? 1 + joined.Conditions_.Max(DepthOf) : 0;
}
