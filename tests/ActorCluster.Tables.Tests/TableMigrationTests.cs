using ActorCluster.Calls;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Keys;
using ActorCluster.Tables.Typed;

namespace ActorCluster.Tables.Tests;

/// <summary>A table of the text form stays readable, rejects what it would get wrong, and is migrated without losing a write.</summary>
public sealed class TableMigrationTests
{
    const string Name = "readings";

    static readonly DateTimeOffset Start = new(2026, 3, 4, 10, 0, 0, TimeSpan.Zero);
    static readonly Reading[] Readings = [.. Enumerable.Range(0, 250).Select(n => new Reading("a", Start.AddMilliseconds(250 * n), n))];
    static readonly TableShape<Reading> Shape = new TableShape<Reading>(r => r.Sensor, r => r.At).Index("by_time", r => r.At);

    sealed record Reading(string Sensor, DateTimeOffset At, int Number);

    [Fact]
    public async Task Ranges_and_comparisons_of_times_fail_until_the_migration()
    {
        await using var cluster = await StartAsync();
        var readings = await CreateAsTextAsync(cluster);
        Func<Task>[] requests =
        [
            async () => Assert.Equal(Readings[1..5], await readings.QueryAsync("a", KeyRange.Between(Readings[1].At, Readings[4].At)).ToListAsync()),
            async () => Assert.Equal(Readings[..4], (await readings.QueryPartAsync("a", null, new() { Limit = 4 })).Items),
            async () => Assert.Equal(Readings[0], await readings.ScanAsync(new() { Filter = "at <= :start", Values = new { Start } }).SingleAsync()),
            () => readings.PutAsync(Readings[1], "at > :start", new { Start }),
        ];
        foreach (var request in requests) await FailsAsync("MigrateAsync", request);
        Assert.Equal(Readings[1], await readings["a", Readings[1].At].GetAsync());
        Assert.Equal(Readings, await readings.QueryAsync("a").ToListAsync());
        Assert.Equal(Readings[^1], await readings.QueryAsync("a", options: new() { Backwards = true, Limit = 1 }).SingleAsync());

        // Other processes migrate the table at the same time, so the definition that this one has cached becomes stale.
        Assert.Contains(true, await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => OtherClient(cluster).MigrateAsync<Reading>(Name))));

        foreach (var request in requests) await request();
        Assert.Equal(Readings, await readings.QueryAsync("a").ToListAsync());
        var indexed = readings.QueryAsync(Start.ToOffset(TimeSpan.FromHours(1)), options: new() { Index = "by_time" });
        Assert.Equal(Readings[0], await indexed.SingleAsync());
        Assert.False(await OtherClient(cluster).MigrateAsync<Reading>(Name));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    public async Task Colliding_keys_are_named_and_leave_the_table_unchanged(int offsetHours)
    {
        await using var cluster = await StartAsync();
        var readings = await CreateAsTextAsync(cluster);
        Reading[] twins = [new("b", Start, 1), new("b", Start.ToOffset(TimeSpan.FromHours(offsetHours).Add(TimeSpan.FromMinutes(1))), 2)];
        // With the larger offset, the filling separates the twins, so that they are copied in different batches.
        await readings.PutAllAsync([.. twins, .. Readings.Select(reading => new Reading("b", reading.At.AddHours(1), 0))]);

        var error = await FailsAsync("at = 2026-03-04T10:00:00+00:00", () => OtherClient(cluster).MigrateAsync<Reading>(Name));
        Assert.Contains($"+0{offsetHours}:01", error.Message, StringComparison.Ordinal);

        Assert.Equal(twins[0], await readings["b", twins[0].At].GetAsync());
        Assert.True(await readings["b", twins[1].At].DeleteAsync());
        Assert.True(await OtherClient(cluster).MigrateAsync<Reading>(Name));
        Assert.Equal((2 * Readings.Length) + 1, await readings.ScanAsync().CountAsync());
    }

    [Fact]
    public async Task An_interrupted_migration_rejects_writes_and_its_resumption_waits_for_a_prepared_transaction()
    {
        await using var cluster = await StartAsync();
        var (readings, caller) = (await CreateAsTextAsync(cluster), cluster.Nodes[0].Tables);
        var (table, late) = (await DefinitionAsync(cluster), new Reading("b", Start, 1));
        var item = ItemMapper.Default.ToItem(late);
        var (place, route) = (TableCaller.Place.Of(table, item), TableKeys.NumberOf(table, item));
        var id = new TransactionId { Home = route, Number = 1, UntilMs = (ulong)DateTimeOffset.UtcNow.AddSeconds(20).ToUnixTimeMilliseconds() };
        await caller.LookAsync(table, Soon);
        var put = new TableWrite { Write = new() { Put = item } };
        var prepare = new PrepareItems { Transaction = id, Tables = { TableCaller.RefTo(table) }, Writes = { put } };
        TableCaller.ResultOf(await caller.AskAsync(place, Effect.Once, new TableRequest { Prepare = prepare }, Soon));
        var key = Shape.ToEntry(Name, ItemMapper.Default).Definition.Key;
        var successor = new TableDefinition { Id = 7, Version = 1, Form = TableForm.Ordered, Key = key };
        await new TableAdmin(caller, TimeProvider.System).ChangeAsync(Name, entry => entry.Definition.Successor = successor, Soon);

        Func<Task>[] writes = [() => readings.PutAsync(Readings[0]), () => new TableTransaction().Put(readings, Readings[0]).CommitAsync()];
        foreach (var write in writes) Assert.Equal(ErrorCode.Restoring, (await Assert.ThrowsAsync<TableCallException>(write)).Error);
        Assert.Equal(Readings[0], await readings["a", Start].GetAsync());

        // The migration cannot end before the decision. One that does not wait ends within this pause, and loses the item.
        var migration = OtherClient(cluster).MigrateAsync<Reading>(Name);
        await Task.WhenAny(migration, Task.Delay(200));
        var decide = new DecideTransaction { Transaction = id, Commit = true, Routes = { route } };
        TableCaller.ResultOf(await caller.AskAsync(place, Effect.Harmless, new TableRequest { Decide = decide }, Soon));

        Assert.True(await migration);
        Assert.Equal(late, await readings["b", Start].GetAsync());
        foreach (var write in writes) await write();
    }

    [Fact]
    public async Task A_stream_prevents_a_copy_but_not_a_migration_that_keeps_the_keys()
    {
        await using var cluster = await StartAsync();
        var (admin, tables) = (new TableAdmin(cluster.Nodes[0].Tables, TimeProvider.System), cluster.Nodes[0].TableClient);
        foreach (var (name, attribute) in new[] { ("by-time", "at"), (Name, "sensor") })
        {
            var table = new TableDefinition { Key = new() { Partition = { TextKeys.ReadAttribute(attribute) } }, Stream = new() { Id = 1 } };
            await admin.CreateAsync(new CatalogEntry { Name = name, Definition = table }, Soon);
        }

        await FailsAsync("Turn off the stream", () => tables.MigrateAsync<Reading>("by-time"));
        await tables.Of<Reading>(Name).PutAsync(Readings[0]);
        Assert.True(await tables.MigrateAsync<Reading>(Name));
        await tables.Of<Reading>(Name).PutAsync(Readings[1], "at < :at", new { Readings[1].At });
    }

    static Task<InProcessCluster> StartAsync() => new ClusterBuilder().InMemory().StartAsync();

    static TableClient OtherClient(InProcessCluster cluster) => new(cluster.Nodes[0].Tables, TimeProvider.System);

    static async Task<TableDefinition> DefinitionAsync(InProcessCluster cluster) =>
        (await cluster.Nodes[0].Tables.ReadCatalogAsync(Name, Soon))!.Entry.Definition;

    static async Task<Table<Reading>> CreateAsTextAsync(InProcessCluster cluster)
    {
        var entry = Shape.ToEntry(Name, ItemMapper.Default);
        foreach (var key in TableKeys.KeysOf(entry.Definition)) TableKeys.RemoveOrders(key);
        await new TableAdmin(cluster.Nodes[0].Tables, TimeProvider.System).CreateAsync(entry, Soon);
        var readings = cluster.Nodes[0].TableClient.Of(Name, Shape);
        await readings.PutAllAsync(Readings);
        return readings;
    }

    static async Task<InvalidOperationException> FailsAsync(string text, Func<Task> request)
    {
        var error = await Assert.ThrowsAnyAsync<InvalidOperationException>(request);
        Assert.Contains(text, error.Message, StringComparison.Ordinal);
        return error;
    }
}
