using System.Globalization;
using ActorCluster.Simulation.Histories;
using ActorCluster.Testing.Transactions;
using Amazon.DynamoDBv2;
using Amazon.DynamoDBv2.Model;
using Amazon.Runtime;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>
/// A workload that uses only Amazon's client. It transfers money between accounts, appends to lists, and reads several of either atomically.
/// </summary>
sealed class TransactionLoad : IDisposable
{
    const string Table = "things";
    const int Clients = 16;
    const int Accounts = 12;
    const int Lists = 6;

    /// <summary>The number of appends to one set of lists before moving to the next, which keeps the lists short.</summary>
    const int PerRound = 400;

    readonly ListHistory _history = new();
    readonly AmazonDynamoDBClient[] _nodes;
    long _last;
    int _transfers;
    int _unknown;

    /// <param name="endpoints">Where the nodes serve tables.</param>
    public TransactionLoad(IEnumerable<string> endpoints) => _nodes = [.. endpoints.Select(ClientOf)];

    public void Dispose()
    {
        foreach (var node in _nodes) node.Dispose();
    }

    /// <summary>Creates the table and the accounts.</summary>
    public async Task OpenAsync()
    {
        var node = _nodes[0];
        await node.CreateTableAsync(new CreateTableRequest
        {
            TableName = Table,
            BillingMode = BillingMode.PAY_PER_REQUEST,
            AttributeDefinitions = [new("name", ScalarAttributeType.S)],
            KeySchema = [new("name", KeyType.HASH)],
        });
        while ((await node.DescribeTableAsync(Table)).Table.TableStatus != TableStatus.ACTIVE) await Task.Delay(50);
        for (var account = 0; account < Accounts; account++)
            await node.PutItemAsync(Table, new() { ["name"] = new() { S = Account(account) }, ["money"] = new() { N = "100" } });
    }

    public Task GoOnAsync(CancellationToken stop) => Task.WhenAll(Enumerable.Range(0, Clients).Select(c => WorkAsync(c, stop)));

    /// <summary>
    /// Fails if no serial order of the transactions explains what the clients saw. Call this only when all nodes serve and no client writes.
    /// </summary>
    /// <returns>A summary of the workload.</returns>
    public async Task<string> JudgeAsync()
    {
        for (var round = 0; round <= _last / PerRound; round++) await ReadListsAsync(0, _nodes[round % _nodes.Length], round, Lists);
        await CheckSumAsync(_nodes[0]);
        if (ListAppendChecker.Check(_history.Transactions) is { } wrong) Assert.Fail(wrong);
        var done = _history.Transactions.Count(t => t.Outcome == OperationOutcome.Ok);
        Assert.True(done > 0 && _transfers > 0, "no transaction went through");
        return $"{done} transactions over lists, {_transfers} transfers, {_unknown} of unknown end";
    }

    async Task WorkAsync(int client, CancellationToken stop)
    {
        var random = new Random(client);
        while (!stop.IsCancellationRequested)
        {
            var node = _nodes[random.Next(_nodes.Length)];
            var round = (int)(Interlocked.Read(ref _last) / PerRound);
            switch (random.Next(4))
            {
                case 0:
                    await ReadListsAsync(client, node, round, 2 + random.Next(2));
                    break;
                case 1:
                    await CheckSumAsync(node);
                    break;
                case 2:
                    var (from, to) = (random.Next(Accounts), random.Next(Accounts));
                    if (from != to && await TryAsync(() => node.TransactWriteItemsAsync(Write(Add(from, -5), Add(to, 5)))) == OperationOutcome.Ok)
                        Interlocked.Increment(ref _transfers);
                    break;
                default:
                    await AppendAsync(
                        client,
                        node,
                        [.. Enumerable.Range(0, Lists).OrderBy(_ => random.Next()).Take(1 + random.Next(3)).Select(l => List(round, l))]);
                    break;
            }

            await Task.Delay(10, CancellationToken.None);
        }
    }

