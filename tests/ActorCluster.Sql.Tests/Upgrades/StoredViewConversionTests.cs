using ActorCluster.Sql.Tests.Fixture;
using Npgsql;

namespace ActorCluster.Sql.Tests.Upgrades;

/// <summary>With default settings, the mirror converts a database of format 2 in one transaction, and keeps what users have built on it.</summary>
[Collection(TestServers.Name)]
public class StoredViewConversionTests(TestServers servers)
{
    const string Sponsored = "SELECT count(*) FROM member JOIN member AS sponsor ON sponsor.identity = member.sponsor";

    public static TheoryData<string> Engines => TestServers.Engines;

    public static IEnumerable<object[]> QueriesOfUnhyphenatedKeys =>
        from engine in TestServers.HasPostgres ? [TestServers.Sqlite, TestServers.Postgres] : new[] { TestServers.Sqlite }
        from query in new[]
        {
            "SELECT a.points FROM member AS a JOIN member AS b ON b.identity = replace(a.sponsor, '-', '')",
            "SELECT a.points FROM member AS a LEFT JOIN \"member\" AS b ON REPLACE(a.sponsor,'-','') = b.\"identity\"",
            "SELECT points, version FROM member JOIN member_grains USING (identity)",
            "SELECT points FROM everyone WHERE identity IN ('000000010abc0def0000000000000000')",
            "SELECT substr(identity, 1, 8) || '-' || substr(identity, 9, 4) AS id FROM member",
        }
        select new object[] { engine, query };

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task The_views_are_converted_and_those_of_users_stay(string engine)
    {
        var (database, archive) = await RestoreAsync(engine);
        await database.QueryAsync("""
            CREATE VIEW report AS SELECT identity, points, zip_number, replace(zip_text, '-', '') AS digits FROM member;
            CREATE VIEW totals AS SELECT sum(points) AS points, max(zip_number) AS zip FROM report;
            CREATE VIEW sponsored AS SELECT a.identity FROM member AS a JOIN member AS b ON b.identity = a.sponsor;
            CREATE VIEW versions AS SELECT version FROM member JOIN member_grains AS g ON g.identity = replace(member.identity, '-', '');
            CREATE VIEW rosters AS SELECT version FROM roster JOIN roster_grains USING (identity)
            """);

        var log = await database.CopyAsync(archive);

        await database.ExpectAsync($"SELECT format, ({Sponsored}), points, zip FROM mirror_state, totals", "3|5|257|10112");
        await database.ExpectAsync("SELECT (SELECT count(*) FROM sponsored), (SELECT count(*) FROM versions), count(*) FROM rosters", "5|5|3");
        await database.ExpectAsync("SELECT kind FROM mirror_kinds WHERE notes LIKE '%typed-views%'");
        Assert.Matches("member.identity now has hyphens.*identity_text.*report.*sponsored.*totals.*versions", log);

        var (typed, typedArchive) = await ReleasedMirror.RestoreAsync(servers, engine, ReleasedMirror.Typed);
        await typed.CopyAsync(typedArchive);
        const string members = "SELECT identity, identity_text, points, sponsor, tier_name, \"left\", zip, is_blocked, currency";
        await database.ExpectAsync($"{members} FROM member ORDER BY 1", await typed.QueryAsync($"{members} FROM member ORDER BY 1"));
        Assert.DoesNotContain(MirrorLines.FullLoad, await database.CopyAsync(archive));
    }

    [PostgresFact]
    public async Task Materialized_views_grants_and_options_stay()
    {
        var (database, archive) = await RestoreAsync(TestServers.Postgres);
        await database.QueryAsync($"""
            CREATE ROLE auditor;
            GRANT USAGE ON SCHEMA {SchemaOf(database)} TO auditor;
            CREATE MATERIALIZED VIEW nightly AS SELECT identity, points FROM member;
            CREATE UNIQUE INDEX ON nightly (identity);
            GRANT SELECT ON nightly, roster__members TO auditor;
            GRANT SELECT (points, "left") ON member TO auditor;
            ALTER VIEW member SET (security_barrier = true)
            """);

        await database.CopyAsync(archive);

        await database.QueryAsync("REFRESH MATERIALIZED VIEW CONCURRENTLY nightly");
        await database.ExpectAsync("SET ROLE auditor; SELECT sum(points), (SELECT count(currency) FROM roster__members) FROM nightly", "257|3");
        await database.ExpectAsync("SET ROLE auditor; SELECT sum(points), min(\"left\")::text FROM member", "257|-infinity");
        await Assert.ThrowsAsync<PostgresException>(() => database.QueryAsync("SET ROLE auditor; SELECT currency FROM member"));
        await database.ExpectAsync("SELECT unnest(reloptions) FROM pg_class WHERE oid = 'member'::regclass", "security_barrier=true");
    }

