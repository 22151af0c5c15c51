using Amazon.DynamoDBv2;
using Amazon.DynamoDBv2.Model;

namespace ActorCluster.DynamoDb.Tests;

/// <summary>Tests PartiQL statements through the AWS SDK.</summary>
public class StatementOperationsTests
{
    [Fact]
    public async Task An_item_is_inserted_selected_updated_and_deleted()
    {
        var (client, table) = await TableAsync();
        await RunAsync(
            client,
            $"INSERT INTO \"{table}\" VALUE {{'town': 'Ulm', 'street': ?, 'rooms': 3, 'tenant': {{'name': 'Ann'}}, 'colors': <<'red'>>}}",
            new AttributeValue("Main"));
        await Assert.ThrowsAsync<DuplicateItemException>(
            () => RunAsync(client, $"INSERT INTO \"{table}\" VALUE {{'town': 'Ulm', 'street': 'Main'}}"));
        await Assert.ThrowsAsync<ConditionalCheckFailedException>(
            () => RunAsync(client, $"UPDATE \"{table}\" SET rooms = 1 WHERE town = 'Ulm' AND street = 'Side'"));

        const string One = "WHERE town = 'Ulm' AND street = 'Main'";
        var updated = Assert.Single(
            (await RunAsync(client, $"UPDATE \"{table}\" SET rooms = rooms + 1 SET colors = set_add(colors, "
                + $"<<'blue'>>) REMOVE tenant.name {One} RETURNING MODIFIED NEW *")).Items);
        Assert.Equal(["colors", "rooms"], updated.Keys.Order());
        Assert.Equal(("4", 2), (updated["rooms"].N, updated["colors"].SS.Count));
        var selected = Assert.Single((await RunAsync(client, $"SELECT rooms, \"tenant\" FROM \"{table}\" {One} AND attribute_exists(colors)")).Items);
        Assert.Equal(["rooms", "tenant"], selected.Keys.Order());

        await Assert.ThrowsAsync<ConditionalCheckFailedException>(() => RunAsync(client, $"DELETE FROM \"{table}\" {One} AND rooms = 3"));
        Assert.Single((await RunAsync(client, $"DELETE FROM \"{table}\" {One} AND rooms = 4 RETURNING ALL OLD *")).Items);
        Assert.Empty((await RunAsync(client, $"DELETE FROM \"{table}\" {One} AND rooms = 4")).Items);
    }

    [Fact]
    public async Task Keys_are_read_and_charged_one_by_one()
    {
        var (client, table) = await TableAsync();
        foreach (var street in new[] { "a", "b", "c", "d" })
            await RunAsync(client, $"INSERT INTO \"{table}\" VALUE {{'town': 'Ulm', 'street': '{street}'}}");

        Assert.Equal(["a +0.5", "c 0.5"], await PagesAsync("street IN ['a', 'c']"));
        Assert.Equal(["c +0.5", "a 0.5"], await PagesAsync("street IN ['a', 'c'] ORDER BY street DESC"));
        Assert.Equal(["b +0.5", " 0.5"], await PagesAsync("(street = 'b' OR street = 'x')"));
        Assert.Equal(["b 1"], await PagesAsync("(street = 'b' OR street = 'ab')"));
        Assert.Equal(["b +0.5", "c 0.5"], await PagesAsync("street BETWEEN 'b' AND 'c'"));
        Assert.Equal(["c 0.5"], await PagesAsync("street = 'c'"));

        var first = await client.ExecuteStatementAsync(new ExecuteStatementRequest { Statement = $"SELECT * FROM \"{table}\"", Limit = 1 });
        var other = new ExecuteStatementRequest { Statement = $"SELECT town FROM \"{table}\"", NextToken = first.NextToken };
        Assert.Equal(
            "NextToken does not match request",
            (await Assert.ThrowsAsync<AmazonDynamoDBException>(() => client.ExecuteStatementAsync(other))).Message);

        async Task<List<string>> PagesAsync(string where)
        {
            var pages = new List<string>();
            var request = new ExecuteStatementRequest
            {
                Statement = $"SELECT street FROM \"{table}\" WHERE town = 'Ulm' AND {where}",
                Limit = 1,
                ReturnConsumedCapacity = ReturnConsumedCapacity.TOTAL,
            };
            do
            {
                var page = await client.ExecuteStatementAsync(request);
                request.NextToken = page.NextToken;
                pages.Add(string.Create(
                    System.Globalization.CultureInfo.InvariantCulture,
                    $"{string.Join(",", page.Items.Select(i => i["street"].S))} "
                        + $"{(page.NextToken is null ? "" : "+")}{page.ConsumedCapacity.CapacityUnits}"));
            }
            while (request.NextToken is not null);
            return pages;
        }
    }

