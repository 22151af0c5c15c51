using System.Globalization;
using ActorCluster.Protocol.Tables;
using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Expressions;
using ActorCluster.Tables.Values;

namespace ActorCluster.Engine.Tests.Tables;

/// <summary>Transfers money between accounts and checks that every atomic read of all accounts sees the same sum.</summary>
sealed class BankRun(GrainCluster cluster, int clients)
{
    const int Accounts = 8;
    const int Each = 100;

    static readonly TableDefinition Table =
        new() { Id = 6, Version = 1, Key = new TableKey { Partition = { new KeyAttribute { Name = "account", Type = KeyType.Number } } } };

    /// <summary>The number of committed transfers.</summary>
    public int Moved { get; private set; }

    public async Task GoAsync(int operations)
    {
        var open = Enumerable.Range(0, Accounts)
            .Select(a => new ItemWrite { Put = Items.Of([new("account", Number(a)), new("money", Number(Each))]) }).ToArray();
        while (!await TryAsync(0, open)) await Task.Delay(TimeSpan.FromMilliseconds(100), cluster.Time);
        await Task.WhenAll(Enumerable.Range(0, clients).Select(async client =>
        {
            for (var i = 0; i < operations; i++)
            {
                var (from, to, amount) = (cluster.Random.Next(Accounts), cluster.Random.Next(Accounts), 1 + cluster.Random.Next(Each));
                if (from == to) await LookAsync(client);
                else if (await TryAsync(client, Add(from, -amount), Add(to, amount))) Moved++;
                await Task.Delay(TimeSpan.FromMilliseconds(cluster.Random.Next(40)), cluster.Time);
            }
        }));
        await cluster.HealAsync();
        await LookAsync(0);
    }

    async Task<bool> TryAsync(int client, params ItemWrite[] writes)
    {
        try
        {
            return (await cluster.Tables(client).Transactions.WriteAsync([.. writes.Select(w => new TransactionWrite(Table, w))], "", default)).End
                == TransactionEnd.Committed;
        }
        catch (TableCallException)
        {
            return false; // the sum is the same whatever the outcome
        }
    }

    async Task LookAsync(int client)
    {
        IReadOnlyList<ItemRead> read;
        try
        {
            read = await cluster.Tables(client).Transactions.ReadAsync(
                [.. Enumerable.Range(0, Accounts).Select(a => new TransactionRead(Table, Key(a), []))],
                default);
        }
        catch (TableCallException)
        {
            return; // timed out
        }

        var money = read.Select(r => int.Parse(Item.Parser.ParseFrom(r.Item).Find("money")!.N, CultureInfo.InvariantCulture)).ToArray();
        Assert.True(money.Sum() == Accounts * Each && money.Min() >= 0, string.Join(' ', money));
    }

    /// <summary>Returns a write that changes a balance, on the condition that it does not become negative.</summary>
    static ItemWrite Add(int account, int amount) => new()
    {
        Key = Key(account),
        Update = new ItemUpdate { Adds = { new SetChange { Path = DocumentPaths.To("money"), Value = Number(amount) } } },
        Condition = new Condition
        {
            Comparison = new Comparison
            {
                Comparator = Comparator.GreaterOrEqual,
                Left = new Operand { Path = DocumentPaths.To("money") },
                Right = new Operand { Value = Number(-amount) },
            },
        },
    };

    static Item Key(int account) => Items.Of([new("account", Number(account))]);

    static AttributeValue Number(int number) => new() { N = number.ToString(CultureInfo.InvariantCulture) };
}
