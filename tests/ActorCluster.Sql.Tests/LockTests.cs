using ActorCluster.Sql.Tests.Fixture;
using static ActorCluster.Sql.Tests.Fixture.ScriptedArchive;

namespace ActorCluster.Sql.Tests;

/// <summary>One follower writes at a time, and those that wait report what the database holds.</summary>
[Collection(TestServers.Name)]
public class LockTests(TestServers servers)
{
    readonly ScriptedArchive _archive = new(servers.NewFolder());

    public static TheoryData<string> Engines => TestServers.Engines;

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task A_waiting_follower_reports_the_lag_of_one_that_has_stalled(string engine)
    {
        var database = await servers.CreateAsync(engine);
        await _archive.AddAsync(State("cart", "a", "{}"));
        await using var stalled = new Follower(database.Options(_archive.Folder, options => options.PollInterval = TimeSpan.FromMinutes(30)));
        await stalled.UntilPointAsync(1);
        await using var waiting = new Follower(database.Options(_archive.Folder));
        await waiting.UntilAsync(status => status.IsWaiting);
        Assert.Equal((1, null), (waiting.Status.Point, waiting.Status.Problem));

        await database.QueryAsync("UPDATE mirror_state SET current_ms = current_ms - 7200000");

        await waiting.UntilAsync(status => status is { IsWaiting: true, Lag.TotalHours: >= 2, Problem: not null });
    }

    [PgBouncerFact]
    public async Task Behind_a_transaction_pooler_the_lock_ends_with_its_follower()
    {
        var direct = await servers.CreateAsync(TestServers.Postgres);
        using var pooler = await PgBouncer.StartAsync(direct, servers.NewFolder());

        // These leave several sessions in the pool.
        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => pooler.Database.QueryAsync("SELECT pg_sleep(0.2)::text")));
        await _archive.AddAsync(State("cart", "a", """{"Items":1}"""));
        await using var first = new Follower(pooler.Database.Options(_archive.Folder));
        await first.UntilPointAsync(1);
        await using var second = new Follower(pooler.Database.Options(_archive.Folder));
        await second.UntilAsync(status => status.IsWaiting);

        // The transaction that holds the lock must not keep VACUUM from removing rows.
        const string holders = "FROM pg_locks JOIN pg_stat_activity USING (pid) WHERE locktype = 'advisory' AND granted";
        await direct.ExpectAsync($"SELECT backend_xid::text, backend_xmin::text {holders}", "NULL|NULL");

        await first.StopAsync();
        await _archive.AddAsync(State("cart", "a", """{"Items":2,"Owner":"ann"}"""));
        await second.UntilPointAsync(2);
        await direct.ExpectAsync("SELECT items, owner FROM cart", "2|ann");

        await second.StopAsync();
        await UntilAsync(async () => await direct.OneAsync($"SELECT count(*) {holders}") == "0");
        for (var session = 0; session < 6; session++) await pooler.Database.ExpectAsync("SHOW jit", "on");
    }
}
