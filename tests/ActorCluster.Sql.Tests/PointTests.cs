using ActorCluster.Client.Backups;
using ActorCluster.Protocol.Grains;
using ActorCluster.Sql.Tests.Fixture;
using Microsoft.Data.Sqlite;
using static ActorCluster.Sql.Tests.Fixture.ScriptedArchive;

namespace ActorCluster.Sql.Tests;

/// <summary>The tables hold exactly one point, whatever lies between it and the one before.</summary>
[Collection(TestServers.Name)]
public class PointTests(TestServers servers)
{
    const string Balances = "SELECT identity, balance FROM account ORDER BY 1";
    const string Entries = "SELECT identity, collection, position, value_json FROM account_entries ORDER BY 1, 2, 3";

    readonly ScriptedArchive _archive = new(servers.NewFolder());

    public static TheoryData<string> Engines => TestServers.Engines;

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task A_prepared_turn_counts_from_its_commit_until_a_restore_removes_it(string engine)
    {
        var database = await servers.CreateAsync(engine);
        var paid = Lock("account", "bob", """{"Balance":130}""", new TurnEffects { Rows = { List("log", "1", "30") } });
        var closed = Lock("account", "cy", "", new TurnEffects { DeleteState = true });
        var opened = Lock("account", "dee", """{"Balance":5}""");
        Protocol.Backup.ArchiveRecord[] before =
        [
            Account("ann", 100), Account("bob", 100), Account("cy", 5),
            .. Rows("account", "bob", List("log", "1")), .. Rows("account", "cy", List("log", "2")),
        ];
        await _archive.AddAsync([.. before, paid, closed, opened]);
        await database.CopyAsync(_archive.Folder);
        await ExpectUnpaidAsync();

        await _archive.AddAsync(Account("ann", 70), Commit(), paid, closed, opened);
        var loaded = await servers.CreateAsync(engine);
        foreach (var copy in new[] { database, loaded })
        {
            await copy.CopyAsync(_archive.Folder);
            await copy.ExpectAsync(Balances, "ann|70", "bob|130", "dee|5");
            await copy.ExpectAsync(Entries, "bob|log|0|1", "bob|log|1|30");
        }

        // The records of all but one grain are the same at both points.
        await _archive.AddBaseAsync(before);
        Assert.DoesNotContain(MirrorLines.FullLoad, await database.CopyAsync(_archive.Folder));
        await ExpectUnpaidAsync();

        async Task ExpectUnpaidAsync()
        {
            await database.ExpectAsync(Balances, "ann|100", "bob|100", "cy|5");
            await database.ExpectAsync(Entries, "bob|log|0|1", "cy|log|0|2");
        }
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Only_changed_rows_are_written_after_a_compaction_and_after_a_new_base(string engine)
    {
        var database = await servers.CreateAsync(engine);
        await _archive.AddAsync(Enumerable.Range(0, 50).Select(i => Account($"a{i}", 1)));
        await _archive.AddAsync(Enumerable.Range(0, 20).Select(i => Account($"a{i}", 2)));
        await database.CopyAsync(_archive.Folder);

        await _archive.AddAsync(Deletion("account", "a0"));
        await _archive.CompactAsync();
        await _archive.AddAsync(Account("a1", 3));
        Assert.Contains("point 4, with 2 changes", await database.CopyAsync(_archive.Folder));
        await database.ExpectAsync("SELECT count(*), sum(balance) FROM account", "49|69");

        await _archive.AddBaseAsync(Enumerable.Range(2, 48).Select(i => Account($"a{i}", i < 20 ? 2 : 1)));
        Assert.Contains("point 5, with 1 changes", await database.CopyAsync(_archive.Folder));
        await database.ExpectAsync("SELECT count(*), sum(balance) FROM account", "48|66");
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task The_entries_of_an_import_appear_when_it_commits(string engine)
    {
        var database = await servers.CreateAsync(engine);
        var staged = List("$import/1/log", "1", "2");
        await _archive.AddAsync([Account("ann", 1), .. Rows("account", "ann", List("log", "9")), .. Rows("account", "bob", staged)]);
        await database.CopyAsync(_archive.Folder);
        await database.ExpectAsync(Entries, "ann|log|0|9");

        await _archive.AddAsync([Account("bob", 1), .. Rows("account", "bob", new CollectionRow { Key = staged[0].Key }, List("log", "1", "2")[0])]);
        await database.CopyAsync(_archive.Folder);

        await database.ExpectAsync(Entries, "ann|log|0|9", "bob|log|0|1", "bob|log|1|2");
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task After_a_missed_retention_period_the_old_copy_stays_readable_until_the_new_one_is_complete(string engine)
    {
        var database = await servers.CreateAsync(engine);
        await _archive.AddAsync(Account("ann", 1), Account("bob", 2));
        await database.CopyAsync(_archive.Folder);
        await database.QueryAsync("CREATE INDEX by_version ON account_grains (version)");
        await database.QueryAsync("CREATE VIEW rich AS SELECT identity FROM account WHERE balance > 1");
        if (!database.IsSqlite) await database.QueryAsync("GRANT SELECT ON account, account_grains TO pg_monitor");
        await _archive.AddBaseAsync(State("account", "cy", """{"Balance":3,"Owner":"Cy"}"""));
        File.Delete(_archive.PathOf(1));

        var seen = new List<string>();
        using var mirror = new SqlMirror(database.Options(_archive.Folder));
        await mirror.CopyAsync(at: null, new Observer(() => seen.AddRange(database.QueryAsync(Balances).GetAwaiter().GetResult())), Soon);

        Assert.Equal(["ann|1", "bob|2", "ann|1", "bob|2"], seen);
        await database.ExpectAsync("SELECT identity, owner FROM account JOIN rich USING (identity)", "cy|Cy");
        await database.QueryAsync("DROP INDEX by_version");
        if (database.IsSqlite) return;
        await database.ExpectAsync(
            "SELECT has_table_privilege('pg_monitor', 'account', 'SELECT'), has_table_privilege('pg_monitor', 'account_grains', 'SELECT')", "1|1");
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task An_archive_that_was_rolled_back_replaces_a_point_with_the_same_number(string engine)
    {
        var database = await servers.CreateAsync(engine);
        await _archive.AddAsync(Account("ann", 1));
        await _archive.AddAsync(Account("bob", 2));
        await database.CopyAsync(_archive.Folder);

        File.Delete(_archive.PathOf(_archive.Last--));
        _archive.Layers.RemoveAt(1);
        await _archive.AddAsync(Account("cy", 3));
        await database.CopyAsync(_archive.Folder);

        await database.ExpectAsync(Balances, "ann|1", "cy|3");
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Damage_leaves_the_last_good_point_and_names_the_file_until_the_cluster_has_replaced_it(string engine)
    {
        var database = await servers.CreateAsync(engine);
        await _archive.AddAsync(Account("ann", 1));
        await using var follower = new Follower(database.Options(_archive.Folder));
        await follower.UntilPointAsync(1);

        await _archive.AddLayerAsync(Account("ann", 2));
        var damaged = _archive.Layers[^1].File;
        await File.WriteAllBytesAsync(Path.Combine(_archive.Folder, damaged), new byte[_archive.Layers[^1].Length]);
        await _archive.AddPointAsync();
        await follower.UntilAsync(status => status.Problem?.Contains($"{damaged} is corrupt", StringComparison.Ordinal) == true);
        Assert.StartsWith($"1|{damaged} is corrupt", await database.OneAsync("SELECT point, error FROM mirror_status"));
        await database.ExpectAsync(Balances, "ann|1");

        // The files of the point that the database has are then lost too.
        var lost = _archive.Layers[0].File;
        File.Delete(Path.Combine(_archive.Folder, lost));
        await _archive.AddBaseAsync(Account("bob", 3));
        await follower.UntilPointAsync(3);
        await database.ExpectAsync(Balances, "bob|3");
        await database.ExpectAsync("SELECT point, error FROM mirror_status", "3|NULL");
        Assert.Contains($"{MirrorLines.FullLoad} of point 3: {lost} is missing", follower.Log.ToString());
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task A_failure_after_many_batches_leaves_none_of_them(string engine)
    {
        var database = await servers.CreateAsync(engine);
        await _archive.AddAsync(Account("ann", 1));
        await database.CopyAsync(_archive.Folder);
        var text = new string('x', 10_000);
        await _archive.AddAsync([.. Enumerable.Range(0, 700).Select(i => State("account", $"a{i}", $"[\"{text}\"]")), State("taken", "a", "{}")]);
        await database.QueryAsync("CREATE TABLE taken_grains (note text)");

        var error = await Assert.ThrowsAsync<SqlMirrorException>(() => database.CopyAsync(_archive.Folder));

        Assert.Contains("'taken_grains', which the mirror did not create", error.Message);
        await database.ExpectAsync(Balances, "ann|1");
        await database.QueryAsync("DROP TABLE taken_grains");
        await database.CopyAsync(_archive.Folder);
        await database.ExpectAsync("SELECT count(*) FROM account", "701");
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Another_clusters_archive_and_a_replaced_table_are_rejected(string engine)
    {
        var database = await servers.CreateAsync(engine);
        await _archive.AddAsync(Account("ann", 1));
        await database.CopyAsync(_archive.Folder);
        var other = new ScriptedArchive(servers.NewFolder(), "bank");
        await other.AddAsync(Account("bob", 2));

        using var mirror = new SqlMirror(database.Options(other.Folder));
        var error = await Assert.ThrowsAsync<SqlMirrorException>(() => mirror.RunAsync(progress: null, Soon));
        Assert.Contains($"mirrors cluster shop, but {other.Folder} belongs to cluster bank", error.Message);
        await database.ExpectAsync(Balances, "ann|1");

        await database.QueryAsync("DROP VIEW account; DROP TABLE account_grains; CREATE TABLE account_grains AS SELECT 'mine' AS identity");
        error = await Assert.ThrowsAsync<SqlMirrorException>(() => database.CopyAsync(_archive.Folder));
        Assert.Contains("'account_grains' is missing, or the mirror did not create it", error.Message);
        await database.ExpectAsync("SELECT identity FROM account_grains", "mine");
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task A_second_follower_waits_and_then_resumes_with_read_access_alone(string engine)
    {
        var database = await servers.CreateAsync(engine);
        await _archive.AddAsync(Account("ann", 1));
        await using var first = new Follower(database.Options(_archive.Folder), new ReadOnlyPlace(_archive.Folder));
        await first.UntilPointAsync(1);
        await using var second = new Follower(database.Options(_archive.Folder), new ReadOnlyPlace(_archive.Folder));
        await second.UntilAsync(status => status.IsWaiting);
        Assert.Contains("a follower writes", (await Assert.ThrowsAsync<SqlMirrorException>(() => database.CopyAsync(_archive.Folder))).Message);

        await first.StopAsync();
        await _archive.AddAsync(Account("ann", 2));
        await second.UntilPointAsync(2);

        await database.ExpectAsync(Balances, "ann|2");
        Assert.DoesNotContain(MirrorLines.FullLoad, second.Log.ToString());
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Dropped_views_return_at_the_next_start_and_with_the_next_point(string engine)
    {
        const string drop = "DROP VIEW account; DROP VIEW mirror_status; DROP VIEW IF EXISTS account__log";
        const string query = "SELECT point, balance, value FROM mirror_status, account, account__log";
        var database = await servers.CreateAsync(engine);
        await _archive.AddAsync([Account("ann", 1), .. Rows("account", "ann", List("log", "7"))]);
        await database.CopyAsync(_archive.Folder);

        await database.QueryAsync(drop);
        await using var follower = new Follower(database.Options(_archive.Folder));
        await follower.UntilPointAsync(1);
        await database.ExpectAsync(query, "1|1|7");

        await database.QueryAsync(drop);
        await _archive.AddAsync(State("cart", "a", "{}"));
        await follower.UntilPointAsync(2);
        await database.ExpectAsync(query, "2|1|7");
    }

    [Fact]
    public async Task A_locked_SQLite_database_is_logged_within_seconds_and_the_follower_resumes()
    {
        var database = await servers.CreateAsync(TestServers.Sqlite);
        await _archive.AddAsync(Account("ann", 1));
        await using var follower = new Follower(database.Options(_archive.Folder));
        await follower.UntilPointAsync(1);
        await using var user = new SqliteConnection($"Data Source={database.To};Pooling=false");
        await user.OpenAsync(Soon);

        await using (await user.BeginTransactionAsync(Soon))
        {
            // The driver's default would wait for 30 s.
            var logged = UntilAsync(() => follower.Log.ToString().Contains("database is locked", StringComparison.Ordinal));
            await logged.WaitAsync(TimeSpan.FromSeconds(25));
        }

        await _archive.AddAsync(Account("ann", 2));
        await follower.UntilPointAsync(2);
    }

    [PostgresFact]
    public async Task A_database_outage_is_named_without_the_password_and_the_follower_resumes()
    {
        var database = await servers.CreateAsync(TestServers.Postgres);
        await _archive.AddAsync(Account("ann", 1));
        await using var follower = new Follower(database.Options(_archive.Folder, options => options.To += ";Password=hunter2"));
        await follower.UntilPointAsync(1);

        await servers.Server.CrashAsync();
        try
        {
            await _archive.AddAsync(Account("ann", 2));
            await follower.UntilAsync(status => status.Problem?.Contains("/mirrors: Failed to connect", StringComparison.Ordinal) == true);
            Assert.Equal(1, follower.Status.Point);
        }
        finally
        {
            await servers.Server.RestartAsync(Soon);
        }

        await follower.UntilPointAsync(2);
        await database.ExpectAsync(Balances, "ann|2");
        Assert.DoesNotContain("hunter2", follower.Log.ToString());
    }

    static Protocol.Backup.ArchiveRecord Account(string identity, int balance) => State("account", identity, $$"""{"Balance":{{balance}}}""");

    sealed class Observer(Action observe) : IProgress<BackupProgress>
    {
        public void Report(BackupProgress value) => observe();
    }

    /// <summary>A folder for which the process has no write permission. File modes would not stop root.</summary>
    sealed class ReadOnlyPlace(string path) : IArchivePlace
    {
        readonly BackupFolder _folder = new(path);

        public ValueTask<Stream> OpenAsync(string name, CancellationToken ct) => _folder.OpenAsync(name, ct);

        public ValueTask<bool> ExistsAsync(string name, CancellationToken ct) => _folder.ExistsAsync(name, ct);

        public ValueTask ReadAsync(string name, long offset, Memory<byte> buffer, CancellationToken ct) =>
            _folder.ReadAsync(name, offset, buffer, ct);

        public IAsyncEnumerable<string> ListAsync(string prefix, CancellationToken ct) => _folder.ListAsync(prefix, ct);

        public ValueTask<Stream> CreateAsync(string name, CancellationToken ct) => throw new UnauthorizedAccessException();

        public ValueTask<bool> TryCreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken ct) =>
            throw new UnauthorizedAccessException();

        public ValueTask DeleteAsync(string name, CancellationToken ct) => throw new UnauthorizedAccessException();
    }
}
