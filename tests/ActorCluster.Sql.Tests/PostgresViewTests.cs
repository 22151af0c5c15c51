using ActorCluster.Protocol.Deployments;
using ActorCluster.Sql.Tests.Fixture;
using Microsoft.Extensions.Time.Testing;
using Npgsql;
using static ActorCluster.Sql.Tests.Fixture.ScriptedArchive;

namespace ActorCluster.Sql.Tests;

/// <summary>A new column changes a view that analysts are using and have configured.</summary>
[Collection(TestServers.Name)]
public class PostgresViewTests(TestServers servers)
{
    readonly ScriptedArchive _archive = new(servers.NewFolder());

    [PostgresFact]
    public async Task A_new_column_keeps_the_access_rules_of_a_view()
    {
        var database = await servers.CreateAsync(TestServers.Postgres);
        await _archive.AddAsync(State("member", "ann", """{"Tenant":"a"}"""), State("member", "bob", """{"Tenant":"b"}"""));
        await database.CopyAsync(_archive.Folder);
        await database.QueryAsync($"""
            CREATE ROLE analyst;
            GRANT USAGE ON SCHEMA {new NpgsqlConnectionStringBuilder(database.To).SearchPath} TO analyst;
            GRANT SELECT ON member, member_grains TO analyst;
            ALTER TABLE member_grains ENABLE ROW LEVEL SECURITY;
            CREATE POLICY tenant ON member_grains TO analyst USING (state ->> 'Tenant' = 'a');
            ALTER VIEW member SET (security_invoker = true, security_barrier = true)
            """);

        await _archive.AddAsync(State("member", "ann", """{"Tenant":"a","Points":3}"""));
        await database.CopyAsync(_archive.Folder);

        await database.ExpectAsync("SET ROLE analyst; SELECT identity, points FROM member", "ann|3");
        await database.ExpectAsync(
            "SELECT unnest(reloptions) FROM pg_class WHERE oid = 'member'::regclass ORDER BY 1", "security_barrier=true", "security_invoker=true");
    }

    [PostgresFact]
    public async Task An_open_transaction_delays_only_the_columns_of_its_own_view()
    {
        var database = await servers.CreateAsync(TestServers.Postgres);
        await _archive.AddAsync(State("account", "a", """{"Cents":1}"""), State("member", "a", """{"Points":1}"""));
        await database.CopyAsync(_archive.Folder);
        await using var report = new NpgsqlConnection($"{database.To};Application Name=monthly-report");
        await report.OpenAsync(Soon);
        await using var transaction = await report.BeginTransactionAsync(Soon);
        await using (var query = new NpgsqlCommand("SELECT * FROM member", report)) await query.ExecuteNonQueryAsync(Soon);
        await _archive.AddAsync(State("account", "a", """{"Cents":2,"Owner":"ann"}"""), State("member", "a", """{"Points":2,"Level":7}"""));

        await using (var follower = new Follower(database.Options(_archive.Folder)))
        {
            await follower.UntilPointAsync(2);
            await database.ExpectAsync("SELECT cents, owner, points FROM account, member", "2|ann|2");
            await UntilAsync(() => follower.Log.ToString().Contains($"{report.ProcessID} (monthly-report", StringComparison.Ordinal));
            await _archive.AddAsync(State("member", "a", """{"Points":3,"Level":8}"""));
            await follower.UntilPointAsync(3);
            await database.ExpectAsync("SELECT points FROM member", "3");
        }

        // The next follower detects the missing column, and reports it once it has waited for longer than the allowed lag.
        await using var next = new Follower(database.Options(_archive.Folder, options => options.MaxLag = TimeSpan.FromSeconds(1)));
        await next.UntilAsync(status => status.Problem?.Contains("monthly-report", StringComparison.Ordinal) == true);
        await transaction.CommitAsync(Soon);
        await next.UntilPointAsync(3);
        await database.ExpectAsync("SELECT points, level FROM member", "3|8");
    }

    [PostgresFact]
    public async Task A_point_that_redefines_a_column_waits_for_the_readers_of_its_view()
    {
        var database = await servers.CreateAsync(TestServers.Postgres);
        _archive.Schemas.Add(SchemaOf(new() { Name = "Cents", Names = { "Cents" } }));
        await _archive.AddAsync(State("account", "a", """{"Cents":100}"""));
        await database.CopyAsync(_archive.Folder);
        await using var report = new NpgsqlConnection($"{database.To};Application Name=monthly-report");
        await report.OpenAsync(Soon);
        await using (var query = new NpgsqlCommand("BEGIN; SELECT * FROM account", report)) await query.ExecuteNonQueryAsync(Soon);

        // The old definition would show the initial value for a row that has the new name.
        _archive.Schemas[0] = SchemaOf(new() { Name = "Balance", Names = { "Balance" }, FormerNames = { "Cents" } });
        await _archive.AddAsync(State("account", "a", """{"Balance":101}"""));
        var (time, log) = (new FakeTimeProvider(Start), new MirrorLines());
        using (var mirror = new SqlMirror(database.Options(_archive.Folder), log, time: time))
        {
            var copy = mirror.CopyAsync(at: null, progress: null, Soon);
            await UntilAsync(() => log.ToString().Contains("monthly-report", StringComparison.Ordinal));
            await database.ExpectAsync("SELECT cents, point FROM account, mirror_status", "100|1");
            await UntilAsync(() =>
            {
                time.Advance(TimeSpan.FromSeconds(30));
                return copy.IsCompleted;
            });
            Assert.Contains("monthly-report", (await Assert.ThrowsAsync<SqlMirrorException>(() => copy)).Message);
        }

        await report.CloseAsync();
        await database.CopyAsync(_archive.Folder);
        await database.ExpectAsync("SELECT cents, balance FROM account", "101|101");

        static KindSchema SchemaOf(MemberSchema member) =>
            new() { Kind = "account", State = new() { Members = { new MemberSchema(member) { Type = SchemaType.Integer, InitialJson = "0" } } } };
    }
}