    [Fact]
    public async Task A_trigger_on_a_view_of_SQLite_stays()
    {
        var (database, archive) = await RestoreAsync(TestServers.Sqlite);
        await database.QueryAsync("""
            CREATE TABLE wishes (points integer);
            CREATE TRIGGER wish INSTEAD OF INSERT ON Member BEGIN INSERT INTO wishes VALUES (new.points); END
            """);

        await database.CopyAsync(archive);

        await database.QueryAsync("INSERT INTO member (points) VALUES (7)");
        await database.ExpectAsync($"SELECT points, ({Sponsored}) FROM wishes", "7|5");
    }

    [Theory]
    [MemberData(nameof(QueriesOfUnhyphenatedKeys))]
    public async Task A_view_that_expects_keys_without_hyphens_prevents_the_conversion(string engine, string query)
    {
        var mirror = await RestoreAsync(engine);
        await mirror.Database.QueryAsync($"CREATE VIEW everyone AS SELECT * FROM member; CREATE VIEW workaround AS {query}");

        await AssertPreventedAsync(mirror, "workaround.*replace\\(identity, '-', ''\\)", remedy: "DROP VIEW workaround");
    }

    [PostgresFact]
    public async Task So_does_a_materialized_view_in_another_schema()
    {
        var mirror = await RestoreAsync(TestServers.Postgres);
        await mirror.Database.QueryAsync("""
            CREATE SCHEMA analysts;
            CREATE MATERIALIZED VIEW analysts.pairs AS SELECT a.points FROM member a JOIN member b ON b.identity = replace(a.sponsor, '-', '')
            """);

        await AssertPreventedAsync(mirror, "analysts.pairs", remedy: "DROP SCHEMA analysts CASCADE");
    }

