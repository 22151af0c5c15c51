using System.Text.Json;
using ActorCluster.Sql.Tests.Fixture;
using Google.Protobuf;
using Npgsql;
using static ActorCluster.Sql.Tests.Fixture.ScriptedArchive;

namespace ActorCluster.Sql.Tests;

/// <summary>Whatever grains store arrives, or is recorded as rejected.</summary>
[Collection(TestServers.Name)]
public class RealDataTests(TestServers servers)
{
    readonly ScriptedArchive _archive = new(servers.NewFolder());

    public static TheoryData<string> Engines => TestServers.Engines;

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Members_get_typed_columns_with_exact_decimals(string engine)
    {
        const string json = """
            {"UnitPrice":1234567890123456789.012345678,"Count":9007199254740993,"IsPaid":true,"PlacedAt":"2026-03-01T15:05:00.25+01:00",
             "Tags":["a"],"Tags~notes":{},"Note":null,"Identity":"x"}
            """;
        var database = await MirrorAsync(engine, State("SalesOrder", "a", json + "\t \t \t\t  \t\n"));

        await database.ExpectAsync(
            "SELECT identity, changed_at, count, is_paid, placed_at, tags, identity_text FROM sales_order WHERE unit_price > 1000",
            """a|2026-03-01 12:00:00|9007199254740993|1|2026-03-01 14:05:00.25|["a"]|x""");
        await database.ExpectAsync($"SELECT unit_price{(database.IsSqlite ? "_exact" : "")} FROM sales_order", "1234567890123456789.012345678");
        await database.ExpectAsync("SELECT version, state_version FROM sales_order_grains", "7|0");
        await database.ExpectAsync("SELECT state_version FROM sales_order", "0");
        await database.ExpectAsync("SELECT member FROM mirror_columns WHERE member LIKE 'Tags%' OR member = 'Note'", "Tags");
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Nul_and_lone_surrogates_are_escaped_so_that_different_texts_stay_different(string engine)
    {
        var database = await MirrorAsync(
            engine,
            State("note", "a\0", """{"Text":"x\u0000y","\u0000":1}"""),
            State("note", "a\ufffd0000", """{"Text":"x\uFFFD0000y"}"""),
            State("note", "b\ud800", """{"Text":"\uDC00\uD83D\uD83D\uDE00"}"""),
            State("note", "c\ufffd", """{"Text":"\\u0000 \\\u0000 \uFFFD"}"""));

        await database.ExpectAsync(
            "SELECT identity, text FROM note ORDER BY 1",
            "a\ufffd0000|x\ufffd0000y",
            "a\ufffdFFFD0000|x\ufffdFFFD0000y",
            "b\ufffdD800|\ufffdDC00\ufffdD83D😀",
            "c\ufffd|\\u0000 \\\ufffd0000 \ufffd");
        await database.ExpectAsync("SELECT sum(\"0000\") FROM note", "1");

        await _archive.AddAsync(Deletion("note", "a\0"));
        await database.CopyAsync(_archive.Folder);
        await database.ExpectAsync("SELECT identity FROM note WHERE identity LIKE 'a%'", "a\ufffdFFFD0000");
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task A_member_whose_type_changes_gets_another_column_and_no_query_fails(string engine)
    {
        var database = await MirrorAsync(
            engine,
            State("probe", "a", """{"Value":"NaN","Seen":"2024-02-29T00:00:00Z"}"""),
            State("probe", "b", """{"Value":2}"""),
            State("probe", "c", """{"Value":"-Infinity"}"""));
        await database.QueryAsync("CREATE VIEW mine AS SELECT value FROM probe");

        await _archive.AddAsync(State("probe", "d", """{"Value":"high","Seen":"2026-13-29T00:00:00Z"}"""), State("probe", "e", """{"Value":{}}"""));
        var log = await database.CopyAsync(_archive.Folder);

        await database.ExpectAsync(
            "SELECT identity, CAST(value AS double precision), value_text, value_json, seen, seen_text FROM probe ORDER BY 1",
            $"a|{(database.IsSqlite ? "NULL" : "NaN")}|NaN|NULL|2024-02-29 00:00:00|2024-02-29T00:00:00Z",
            "b|2|NULL|NULL|NULL|NULL",
            "c|-Infinity|-Infinity|NULL|NULL|NULL",
            "d|NULL|high|NULL|NULL|2026-13-29T00:00:00Z",
            "e|NULL|NULL|{}|NULL|NULL");
        await database.ExpectAsync("SELECT count(*) FROM mine WHERE value = 2", "1");
        Assert.Contains("""the member "Seen" has several types, in the columns seen, seen_text""", log);
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Unset_and_extreme_times_are_times_and_none_is_rounded_up(string engine)
    {
        DateTime[] times = [default, DateTime.MaxValue, DateTime.SpecifyKind(DateTime.MaxValue, DateTimeKind.Utc)];
        var endOfYear = new DateTimeOffset(2027, 1, 1, 1, 0, 0, TimeSpan.FromHours(1)).AddTicks(-1);
        var states = times.Select(At => JsonSerializer.Serialize(new { At })).Append(JsonSerializer.Serialize(new { At = endOfYear }));
        var database = await MirrorAsync(engine, [.. states.Select((state, i) => State("bill", $"{i}", state))]);

        await database.ExpectAsync("SELECT type FROM mirror_columns", "Time");
        var last = database.IsSqlite ? "23:59:59.9999999" : "23:59:59.999999";
        await database.ExpectAsync(
            "SELECT identity, at FROM bill ORDER BY at, identity",
            "0|0001-01-01 00:00:00", $"3|2026-12-31 {last}", "1|9999-12-31 23:59:59.9999999", "2|9999-12-31 23:59:59.9999999");
        if (!database.IsSqlite) await database.ExpectAsync("SELECT min(at)::text, max(at)::text FROM bill", "-infinity|infinity");
    }

    [PostgresFact]
    public async Task A_long_query_that_delays_a_new_column_does_not_block_other_queries()
    {
        var database = await MirrorAsync(TestServers.Postgres, State("probe", "a", """{"Old":1}"""));
        await _archive.AddAsync(State("probe", "a", """{"Old":1,"Added":2}"""));
        await using var report = new NpgsqlConnection(database.To);
        await report.OpenAsync(Soon);
        await using var query = new NpgsqlCommand("BEGIN; SELECT * FROM probe", report);
        await query.ExecuteNonQueryAsync(Soon);

        var copy = database.CopyAsync(_archive.Folder);
        await UntilAsync(async () => await database.OneAsync("SELECT point FROM mirror_status") == "2", () => $"{copy.Status}");

        await database.ExpectAsync("SELECT count(*) FROM probe", "1");
        Assert.False(copy.IsCompleted);
        await report.CloseAsync();
        await copy;
        await database.ExpectAsync("SELECT added FROM probe", "2");
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Any_names_get_distinct_tables_and_columns_and_never_become_SQL(string engine)
    {
        string[] names =
        [
            "cart", "Cart", "CART", "cart_grains", "mirror_state", "sqlite", "pg_class", "7", "select", "?", "Größe", "😀", "a.b[0]", "$1",
            "x\"; DROP TABLE mirror_state; --", "x'); DROP TABLE mirror_state; --", "back\\slash",
            new string('n', 63) + "1", new string('n', 63) + "2", new string('鍵', 40),
        ];
        var state = JsonSerializer.Serialize(names.Index().ToDictionary(name => name.Item, name => name.Index + 0.5));
        var database = await MirrorAsync(engine, [.. names.Select(name => State(name, name, name == "cart" ? state : "{}"))]);

        var views = (await database.QueryAsync("SELECT kind, name FROM mirror_kinds"))
            .Select(row => row.Split('|')).ToDictionary(row => row[0], row => row[1]);
        var columns = (await database.QueryAsync("SELECT member, name FROM mirror_columns WHERE type = 'Number'"))
            .Select(row => row.Split('|')).ToDictionary(row => row[0], row => row[1]);
        Assert.Equal(names, await database.QueryAsync(string.Join(" UNION ALL ", names.Select(name => $"SELECT identity FROM \"{views[name]}\""))));
        await database.ExpectAsync(
            $"SELECT {string.Join(", ", names.Select(name => $"\"{columns[name]}\""))} FROM \"{views["cart"]}\"",
            string.Join('|', names.Select((_, i) => $"{i}.5")));
        if (database.IsSqlite) await database.ExpectAsync($"SELECT größe_exact FROM \"{views["cart"]}\"", "10.5");
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task A_state_with_too_many_members_keeps_them_in_its_JSON_and_says_so(string engine)
    {
        var state = JsonSerializer.Serialize(Enumerable.Range(0, 2000).ToDictionary(i => $"m{i}", i => i));
        var database = await MirrorAsync(engine, State("wide", "a", state));

        await database.ExpectAsync("SELECT m249, state ->> 'm1999' FROM wide JOIN wide_grains USING (identity)", "249|1999");
        Assert.StartsWith("some members have no column", await database.OneAsync("SELECT notes FROM mirror_kinds"));
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Rows_that_cannot_be_read_or_stored_are_recorded_until_they_change(string engine)
    {
        var database = await MirrorAsync(engine, State("user", "ann", """{"Mail":"a"}"""), State("user", "bob", """{"Mail":"b"}"""));
        await database.QueryAsync("CREATE UNIQUE INDEX by_mail ON user_grains ((state ->> 'Mail'))");
        await _archive.AddAsync(
        [
            State("user", "bob", """{"Mail":"a"}"""),
            State("user", "cy", """{"Mail":"""),
            State("user", "dee", ByteString.CopyFrom([.. "{\"Mail\":\""u8, 0xff, .. "\"}"u8])),
            .. Rows("user", "ann", List("log", "1", "nonsense")),
            .. Enumerable.Range(0, 10).Select(i => State("user", $"u{i}", $$"""{"Mail":"u{{i}}"}""")),
        ]);

        Assert.Contains("4 row(s) cannot be stored", await database.CopyAsync(_archive.Folder));
        await database.ExpectAsync("SELECT identity, collection FROM mirror_rejected ORDER BY 1", "ann|log", "bob|NULL", "cy|NULL", "dee|NULL");
        Assert.Contains("by_mail", await database.OneAsync("SELECT reason FROM mirror_rejected WHERE identity = 'bob'"));
        await database.ExpectAsync("SELECT count(*), (SELECT rejected_rows FROM mirror_status) FROM user_grains", "11|4");

        await _archive.AddAsync(State("user", "ann", """{"Mail":"new"}"""), State("user", "bob", """{"Mail":"c"}"""), Deletion("user", "cy"));
        await database.CopyAsync(_archive.Folder);
        await database.ExpectAsync("SELECT identity FROM mirror_rejected ORDER BY 1", "ann", "dee");
        await database.ExpectAsync("SELECT count(*), (SELECT rejected_rows FROM mirror_status) FROM user_grains", "12|2");
    }

    [PostgresFact]
    public async Task A_number_beyond_the_range_of_PostgreSQL_rejects_only_its_row()
    {
        var database = await MirrorAsync(TestServers.Postgres, State("probe", "a", """{"Value":1e999999}"""), State("probe", "b", """{"Value":1}"""));

        await database.ExpectAsync("SELECT identity, reason FROM mirror_rejected", "a|value overflows numeric format");
        await database.ExpectAsync("SELECT identity FROM probe", "b");
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Every_kind_that_is_left_out_is_listed_and_a_new_selection_takes_effect(string engine)
    {
        await _archive.AddAsync(State("cart", "a", "{}"), State("stock", "a", "{}"), State("topic", "a", "{}"));
        var database = await servers.CreateAsync(engine);

        Assert.Contains("Kind 'topic': it is not mirrored, because it belongs to the runtime", await database.CopyAsync(_archive.Folder));
        var log = await database.CopyAsync(_archive.Folder, options => Array.ForEach(["cart", "invoice"], options.Kinds.Add));

        Assert.Contains("Kind 'stock': it is not mirrored, because it is not selected", log);
        await database.ExpectAsync("SELECT kind FROM mirror_kinds WHERE notes <> '' ORDER BY 1", "invoice", "stock", "topic");
        await database.ExpectAsync("SELECT (SELECT count(*) FROM cart), (SELECT count(*) FROM stock), (SELECT count(*) FROM invoice)", "1|0|0");

        await _archive.AddAsync(State("invoice", "a", "{}"));
        await database.CopyAsync(_archive.Folder, options => Array.ForEach(["cart", "invoice"], options.Kinds.Add));
        await database.ExpectAsync("SELECT kind FROM mirror_kinds WHERE notes <> '' ORDER BY 1", "stock", "topic");
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task A_misspelled_kind_is_rejected_and_does_not_take_the_name_of_the_right_one(string engine)
    {
        await _archive.AddAsync(State("sales-order", "a", "{}"));
        var database = await servers.CreateAsync(engine);

        var error = await Assert.ThrowsAsync<SqlMirrorException>(() => database.CopyAsync(_archive.Folder, o => o.Kinds.Add("SalesOrder")));
        await database.CopyAsync(_archive.Folder, options => options.Kinds.Add("sales-order"));

        Assert.Equal("the backup has no kind 'SalesOrder', but it has 'sales-order'; correct the selected kinds", error.Message);
        await database.ExpectAsync("SELECT identity FROM sales_order", "a");
    }

    async Task<TestDatabase> MirrorAsync(string engine, params Protocol.Backup.ArchiveRecord[] records)
    {
        var database = await servers.CreateAsync(engine);
        await _archive.AddAsync(records);
        await database.CopyAsync(_archive.Folder);
        return database;
    }
}
