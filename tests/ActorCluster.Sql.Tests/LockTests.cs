using ActorCluster.Client.Backups;
using ActorCluster.Sql.Tests.Fixture;
using Microsoft.Extensions.Time.Testing;
using Npgsql;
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

        await first.StopAsync();
        await _archive.AddAsync(State("cart", "a", """{"Items":2,"Owner":"ann"}"""));
        await second.UntilPointAsync(2);
        await direct.ExpectAsync("SELECT items, owner FROM cart", "2|ann");

        await second.StopAsync();
        await UntilAsync(async () => await direct.OneAsync("SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'") == "0");
        for (var session = 0; session < 6; session++) await pooler.Database.ExpectAsync("SHOW jit", "on");
    }

    [PgBouncerFact]
    public async Task A_pooler_can_pause_while_one_follower_writes_and_another_waits()
    {
        var direct = await servers.CreateAsync(TestServers.Postgres);
        using var pooler = await PgBouncer.StartAsync(direct, servers.NewFolder());
        await _archive.AddAsync(State("cart", "a", """{"Items":1}"""));
        await using var first = new Follower(pooler.Database.Options(_archive.Folder));
        await first.UntilPointAsync(1);
        await using var second = new Follower(pooler.Database.Options(_archive.Folder));
        await second.UntilAsync(status => status.IsWaiting);

        // The command returns when no client has a transaction.
        await pooler.AdministerAsync("PAUSE");
        await _archive.AddAsync(State("cart", "a", """{"Items":2}"""));
        await pooler.AdministerAsync("RESUME");

        await UntilAsync(async () => await direct.OneAsync("SELECT items FROM cart") == "2");
    }

    [PgBouncerFact]
    public async Task Direct_and_pooled_followers_exclude_each_other()
    {
        var direct = await servers.CreateAsync(TestServers.Postgres);
        using var pooler = await PgBouncer.StartAsync(direct, servers.NewFolder());
        await _archive.AddAsync(State("cart", "a", """{"Items":1}"""));
        foreach (var (writer, rival) in new[] { (direct, pooler.Database), (pooler.Database, direct) })
        {
            await using (var follower = new Follower(writer.Options(_archive.Folder)))
            {
                await follower.UntilPointAsync(1);
                var error = await Assert.ThrowsAsync<SqlMirrorException>(() => rival.CopyAsync(_archive.Folder));
                Assert.Contains("a follower writes", error.Message);
            }

            await UntilAsync(() => CanCopyAsync(rival));
        }
    }

    [PgBouncerFact]
    public async Task A_follower_whose_lease_was_taken_over_writes_nothing_more()
    {
        var direct = await servers.CreateAsync(TestServers.Postgres);
        using var pooler = await PgBouncer.StartAsync(direct, servers.NewFolder());
        await _archive.AddAsync(State("cart", "a", """{"Items":1}"""));
        var place = new StallingPlace(_archive.Folder);
        await using var stalled = new Follower(pooler.Database.Options(_archive.Folder), place);
        await stalled.UntilPointAsync(1);
        await place.StallAsync();

        // The successor writes the same point, so nothing but the lease shows that it exists.
        await direct.QueryAsync("UPDATE mirror_lease SET renewed_at = renewed_at - interval '31 seconds'");
        await using var successor = new Follower(direct.Options(_archive.Folder, options => options.PollInterval = TimeSpan.FromMinutes(30)));
        await successor.UntilAsync(status => status is { Point: 1, IsWaiting: false });
        await successor.StopAsync();
        await _archive.AddAsync(State("cart", "a", """{"Items":2}"""));
        place.Resume();

        await stalled.UntilPointAsync(2);
        Assert.Contains("another follower has taken over", stalled.Log.ToString());
    }

    [PgBouncerFact]
    public async Task A_follower_yields_to_one_of_release_0_7_and_resumes_after_it()
    {
        var direct = await servers.CreateAsync(TestServers.Postgres);
        using var pooler = await PgBouncer.StartAsync(direct, servers.NewFolder());
        await _archive.AddAsync(State("cart", "a", """{"Items":1}"""));
        await using var follower = new Follower(pooler.Database.Options(_archive.Folder));
        await follower.UntilPointAsync(1);

        // That release knows no lease, and holds this lock for as long as it runs.
        await using (var released = new NpgsqlConnection(direct.To))
        {
            await released.OpenAsync(Soon);
            const string take = "SELECT pg_advisory_lock(x'41436d72'::int, oid::int) FROM pg_namespace WHERE nspname = current_schema()";
            await using (var command = new NpgsqlCommand(take, released)) await command.ExecuteNonQueryAsync(Soon);
            await _archive.AddAsync(State("cart", "a", """{"Items":2}"""));

            await follower.UntilAsync(status => status.IsWaiting);
            Assert.Contains("another follower has taken over", follower.Log.ToString());
            await direct.ExpectAsync("SELECT items FROM cart", "1");
        }

        await follower.UntilPointAsync(2);
    }

    [PostgresFact]
    public async Task A_lease_is_renewed_between_rare_polls_and_ends_at_a_stop_even_after_a_lost_connection()
    {
        var database = await servers.CreateAsync(TestServers.Postgres);
        await using var source = NpgsqlDataSource.Create($"{database.To};Pooling=true;Application Name=leased");
        await _archive.AddAsync(State("cart", "a", "{}"));
        var time = new FakeTimeProvider(Start);
        var options = new SqlMirrorOptions { From = _archive.Folder, DataSource = source, PollInterval = TimeSpan.FromDays(1) };
        options.MaxLag = TimeSpan.FromDays(2);
        using var mirror = new SqlMirror(options, time: time);
        using var stop = new CancellationTokenSource();
        var running = mirror.RunAsync(progress: null, stop.Token);
        await UntilAsync(() => mirror.Status.Point == 1);

        await database.QueryAsync("UPDATE mirror_lease SET renewed_at = '2000-01-01'");
        await UntilAsync(async () =>
        {
            time.Advance(TimeSpan.FromSeconds(10));
            return await database.OneAsync("SELECT renewed_at > '2001-01-01' FROM mirror_lease") == "1";
        });
        Assert.InRange(time.GetUtcNow(), Start, Start + options.PollInterval / 2);

        await database.QueryAsync("SELECT pg_terminate_backend(pid, 120000) FROM pg_stat_activity WHERE application_name = 'leased'");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        await database.ExpectAsync("SELECT owner FROM mirror_lease");
    }

    async Task<bool> CanCopyAsync(TestDatabase database)
    {
        try
        {
            await database.CopyAsync(_archive.Folder);
            return true;
        }
        catch (SqlMirrorException e) when (e.Message.Contains("a follower writes", StringComparison.Ordinal))
        {
            return false;
        }
    }

    /// <summary>Can hold a follower between its transactions, at the point where it checks for a new point.</summary>
    sealed class StallingPlace(string folder) : IArchivePlace
    {
        readonly BackupFolder _folder = new(folder);
        readonly TaskCompletionSource _stalled = new(TaskCreationOptions.RunContinuationsAsynchronously);
        readonly TaskCompletionSource _resumed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        volatile bool _stalls;

        public Task StallAsync()
        {
            _stalls = true;
            return _stalled.Task.WaitAsync(Soon);
        }

        public void Resume() => _resumed.SetResult();

        public async ValueTask<bool> ExistsAsync(string name, CancellationToken ct)
        {
            if (_stalls && _stalled.TrySetResult()) await _resumed.Task.WaitAsync(ct);
            return await _folder.ExistsAsync(name, ct);
        }

        public ValueTask<Stream> OpenAsync(string name, CancellationToken ct) => _folder.OpenAsync(name, ct);

        public ValueTask ReadAsync(string name, long offset, Memory<byte> buffer, CancellationToken ct) =>
            _folder.ReadAsync(name, offset, buffer, ct);

        public IAsyncEnumerable<string> ListAsync(string prefix, CancellationToken ct) => _folder.ListAsync(prefix, ct);

        public ValueTask<Stream> CreateAsync(string name, CancellationToken ct) => throw new NotSupportedException();

        public ValueTask<bool> TryCreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken ct) => throw new NotSupportedException();

        public ValueTask DeleteAsync(string name, CancellationToken ct) => throw new NotSupportedException();
    }
}