    [Theory]
    [InlineData("CREATE VIEW mine AS SELECT tier_name FROM member, (SELECT 'Gold' AS tier_name)", "mine.*ambiguous")]
    [InlineData("CREATE VIEW mine (a, b, c) AS SELECT * FROM roster", "mine.*columns")]
    public async Task A_view_of_SQLite_that_the_new_columns_would_break_prevents_the_conversion(string view, string error)
    {
        var mirror = await RestoreAsync(TestServers.Sqlite);
        await mirror.Database.QueryAsync($"{view}; CREATE VIEW broken_before AS SELECT missing FROM member; SELECT * FROM mine");

        await AssertPreventedAsync(mirror, error, remedy: "DROP VIEW mine");
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task A_column_that_a_user_has_added_to_a_view_of_the_mirror_prevents_the_conversion(string engine)
    {
        var mirror = await RestoreAsync(engine);
        await mirror.Database.QueryAsync(
            "DROP VIEW roster; CREATE VIEW roster AS SELECT identity, changed_at, state_version, 1 AS mine FROM roster_grains");

        await AssertPreventedAsync(mirror, "view roster.*column mine.*view of your own", remedy: "DROP VIEW roster");
    }

    [PostgresFact]
    public async Task So_does_one_that_has_the_name_of_a_new_column_and_another_type()
    {
        var mirror = await RestoreAsync(TestServers.Postgres);
        await mirror.Database.QueryAsync("""
            CREATE OR REPLACE VIEW roster AS SELECT identity, changed_at, state_version, true AS points FROM roster_grains;
            CREATE VIEW report AS SELECT points FROM roster
            """);

        await AssertPreventedAsync(mirror, "view roster.*points.*rename", remedy: "ALTER VIEW roster RENAME TO my_roster");
        await mirror.Database.ExpectAsync("SELECT count(*) FROM report WHERE points", "3");
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task A_database_without_the_tables_that_release_0_7_added_is_converted(string engine)
    {
        var (database, archive) = await RestoreAsync(engine);
        await database.QueryAsync("DROP TABLE mirror_schemas; DROP TABLE mirror_views");

        await database.CopyAsync(archive);

        await database.ExpectAsync($"SELECT ({Sponsored}), sum(points) FROM member", "5|257");
    }

    [PostgresFact]
    public async Task A_view_that_has_another_owner_prevents_the_conversion()
    {
        var (owner, archive) = await RestoreAsync(TestServers.Postgres);
        var (schema, connection) = (SchemaOf(owner), new NpgsqlConnectionStringBuilder(owner.To) { Username = "follower" });
        await owner.QueryAsync($"CREATE ROLE follower LOGIN; GRANT ALL ON SCHEMA {schema} TO follower; GRANT SELECT ON roster TO follower");
        var names = await owner.QueryAsync($"SELECT table_name FROM information_schema.tables WHERE table_schema = '{schema}'");
        await owner.QueryAsync(string.Concat(names.Except(["roster"]).Select(name => $"ALTER TABLE {name} OWNER TO follower;")));
        var database = new TestDatabase(TestServers.Postgres, connection.ConnectionString);

        var error = await Assert.ThrowsAsync<SqlMirrorException>(() => database.CopyAsync(archive));

        Assert.Contains("ALTER VIEW \"roster\" OWNER TO", error.Message);
        await AssertUnconvertedAsync(database);
        await owner.QueryAsync("ALTER VIEW roster OWNER TO follower");
        await database.CopyAsync(archive);
        await database.ExpectAsync(Sponsored, "5");
    }

    [PostgresFact]
    public async Task A_reader_of_one_view_delays_all_and_an_interrupted_conversion_changes_nothing()
    {
        var (database, archive) = await RestoreAsync(TestServers.Postgres);
        await using var report = new NpgsqlConnection($"{database.To};Application Name=monthly-report");
        await report.OpenAsync(Soon);
        await using (var query = new NpgsqlCommand("BEGIN; SELECT * FROM roster__members", report)) await query.ExecuteNonQueryAsync(Soon);

        await using (var interrupted = new Follower(database.Options(archive)))
        {
            await UntilAsync(() => interrupted.Log.ToString().Contains("monthly-report", StringComparison.Ordinal), () => $"{interrupted.Log}");
            await AssertUnconvertedAsync(database);
        }

        await AssertUnconvertedAsync(database);
        await using var follower = new Follower(database.Options(archive));
        await UntilAsync(() => follower.Log.ToString().Contains("monthly-report", StringComparison.Ordinal));
        await report.CloseAsync();
        await follower.UntilPointAsync(5);
        await database.ExpectAsync($"SELECT ({Sponsored}), count(currency) FROM roster__members", "5|3");
    }

    static string SchemaOf(TestDatabase database) => new NpgsqlConnectionStringBuilder(database.To).SearchPath!;

    static async Task AssertPreventedAsync(ReleasedMirror mirror, string pattern, string remedy)
    {
        var (database, archive) = mirror;
        var error = await Assert.ThrowsAsync<SqlMirrorException>(() => database.CopyAsync(archive));

        Assert.Matches(pattern, error.Message);
        await database.ExpectAsync("SELECT error FROM mirror_status", error.Message);
        await AssertUnconvertedAsync(database);
        await database.QueryAsync(remedy);
        await database.CopyAsync(archive);
        await database.ExpectAsync(Sponsored, "5");
    }

    static async Task AssertUnconvertedAsync(TestDatabase database)
    {
        await database.ExpectAsync($"SELECT format, point, ({Sponsored}), (SELECT count(currency) FROM member) FROM mirror_state", "2|4|0|1");
        await database.ExpectAsync("SELECT name FROM mirror_columns WHERE name IN ('identity_text', 'identity_number', 'tier_name')");
    }

    Task<ReleasedMirror> RestoreAsync(string engine) => ReleasedMirror.RestoreAsync(servers, engine, ReleasedMirror.Stored);
}
