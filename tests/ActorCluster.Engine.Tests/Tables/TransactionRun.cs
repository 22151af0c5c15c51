using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;
using ActorCluster.Simulation.Histories;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Expressions;
using ActorCluster.Tables.Keys;
using ActorCluster.Tables.Values;
using ActorCluster.Testing.Transactions;

namespace ActorCluster.Engine.Tests.Tables;

/// <summary>
/// Clients that read and append to lists in every supported way: singly, in transactions, with idempotency tokens, and conditional on a read.
/// </summary>
sealed class TransactionRun(GrainCluster cluster, int clients)
{
    static readonly string[] Lists = ["a", "b", "c", "d", "e", "f"];

    static readonly TableDefinition Table = new()
    {
        Id = 5,
        Version = 1,
        Key = new TableKey { Partition = { new KeyAttribute { Name = "list" } } },
        Indexes = { new TableIndex { Id = 1, Name = "all", Key = new TableKey { Partition = { new KeyAttribute { Name = "kind" } } } } },
    };

    readonly ListHistory _history = new();
    long _last;

    /// <summary>The counts of outcomes, which show whether a run exercised anything.</summary>
    public Dictionary<string, int> Seen { get; } = [];

    public async Task GoAsync(int operations)
    {
        await Task.WhenAll(Enumerable.Range(0, clients).Select(async client =>
        {
            for (var i = 0; i < operations; i++)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(cluster.Random.Next(40)), cluster.Time);
                await StepAsync(client);
            }
        }));
        await cluster.HealAsync();
        await ReadTogetherAsync(0, Lists);
        if (ListAppendChecker.Check(_history.Transactions) is { } wrong) Assert.Fail(wrong);
    }

    Task StepAsync(int client) => cluster.Random.Next(8) switch
    {
        0 => AppendAsync(client, Draw(1)),
        1 or 2 => AppendTogetherAsync(client, Draw(1 + cluster.Random.Next(3)), token: ""),
        3 => AppendTogetherAsync(client, Draw(1 + cluster.Random.Next(2)), token: $"request {_last}"),
        4 => AppendAsReadAsync(client, Draw(2)),
        5 => ReadAsync(client, Draw(1)[0]),
        6 => ReadRangeAsync(client, Draw(1)[0]),
        _ => ReadTogetherAsync(client, Draw(2 + cluster.Random.Next(2))),
    };

    string[] Draw(int count)
    {
        var lists = Lists.ToList();
        while (lists.Count > count) lists.RemoveAt(cluster.Random.Next(lists.Count));
        return [.. lists];
    }

    Task AppendAsync(int client, string[] lists) => RecordAsync("append", client, Appends(lists), async (tables, steps) =>
        (await tables.WriteAsync(Table, [Append(steps[0])], default)).Refused ? null : steps);

    async Task AppendTogetherAsync(int client, string[] lists, string token)
    {
        var steps = Appends(lists);
        await RecordAsync("append together", client, steps, async (tables, _) =>
        {
            var isKnown = true;
            for (var attempt = 0; ; attempt++)
            {
                try
                {
                    var end = (await cluster.Tables((client + attempt) % clients).Transactions.WriteAsync([
                        .. steps.Select(s => new TransactionWrite(Table, Append(s))),
                    ], token, default)).End;
                    Count($"transaction: {end}");
                    // A client may retry even after it has learned of the commit.
                    if (end == TransactionEnd.Repeated || (end == TransactionEnd.Committed && (token.Length == 0 || cluster.Random.Next(2) == 0)))
                        return steps;
                    if (end == TransactionEnd.Committed) isKnown = false;
                    Assert.NotEqual(TransactionEnd.TokenTaken, end);
                    if (isKnown) return null;
                }
                catch (TableCallException e) when (!isKnown || e.Failure.Outcome == OutcomeKind.Unknown)
                {
                    isKnown = false; // whatever happened to this retry, an earlier attempt may have committed
                }

                // With an idempotency token, the request can be retried through any client.
                if (token.Length == 0 || attempt == 5) throw new TableCallException(Failures.Unknown(ErrorCode.None, "the outcome is unknown"));
                await Task.Delay(TimeSpan.FromMilliseconds(200), cluster.Time);
            }
        });
    }

    /// <summary>Reads two lists, one after the other, and appends to the second if the first is still the same.</summary>
    Task AppendAsReadAsync(int client, string[] lists) => RecordAsync("append as read", client, Appends([lists[1]]), async (tables, steps) =>
    {
        var read = ValuesOf((await tables.ReadAsync(Table, [Key(lists[0])], [], default))[0]);
        var check = new ItemWrite { Key = Key(lists[0]), Check = true, Condition = Is(read) };
        var written = await tables.Transactions.WriteAsync([new(Table, check), new(Table, Append(steps[0]))], "", default);
        return written.End == TransactionEnd.Committed ? [ListStep.OfRead(lists[0], read), steps[0]] : null;
    });

    Task ReadAsync(int client, string list) => RecordAsync("read", client, [], async (tables, _) =>
        [ListStep.OfRead(list, ValuesOf((await tables.ReadAsync(Table, [Key(list)], [], default))[0]))]);

    /// <summary>Reads all lists of one partition by a scan or through an index, recording missing lists as empty.</summary>
    Task ReadRangeAsync(int client, string list) => RecordAsync("read range", client, [], async (tables, _) =>
    {
        var hash = TableKeys.HashOf(TableKeys.RouteOf(Table, Key(list)));
        var partition = (await tables.PartitionsAsync(default)).Single(p => p.FirstHash <= hash && p.LastHash >= hash);
        var read = await tables.ReadRangeAsync(Table, partition, new ReadRange { Index = (uint)cluster.Random.Next(2) }, default);
        var items = read.Items.Select(Item.Parser.ParseFrom).ToDictionary(i => i.Find("list")!.S, StringComparer.Ordinal);
        var steps = new List<ListStep>();
        foreach (var one in Lists)
            if (TableKeys.HashOf(TableKeys.RouteOf(Table, Key(one))) is var place && place >= partition.FirstHash && place <= partition.LastHash)
                steps.Add(ListStep.OfRead(one, ValuesOf(items.GetValueOrDefault(one))));
        return steps;
    });

    Task ReadTogetherAsync(int client, string[] lists) => RecordAsync("read together", client, [], async (tables, _) =>
    {
        var read = await tables.Transactions.ReadAsync([.. lists.Select(l => new TransactionRead(Table, Key(l), []))], default);
        return [.. lists.Zip(read, (list, item) => ListStep.OfRead(list, ValuesOf(item)))];
    });

    /// <summary>Runs and records an operation. The operation returns the steps that it performed, or null if it had no effect.</summary>
    async Task RecordAsync(
        string what,
        int client,
        IReadOnlyList<ListStep> planned,
        Func<TableCaller, IReadOnlyList<ListStep>, Task<IReadOnlyList<ListStep>?>> operation)
    {
        var number = _history.Begin(client, planned);
        var outcome = OperationOutcome.Unknown;
        IReadOnlyList<ListStep>? steps = null;
        try
        {
            steps = await operation(cluster.Tables(client), planned);
            outcome = steps is null ? OperationOutcome.NotExecuted : OperationOutcome.Ok;
        }
        catch (TableCallException e)
        {
            if (e.Failure.Outcome == OutcomeKind.NotExecuted) outcome = OperationOutcome.NotExecuted;
        }

        Count($"{what}: {outcome}");
        _history.End(number, outcome, steps);
    }

    void Count(string what) => Seen[what] = Seen.GetValueOrDefault(what) + 1;

    ListStep[] Appends(string[] lists) => [.. lists.Select(l => ListStep.OfAppend(l, ++_last))];

    static Item Key(string list) => Items.Of([new("list", AttributeValues.Text(list))]);

    static ItemWrite Append(ListStep step)
    {
        var value = new SetPair
        {
            Left = new SetValue
            {
                IfNotExists = new IfNotExists { Path = DocumentPaths.To("values"), Otherwise = new SetValue { Constant = AttributeValues.List([]) } },
            },
            Right = new SetValue { Constant = List([step.Appended!.Value]) },
        };
        var append = new SetAction { Path = DocumentPaths.To("values"), Value = new SetValue { ListAppend = value } };
        var kind = new SetAction { Path = DocumentPaths.To("kind"), Value = new SetValue { Constant = AttributeValues.Text("list") } };
        return new ItemWrite { Key = Key(step.List), Update = new ItemUpdate { Sets = { append, kind } } };
    }

    static Condition Is(IReadOnlyList<long> values) => values.Count == 0
        ? new Condition { Missing = DocumentPaths.To("values") }
        : new Condition
        {
            Comparison = new Comparison { Left = new Operand { Path = DocumentPaths.To("values") }, Right = new Operand { Value = List(values) } },
        };

    static AttributeValue List(IEnumerable<long> values) =>
        AttributeValues.List(values.Select(v => new AttributeValue { N = v.ToString(System.Globalization.CultureInfo.InvariantCulture) }));

    static long[] ValuesOf(ItemRead read) => ValuesOf(read.Found ? Item.Parser.ParseFrom(read.Item) : null);

    static long[] ValuesOf(Item? item) =>
        item is null ? [] : [.. item.Find("values")!.L.Values.Select(v => long.Parse(v.N, System.Globalization.CultureInfo.InvariantCulture))];
}
