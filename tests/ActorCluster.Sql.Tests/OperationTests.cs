using ActorCluster.Sql.Tests.Fixture;
using Microsoft.Extensions.Time.Testing;
using Npgsql;
using static ActorCluster.Sql.Tests.Fixture.ScriptedArchive;

namespace ActorCluster.Sql.Tests;

/// <summary>The mirror works in a database that others manage.</summary>
[Collection(TestServers.Name)]
public class OperationTests(TestServers servers)
{
    readonly ScriptedArchive _archive = new(servers.NewFolder());

    public static TheoryData<string> Engines => TestServers.Engines;

    [Theory]
    [InlineData("")]
    [InlineData("-wal")]
    [InlineData("-shm")]
    [InlineData(".lock")]
    [InlineData("replaced")]
    public async Task A_deleted_or_replaced_file_is_reported_and_the_database_catches_up(string file)
    {
        var (database, older) = (await servers.CreateAsync(TestServers.Sqlite), await servers.CreateAsync(TestServers.Sqlite));
        await _archive.AddAsync(State("cart", "a", """{"Items":1}"""));
        await older.CopyAsync(_archive.Folder);
        await _archive.AddAsync(State("cart", "a", """{"Items":2}"""), State("stock", "b", """{"Count":3}"""));
        await using var follower = new Follower(database.Options(_archive.Folder));
        await follower.UntilPointAsync(2);

        if (file == "replaced") File.Move(older.To, database.To, overwrite: true);
        else File.Delete(database.To + file);

        await follower.UntilAsync(_ => follower.Log.ToString().Contains("was deleted or replaced", StringComparison.Ordinal));
        await _archive.AddAsync(State("cart", "a", """{"Items":4}"""), State("stock", "b", """{"Count":3}"""));
        await follower.UntilPointAsync(3);
        await database.ExpectAsync("SELECT items, (SELECT count FROM stock) FROM cart", "4|3");
        await database.ExpectAsync("PRAGMA integrity_check", "ok");
    }

    [PostgresFact]
    public async Task A_publication_for_all_tables_blocks_neither_a_load_nor_a_change()
    {
        var database = await servers.CreateAsync(TestServers.Postgres);
        await database.QueryAsync("CREATE PUBLICATION everything FOR ALL TABLES");
        try
        {
            await _archive.AddAsync(State("cart", "a", """{"Items":1}"""), State("cart", "b", "{"));
            await database.CopyAsync(_archive.Folder);
            await _archive.AddAsync(State("cart", "a", """{"Items":2}"""), State("cart", "b", """{"Items":3}"""));
            await database.CopyAsync(_archive.Folder);

            await database.ExpectAsync("SELECT sum(items), (SELECT count(*) FROM mirror_rejected) FROM cart", "5|0");
        }
        finally
        {
            await database.QueryAsync("DROP PUBLICATION everything");
        }
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Rejected_rows_arrive_at_the_next_start_or_within_a_minute_after_their_cause_is_removed(string engine)
    {
        const string counts = "SELECT (SELECT count(*) FROM mail), (SELECT count(*) FROM mail__log), rejected_rows FROM mirror_status";
        var database = await servers.CreateAsync(engine);
        await _archive.AddAsync([State("mail", "a", """{"To":"x"}"""), .. Rows("mail", "a", List("log", "1"))]);
        await database.CopyAsync(_archive.Folder);
        await database.QueryAsync("CREATE UNIQUE INDEX one ON mail_grains (version); CREATE UNIQUE INDEX two ON mail_entries (collection)");
        await _archive.AddAsync([State("mail", "b\0", """{"To":"y"}"""), .. Rows("mail", "b\0", List("log", "2", "3"))]);
        await database.CopyAsync(_archive.Folder);
        await database.ExpectAsync(counts, "1|1|3");

        await database.QueryAsync("DROP INDEX one");
        var time = new FakeTimeProvider(Start);
        using var mirror = new SqlMirror(database.Options(_archive.Folder), time: time);
        using var stop = new CancellationTokenSource();
        var running = mirror.RunAsync(progress: null, stop.Token);
        await UntilAsync(async () => await database.OneAsync(counts) == "2|1|2");

        await database.QueryAsync("DROP INDEX two");
        await UntilAsync(() =>
        {
            time.Advance(TimeSpan.FromSeconds(10));
            return mirror.Status is { Point: 2, RejectedRows: 0 };
        });
        await database.ExpectAsync(counts, "2|3|0");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [PostgresFact]
    public async Task A_data_source_supplies_the_connections_and_its_pool_keeps_no_lock()
    {
        var database = await servers.CreateAsync(TestServers.Postgres);
        await using var source = NpgsqlDataSource.Create($"{database.To};Pooling=true");
        await _archive.AddAsync(State("cart", "a", """{"Items":1}"""));
        await using (var follower = new Follower(database.Options(_archive.Folder, UseSource)))
        {
            await follower.UntilPointAsync(1);
            Assert.Contains("a follower writes", (await Assert.ThrowsAsync<SqlMirrorException>(() => database.CopyAsync(_archive.Folder))).Message);
        }

        // This copy fails inside its transaction.
        await _archive.AddAsync(State("cart", "a", """{"Items":2}"""), State("taken", "a", "{}"));
        await database.QueryAsync("CREATE TABLE taken (note text)");
        await Assert.ThrowsAsync<SqlMirrorException>(() => database.CopyAsync(_archive.Folder, UseSource));
        await database.QueryAsync("DROP TABLE taken");
        await database.CopyAsync(_archive.Folder);

        await database.ExpectAsync("SELECT items FROM cart", "2");
        Assert.Throws<SqlMirrorException>(() => new SqlMirror(database.Options(_archive.Folder, options => options.DataSource = source)));

        void UseSource(SqlMirrorOptions options) => (options.To, options.DataSource) = ("", source);
    }
}