    async Task AppendAsync(int client, AmazonDynamoDBClient node, string[] lists)
    {
        ListStep[] steps = [.. lists.Select(l => ListStep.OfAppend(l, Interlocked.Increment(ref _last)))];
        var number = _history.Begin(client, steps);
        _history.End(number, await TryAsync(() => node.TransactWriteItemsAsync(Write([.. steps.Select(Append)]))));
    }

    async Task ReadListsAsync(int client, AmazonDynamoDBClient node, int round, int count)
    {
        var lists = Enumerable.Range(0, count).Select(l => List(round, l)).ToArray();
        var number = _history.Begin(client);
        var read = new List<Dictionary<string, AttributeValue>>();
        var outcome = await TryAsync(async () => read = await ReadAsync(node, lists));
        _history.End(number, outcome, outcome != OperationOutcome.Ok ? null : [.. lists.Zip(read, (list, item) => ListStep.OfRead(
            list, item.TryGetValue("values", out var values) ? [.. values.L.Select(v => long.Parse(v.N, CultureInfo.InvariantCulture))] : []))]);
    }

    async Task CheckSumAsync(AmazonDynamoDBClient node)
    {
        var read = new List<Dictionary<string, AttributeValue>>();
        if (await TryAsync(async () => read = await ReadAsync(node, Enumerable.Range(0, Accounts).Select(Account))) != OperationOutcome.Ok) return;
        var money = read.Select(i => int.Parse(i["money"].N, CultureInfo.InvariantCulture)).ToArray();
        Assert.True(money.Sum() == Accounts * 100 && money.Min() >= 0, string.Join(' ', money));
    }

    async Task<OperationOutcome> TryAsync(Func<Task> request)
    {
        try
        {
            await request();
            return OperationOutcome.Ok;
        }
        catch (AmazonServiceException e) when ((int)e.StatusCode is 400 or 503)
        {
            return OperationOutcome.NotExecuted;
        }
        catch (Exception e)
            when (e is AmazonServiceException or AmazonClientException or HttpRequestException or OperationCanceledException or IOException)
        {
            Interlocked.Increment(ref _unknown);
            return OperationOutcome.Unknown;
        }
    }

    static AmazonDynamoDBClient ClientOf(string endpoint) => new(
        new BasicAWSCredentials("anybody", "nothing"),
        new AmazonDynamoDBConfig
        {
            ServiceURL = $"http://{endpoint}",
            AuthenticationRegion = "us-east-1",
            MaxErrorRetry = 0,
            Timeout = TimeSpan.FromSeconds(8),
        });

    static async Task<List<Dictionary<string, AttributeValue>>> ReadAsync(AmazonDynamoDBClient node, IEnumerable<string> names)
    {
        var request = new TransactGetItemsRequest
        {
            TransactItems = [.. names.Select(n => new TransactGetItem { Get = new Get { TableName = Table, Key = Key(n) } })],
        };
        return [.. (await node.TransactGetItemsAsync(request)).Responses.Select(r => r.Item ?? [])];
    }

    static TransactWriteItemsRequest Write(params Update[] updates) =>
        new() { TransactItems = [.. updates.Select(u => new TransactWriteItem { Update = u })] };

    static Update Add(int account, int amount) => new()
    {
        TableName = Table,
        Key = Key(Account(account)),
        UpdateExpression = "ADD money :amount",
        ConditionExpression = "money >= :least",
        ExpressionAttributeValues = new() { [":amount"] = Number(amount), [":least"] = Number(-amount) },
    };

    static Update Append(ListStep step) => new()
    {
        TableName = Table,
        Key = Key(step.List),
        UpdateExpression = "SET #v = list_append(if_not_exists(#v, :none), :value)",
        ExpressionAttributeNames = new() { ["#v"] = "values" },
        ExpressionAttributeValues = new() { [":none"] = new() { IsLSet = true }, [":value"] = new() { L = [Number(step.Appended!.Value)] } },
    };

    static Dictionary<string, AttributeValue> Key(string name) => new(StringComparer.Ordinal) { ["name"] = new() { S = name } };

    static AttributeValue Number(long number) => new() { N = number.ToString(CultureInfo.InvariantCulture) };

    static string Account(int number) => $"account {number}";

    static string List(int round, int number) => $"list {round}.{number}";
}
