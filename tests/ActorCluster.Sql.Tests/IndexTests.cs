using ActorCluster.Protocol.Deployments;
using ActorCluster.Sql.Tests.Fixture;
using Npgsql;
using static ActorCluster.Sql.Tests.Fixture.ScriptedArchive;

namespace ActorCluster.Sql.Tests;

/// <summary>The mirror can index every column of a view, and keeps each index in use when the column's definition changes.</summary>
[Collection(TestServers.Name)]
public class IndexTests(TestServers servers)
{
    const string Key = "0123456789abcdef0123456789abcdef", Hyphenated = "01234567-89ab-cdef-0123-456789abcdef";
    const string PostgresIndexes = "SELECT count(*) FROM pg_indexes WHERE schemaname = current_schema AND indexname LIKE 'mirror_index%'";
    const string Sale = $$"""
        {"At":"2026-03-01T12:00:00Z","Day":"2026-03-01","Took":"00:01:00","Price":1.5,"IsPaid":true,"Zip":"007","Big":"12","Tags":["a"],"Level":1,
         "Buyer":"customer/{{Key}}"}
        """;

    readonly ScriptedArchive _archive = new(servers.NewFolder());

    public static IEnumerable<object[]> Modes =>
        from engine in TestServers.HasPostgres ? [TestServers.Sqlite, TestServers.Postgres] : new[] { TestServers.Sqlite }
        from isTyped in new[] { false, true }
        select new object[] { engine, isTyped };

    [Theory]
    [MemberData(nameof(Modes))]
    public async Task Every_column_can_have_an_index_that_queries_use(string engine, bool isTyped)
    {
        var database = await servers.CreateAsync(engine);
        if (isTyped) _archive.Schemas.Add(SchemaOf(initialZip: ""));
        var empty = Enumerable.Range(0, 200).SelectMany(i => Rows("sale", $"old{i}", List("log", "{}", "{}")).Append(State("sale", $"old{i}", "{}")));
        await _archive.AddAsync([State("sale", Key, Sale), .. Rows("sale", Key, List("log", [Sale, .. Enumerable.Repeat("{}", 200)])), .. empty]);
        await database.CopyAsync(_archive.Folder);
        string[] columns = [.. await database.QueryAsync("SELECT view_name || '=' || name FROM mirror_columns"), "sale=changed_at"];

        var log = await database.CopyAsync(_archive.Folder, Configure);

        Assert.Contains("The index sale=zap is not created: the view has no column zap", log);
        await AssertIndexedAsync(isTyped ? [.. columns.Where(name => name != "sale=identity_text"), "sale=identity", "sale__log=identity"] : columns);
        if (!isTyped) return;
        await database.ExpectAsync("SELECT identity, buyer_identity, level_name FROM sale WHERE is_paid", $"{Hyphenated}|{Hyphenated}|High");

        var indexes = database.IsSqlite ? "SELECT count(*) FROM sqlite_master WHERE name LIKE 'mirror_index%'" : PostgresIndexes;
        var before = await database.OneAsync(indexes);
        _archive.Schemas[0] = SchemaOf(initialZip: "\"10115\"");
        await _archive.AddAsync(State("sale", "new", """{"Zip":null}"""));
        await database.CopyAsync(_archive.Folder, Configure);
        await database.ExpectAsync("SELECT count(*) FROM sale WHERE zip = '10115'", "200");
        await AssertIndexedAsync(["sale=zip"]);
        await database.ExpectAsync(indexes, before);

        void Configure(SqlMirrorOptions options)
        {
            foreach (var index in columns.Append("sale=zap").Append("sale=price,at")) options.Indexes.Add(index);
        }

        async Task AssertIndexedAsync(string[] indexed)
        {
            foreach (var (view, column) in indexed.Select(index => index.Split('=')).Select(names => (names[0], names[1])))
            {
                var query = $"SELECT * FROM {view} WHERE \"{column}\" = {(database.IsSqlite ? "'1'" : $"(SELECT \"{column}\" FROM {view} LIMIT 1)")}";
                var explain = database.IsSqlite ? "EXPLAIN QUERY PLAN" : "SET enable_seqscan = off; EXPLAIN";
                var plan = string.Concat(await database.QueryAsync($"{explain} {query}"));
                Assert.True(plan.Contains("mirror_index_") && plan.Contains(database.IsSqlite ? "SEARCH" : "Index Cond"), $"{query}: {plan}");
            }
        }
    }

    [PostgresFact]
    public async Task An_open_transaction_delays_neither_rows_nor_new_indexes_and_a_rejected_index_stops_nothing()
    {
        var database = await servers.CreateAsync(TestServers.Postgres);
        var essay = Convert.ToHexString(System.Security.Cryptography.RandomNumberGenerator.GetBytes(20_000));
        await _archive.AddAsync(State("note", "a", $$"""{"Day":"2026-03-01","Size":1,"Text":"{{essay}}"}"""));
        await database.CopyAsync(_archive.Folder, options => options.Indexes.Add("note=day"));
        await using var report = new NpgsqlConnection(database.To);
        await report.OpenAsync(Soon);
        await using (var query = new NpgsqlCommand("BEGIN; SELECT * FROM note", report)) await query.ExecuteNonQueryAsync(Soon);
        await _archive.AddAsync(State("note", "b", """{"Size":2}"""));

        await using var follower = new Follower(database.Options(_archive.Folder, o => Array.ForEach(["note=size", "note=text"], o.Indexes.Add)));
        await follower.UntilPointAsync(2);

        Assert.Contains("The index note=text is not created: index row", follower.Log.ToString());
        await database.ExpectAsync(PostgresIndexes, "2");
        await report.CloseAsync();
        await UntilAsync(async () => await database.OneAsync(PostgresIndexes) == "1");
    }

    [Theory]
    [InlineData("sale")]
    [InlineData("=at")]
    [InlineData("sale=at,")]
    public void A_malformed_index_is_rejected(string index) => Assert.Contains(
        "expected VIEW=COLUMN",
        Assert.Throws<SqlMirrorException>(() => new SqlMirror(new() { From = ".", To = "a.db", Indexes = { index } })).Message);

    static KindSchema SchemaOf(string initialZip)
    {
        MemberSchema[] members =
        [
            Member("At", SchemaType.Time), Member("Day", SchemaType.Date), Member("Took", SchemaType.Duration), Member("Price", SchemaType.Number),
            Member("IsPaid", SchemaType.Boolean), Member("Big", SchemaType.BigInteger), Member("Tags", SchemaType.Json),
            new(Member("Zip", SchemaType.Text)) { InitialJson = initialZip },
            new(Member("Level", SchemaType.Integer)) { EnumMembers = { new EnumSchema { Name = "High", Number = "1" } } },
            new(Member("Buyer", SchemaType.Reference)) { ReferencedKey = SchemaKey.Guid },
        ];
        var log = new ValueSchema { Collection = "log", Members = { members } };
        return new() { Kind = "sale", Key = SchemaKey.Guid, State = new() { Members = { members } }, Collections = { log } };

        static MemberSchema Member(string name, SchemaType type) => new() { Name = name, Names = { name, $"_{name}" }, Type = type };
    }
}
