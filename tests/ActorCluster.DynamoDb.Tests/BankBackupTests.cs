using System.Globalization;
using System.Text.Json;
using ActorCluster.DynamoDb.Backups;
using ActorCluster.DynamoDb.Transfers;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Expressions;
using ActorCluster.Tables.Values;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.DynamoDb.Tests;

/// <summary>Backs up and restores a bank while transactions move money between its accounts. Every copy must have the same total.</summary>
public class BankBackupTests
{
    const string Bank = "bank";
    const int Accounts = 40;
    const int Copies = 4;

    [Theory]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    public async Task No_copy_contains_a_part_of_a_transaction(bool hasRecovery, bool isSkewed)
    {
        var clock = new ShiftedClock();
        await using var node = await ShardedTables.StartAsync(partitions: 4, clock);
        await node.CreateTableAsync(Bank);
        if (hasRecovery) await SetRecoveryAsync(node, true);
        for (var i = 0; i < Accounts; i++) await PutAsync(node, $"{i}");
        if (isSkewed) clock.Shift(TimeSpan.FromMinutes(1));
        await PutAsync(node, "acknowledged");
        if (isSkewed) clock.Shift(TimeSpan.FromMinutes(-1));

        using var done = new CancellationTokenSource();
        var transfers = Task.WhenAll(Enumerable.Range(0, 4).Select(seed => Task.Run(() => TransferAsync(node.Node.Tables, seed, done.Token))));
        try
        {
            for (var i = 0; i < Copies; i++)
            {
                var time = clock.NowMs / 1000m;
                var backup = await BackUpAsync(node);
                Assert.Equal((Accounts + 1, 0), await RestoreAsync(
                    node, "RestoreTableFromBackup", new { BackupArn = backup, TargetTableName = $"backup{i}" }, $"backup{i}"));
                if (!hasRecovery) continue;
                var past = new { SourceTableName = Bank, TargetTableName = $"past{i}", RestoreDateTime = time };
                Assert.Equal(0, (await RestoreAsync(node, "RestoreTableToPointInTime", past, past.TargetTableName)).Total);
                var latest = new { SourceTableName = Bank, TargetTableName = $"latest{i}", UseLatestRestorableTime = true };
                Assert.Equal((Accounts + 1, 0), await RestoreAsync(node, "RestoreTableToPointInTime", latest, latest.TargetTableName));
                if (i == Copies / 2) await node.SplitAsync(0);
            }
        }
        finally
        {
            await done.CancelAsync();
        }

        Assert.InRange((await transfers).Sum(), Copies, int.MaxValue);
        Assert.Equal(hasRecovery, (await node.Node.Tables.ReadCatalogAsync(Bank, default))!.Entry.Definition.History is not null);
    }

    [Fact]
    public async Task A_temporary_history_is_hidden_and_ends_with_the_last_backup()
    {
        await using var node = await ShardedTables.StartAsync(partitions: 1);
        await using var service = new DynamoDbService(node.Node.Tables, TimeProvider.System, NullLogger.Instance, new NoBuckets());
        await node.CreateTableAsync(Bank);
        var (history, source) = (new TemporaryHistory(service), await TableAsync());
        var (first, second) = (new TableTask { Id = "first", Source = source }, new TableTask { Id = "second", Source = source });

        var held = (await history.HoldAsync(first, default)).Definition.History;
        await history.HoldAsync(second, default);
        var described = await node.CallAsync("DescribeContinuousBackups", new { TableName = Bank });
        Assert.Contains("DISABLED", described.ToString(), StringComparison.Ordinal);
        await SetRecoveryAsync(node, true);
        await SetRecoveryAsync(node, false);
        await history.ReleaseAsync(first, default);
        Assert.Equal(held, (await TableAsync()).Definition.History);
        await history.ReleaseAsync(second, default);
        Assert.Null((await TableAsync()).Definition.History);

        await history.HoldAsync(first, default);
        await SetRecoveryAsync(node, true);
        await history.ReleaseAsync(first, default);
        Assert.True(TemporaryHistory.HasRecovery(await TableAsync()));

        async Task<CatalogEntry> TableAsync() => (await node.Node.Tables.ReadCatalogAsync(Bank, default))!.Entry;
    }

    static Task<JsonElement> SetRecoveryAsync(InProcessCluster node, bool enabled) => node.CallAsync(
        "UpdateContinuousBackups", new { TableName = Bank, PointInTimeRecoverySpecification = new { PointInTimeRecoveryEnabled = enabled } });

    static Task<JsonElement> PutAsync(InProcessCluster node, string account) =>
        node.CallAsync("PutItem", new { TableName = Bank, Item = new { pk = new { S = account }, cents = new { N = "0" } } });

    /// <summary>Returns the number of committed transfers.</summary>
    static async Task<int> TransferAsync(TableCaller tables, int seed, CancellationToken done)
    {
        var (random, directory, committed) = (new Random(seed), new TableDirectory(tables, new TableAdmin(tables, TimeProvider.System)), 0);
        while (!done.IsCancellationRequested)
        {
            var (from, cents) = (random.Next(Accounts), random.Next(1, 1000));
            var to = (from + random.Next(1, Accounts)) % Accounts;
            var result = await directory.WithAsync([Bank], async () =>
            {
                var table = (await directory.FindAsync(Bank, CancellationToken.None)).Definition;
                return await tables.Transactions.WriteAsync([new(table, Add(from, -cents)), new(table, Add(to, cents))], "", CancellationToken.None);
            });
            if (result.End == TransactionEnd.Committed) committed++;
        }

        return committed;
    }

    static ItemWrite Add(int account, int cents)
    {
        var amount = AttributeValues.Number(TableNumber.Parse(cents.ToString(CultureInfo.InvariantCulture)));
        return new ItemWrite
        {
            Key = Items.Of([new("pk", AttributeValues.Text($"{account}"))]),
            Update = new ItemUpdate { Adds = { new SetChange { Path = DocumentPaths.To("cents"), Value = amount } } },
        };
    }

    static async Task<string> BackUpAsync(InProcessCluster node)
    {
        var created = await node.CallAsync("CreateBackup", new { TableName = Bank, BackupName = "nightly" });
        var arn = created.GetProperty("BackupDetails").GetProperty("BackupArn").GetString()!;
        await UntilAsync(async () => (await node.CallAsync("DescribeBackup", new { BackupArn = arn }))
            .GetProperty("BackupDescription").GetProperty("BackupDetails").GetProperty("BackupStatus").GetString() == "AVAILABLE");
        return arn;
    }

    static async Task<(int Accounts, int Total)> RestoreAsync(InProcessCluster node, string operation, object request, string target)
    {
        await node.CallAsync(operation, request);
        await UntilAsync(async () => (await node.CallAsync("DescribeTable", new { TableName = target }))
            .GetProperty("Table").GetProperty("TableStatus").GetString() == "ACTIVE");
        var items = (await node.CallAsync("Scan", new { TableName = target })).GetProperty("Items").EnumerateArray().ToArray();
        return (items.Length, items.Sum(item => int.Parse(item.GetProperty("cents").GetProperty("N").GetString()!, CultureInfo.InvariantCulture)));
    }
}