    [Fact]
    public async Task Indexes_are_read_by_their_own_keys_and_have_what_they_project()
    {
        var (client, table) = await TableAsync();
        await RunAsync(client, $"INSERT INTO \"{table}\" VALUE {{'town': 'Ulm', 'street': 'Main', 'owner': 'Ann', 'built': 1900, 'rooms': 3}}");
        Assert.Equal(
            ["owner", "street", "town"],
            Assert.Single((await RunAsync(client, $"SELECT * FROM \"{table}\".\"by-owner\" WHERE owner = 'Ann'")).Items).Keys.Order());
        Assert.Equal(
            "3",
            Assert.Single(
                (await RunAsync(client, $"SELECT rooms FROM \"{table}\".\"by-age\" WHERE town = 'Ulm' AND built < 2000")).Items)["rooms"].N);
        await RefusedAsync($"SELECT rooms FROM \"{table}\".\"by-owner\"", "Global secondary index by-owner does not project [rooms]");
        await RefusedAsync(
            $"SELECT town FROM \"{table}\".\"by-owner\" WHERE owner = 'Ann' AND rooms = 3",
            "does not project one or more filter attributes: [rooms]");
        await RefusedAsync($"SELECT * FROM \"{table}\".\"by-color\"", "The table does not have the specified index");

        async Task RefusedAsync(string statement, string message) =>
            Assert.Contains(
                message, (await Assert.ThrowsAsync<AmazonDynamoDBException>(() => RunAsync(client, statement))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Statements_of_a_batch_fail_independently()
    {
        var (client, table) = await TableAsync();
        var batch = new BatchExecuteStatementRequest
        {
            Statements =
            [
                new() { Statement = $"INSERT INTO \"{table}\" VALUE {{'town': 'Ulm', 'street': 'Main'}}" },
                new() { Statement = $"SELECT * FROM \"{table}\" WHERE town = 'Ulm'" },
                new() { Statement = $"UPDATE \"{table}\" SET rooms = 1 WHERE town = 'Ulm' AND street = 'Side'" },
                new() { Statement = "SELECT * FROM \"nowhere\" WHERE town = 'Ulm'" },
            ],
            ReturnConsumedCapacity = ReturnConsumedCapacity.TOTAL,
        };
        var answer = await client.BatchExecuteStatementAsync(batch);
        Assert.Equal([null, "ValidationError", "ConditionalCheckFailed", "ResourceNotFound"], answer.Responses.Select(r => r.Error?.Code?.Value));
        Assert.Equal([table, null, table, null], answer.Responses.Select(r => r.TableName));
        Assert.Equal(table, Assert.Single(answer.ConsumedCapacity).TableName);

        batch.Statements = [new() { Statement = $"SELECT * FROM \"{table}\" WHERE town = 'Ulm' AND street = 'Main'" }];
        Assert.Equal("Main", Assert.Single((await client.BatchExecuteStatementAsync(batch)).Responses).Item["street"].S);
    }

    [Fact]
    public async Task Statements_of_a_transaction_are_atomic()
    {
        var (client, table) = await TableAsync();
        string Insert(string street) => $"INSERT INTO \"{table}\" VALUE {{'town': 'Ulm', 'street': '{street}', 'rooms': 1}}";
        string One(string street) => $"WHERE town = 'Ulm' AND street = '{street}'";
        Assert.Empty((await TogetherAsync(Insert("a"), Insert("b"))).Responses);

        var canceled = await Assert.ThrowsAsync<TransactionCanceledException>(
            () => TogetherAsync($"UPDATE \"{table}\" SET rooms = 2 {One("a")}", Insert("b")));
        Assert.Equal(["None", "DuplicateItem"], canceled.CancellationReasons.Select(r => r.Code));
        await TogetherAsync($"EXISTS(SELECT * FROM \"{table}\" {One("a")} AND rooms = 1)", $"DELETE FROM \"{table}\" {One("b")}");

        var read = await TogetherAsync($"SELECT rooms FROM \"{table}\" {One("a")}", $"SELECT rooms FROM \"{table}\" {One("b")}");
        Assert.Equal(["1", null], read.Responses.Select(r => r.Item?.GetValueOrDefault("rooms")?.N));
        var refused = await Assert.ThrowsAsync<AmazonDynamoDBException>(
            () => TogetherAsync($"SELECT * FROM \"{table}\" {One("a")}", $"SELECT * FROM \"{table}\""));
        Assert.Equal(
            "Validation failed in TransactStatements[1]: Select statements within ExecuteTransaction must specify the primary key "
                + "in the where clause.",
            refused.Message);

        Task<ExecuteTransactionResponse> TogetherAsync(params string[] statements) =>
            client.ExecuteTransactionAsync(
                new ExecuteTransactionRequest { TransactStatements = [.. statements.Select(s => new ParameterizedStatement { Statement = s })] });
    }

    static Task<ExecuteStatementResponse> RunAsync(IAmazonDynamoDB client, string statement, params List<AttributeValue> parameters) =>
        client.ExecuteStatementAsync(new ExecuteStatementRequest { Statement = statement, Parameters = parameters.Count > 0 ? parameters : null });

    static async Task<(IAmazonDynamoDB Client, string Table)> TableAsync()
    {
        var (node, name) = (await SharedApi.GetAsync(), SharedApi.NewName());
        await node.Client.CreateTableAsync(new CreateTableRequest
        {
            TableName = name,
            BillingMode = BillingMode.PAY_PER_REQUEST,
            KeySchema = [new("town", KeyType.HASH), new("street", KeyType.RANGE)],
            AttributeDefinitions =
            [
                new("town", ScalarAttributeType.S),
                new("street", ScalarAttributeType.S),
                new("owner", ScalarAttributeType.S),
                new("built", ScalarAttributeType.N),
            ],
            GlobalSecondaryIndexes = [new()
            {
                IndexName = "by-owner",
                KeySchema = [new("owner", KeyType.HASH)],
                Projection = new() { ProjectionType = ProjectionType.KEYS_ONLY },
            }],
            LocalSecondaryIndexes = [new()
            {
                IndexName = "by-age",
                KeySchema = [new("town", KeyType.HASH), new("built", KeyType.RANGE)],
                Projection = new() { ProjectionType = ProjectionType.KEYS_ONLY },
            }],
        });
        return (node.Client, name);
    }
}
