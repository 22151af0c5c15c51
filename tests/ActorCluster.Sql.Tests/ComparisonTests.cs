using System.Buffers.Binary;
using System.Text;
using System.Text.Json;
using ActorCluster.Protocol.Backup;
using ActorCluster.Sql.Tests.Fixture;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using static ActorCluster.Sql.Tests.Fixture.ScriptedArchive;

namespace ActorCluster.Sql.Tests;

/// <summary>The columns of views compare and sort as the values do in .NET, and not as their JSON does.</summary>
[Collection(TestServers.Name)]
public class ComparisonTests(TestServers servers)
{
    readonly ScriptedArchive _archive = new(servers.NewFolder());

    public static TheoryData<string> Engines => TestServers.Engines;

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Keys_have_the_type_of_their_dictionary(string engine)
    {
        var noon = Start.UtcTicks;
        var database = await MirrorAsync(engine,
        [
            .. Numbered("a", "scores", "integer", long.MinValue, -10, -2, 9, 10, long.MaxValue - 1, long.MaxValue),
            .. Numbered("b", "hashes", "ulong", long.MinValue + 9, long.MinValue + 10, long.MaxValue),
            .. Numbered("c", "delays", "TimeSpan", -TimeSpan.TicksPerHour, 23 * TimeSpan.TicksPerHour, TimeSpan.TicksPerDay),
            .. Numbered("d", "days", "DateOnly", 0, new DateOnly(9999, 1, 1).DayNumber),
            .. Numbered("e", "times", "DateTimeOffset", noon, noon + 10, noon + TimeSpan.TicksPerHour),
        ]);

        await database.ExpectAsync("SELECT value FROM game__scores ORDER BY key", "0", "1", "2", "3", "4", "5", "6");
        await database.ExpectAsync("SELECT key FROM game__scores WHERE key > 9 ORDER BY 1", "10", $"{long.MaxValue - 1}", $"{long.MaxValue}");
        await database.ExpectAsync("SELECT key_text FROM game__hashes WHERE key > 9 ORDER BY key", "10", $"{ulong.MaxValue}");
        await database.ExpectAsync("SELECT value FROM game__delays WHERE key_seconds > -3601 ORDER BY key_seconds", "0", "1", "2");
        await database.ExpectAsync("SELECT value FROM game__days WHERE key > current_date", "1");
        await database.ExpectAsync($"SELECT value FROM game__times WHERE key > {Utc(database, "2026-03-01 12:00:00")} ORDER BY key", "1", "2");
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task String_keys_stay_text_whatever_they_look_like(string engine)
    {
        var database = await MirrorAsync(engine, Dictionary("a", "agents", "string", TextKey("7")));
        await _archive.AddAsync(Dictionary("a", "agents", "string", TextKey("7"), TextKey("007"), TextKey("7.0")));
        await database.CopyAsync(_archive.Folder);

        await database.ExpectAsync("SELECT * FROM game__agents ORDER BY key", "a|007|1", "a|7|0", "a|7.0|2");
        await database.ExpectAsync("SELECT value FROM game__agents WHERE key = '7'", "0");
        if (database.IsSqlite) await database.ExpectAsync("SELECT value FROM game__agents WHERE key = 7", "0");
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task The_values_of_entries_and_their_members_are_typed(string engine)
    {
        string[] lines =
        [
            """{"Price":10.10,"Sku":"tea","Position":1,"Due":"2026-03-01T13:00:00+02:00"}""",
            """{"Price":9.000000000000000000001,"Sku":"jam","Position":2,"Due":"2026-03-01T12:00:00Z"}""",
        ];
        var database = await MirrorAsync(engine,
        [
            .. Rows("game", "a", List("points", "1000", "60", "-700", "500.5", "1E+20", "null", "\"-Infinity\"")),
            .. Rows("game", "b", List("lines", lines)),
            .. Rows("game", "c", List("names", "\"ann\"", "\"007\"")),
        ]);

        await database.ExpectAsync("SELECT position FROM game__points WHERE value > 500 ORDER BY value", "3", "0", "4");
        await database.ExpectAsync("SELECT position FROM game__points WHERE value < 0 ORDER BY value", "6", "2");
        await database.ExpectAsync("SELECT sku, position, position_number FROM game__lines WHERE price > 9.5", "tea|0|1");
        await database.ExpectAsync("SELECT sku FROM game__lines ORDER BY due", "tea", "jam");
        await database.ExpectAsync(
            $"SELECT price{(database.IsSqlite ? "_exact" : "")} FROM game__lines ORDER BY price", "9.000000000000000000001", "10.10");
        await database.ExpectAsync("SELECT position FROM game__names WHERE value IN ('ann', '007') ORDER BY 1", "0", "1");
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Durations_compare_by_their_length(string engine)
    {
        TimeSpan[] spans =
        [
            TimeSpan.MinValue, TimeSpan.FromHours(-25), TimeSpan.FromSeconds(-0.5), TimeSpan.Zero, TimeSpan.FromSeconds(60.25),
            TimeSpan.FromHours(23), TimeSpan.FromDays(2), TimeSpan.FromDays(10), TimeSpan.MaxValue,
        ];
        var database = await MirrorAsync(engine, Members(spans));

        await database.ExpectAsync("SELECT identity FROM probe ORDER BY it_seconds", "0", "1", "2", "3", "4", "5", "6", "7", "8");
        await database.ExpectAsync("SELECT identity FROM probe WHERE it_seconds IN (-90000, -0.5, 60.25, 864000) ORDER BY 1", "1", "2", "4", "7");
        if (database.IsSqlite) await database.ExpectAsync("SELECT name FROM mirror_columns ORDER BY 1", "it_seconds", "it_text");
        else await database.ExpectAsync("SELECT identity FROM probe WHERE it > interval '1 day' ORDER BY it", "6", "7", "8");
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task A_protobuf_duration_is_a_number_of_seconds(string engine)
    {
        Duration[] durations = [new() { Seconds = -1, Nanos = -500_000_000 }, new() { Seconds = 9 }, new() { Seconds = 10 }];
        await _archive.AddAsync(durations.Select((duration, i) => State("probe", $"{i}", duration.ToByteString())));
        var database = await servers.CreateAsync(engine);

        await database.CopyAsync(_archive.Folder, options =>
        {
            options.ProtobufFiles.Add(DurationReflection.Descriptor);
            options.ProtobufTypes["probe"] = Duration.Descriptor.FullName;
        });

        await database.ExpectAsync("SELECT CAST(value AS real) AS seconds FROM probe ORDER BY value", "-1.5", "9", "10");
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Dates_and_times_of_day_compare_with_those_of_the_database(string engine)
    {
        var database = await MirrorAsync(engine,
        [
            State("shop", "a", JsonSerializer.Serialize(new { Day = new DateOnly(2024, 2, 29), Opens = new TimeOnly(8, 30) })),
            State("shop", "b", JsonSerializer.Serialize(new { Day = DateOnly.MaxValue, Opens = TimeOnly.MaxValue })),
        ]);

        await database.ExpectAsync("SELECT identity FROM shop WHERE day < current_date", "a");
        await database.ExpectAsync("SELECT identity FROM shop WHERE opens_seconds BETWEEN 9 * 3600 AND 86399.99999999", "b");
        await database.ExpectAsync($"SELECT identity FROM shop WHERE {(database.IsSqlite ? "opens_text <" : "opens < time")} '09:00'", "a");
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Times_compare_with_those_of_the_database_whatever_their_offset(string engine)
    {
        var database = await MirrorAsync(engine, Members(
            "2026-03-02T01:00:00+14:00", "2026-03-01T12:00:00.0000000Z", "2026-03-01T12:00:00.000001Z", "2026-03-01T12:00:00.5",
            "2026-03-01T09:30:00-03:30"));
        var noon = Utc(database, "2026-03-01 12:00:00");

        await database.ExpectAsync($"SELECT identity FROM probe WHERE it <= {noon} ORDER BY it", "0", "1");
        await database.ExpectAsync($"SELECT identity FROM probe WHERE it > {noon} ORDER BY it DESC", "4", "3", "2");
        await database.ExpectAsync($"SELECT identity FROM probe WHERE it = changed_at AND changed_at = {noon}", "1");
        await database.ExpectAsync($"SELECT point FROM mirror_status WHERE point_time = {Utc(database, "2026-03-01 12:00:10")}", "1");
        if (database.IsSqlite) return;
        await database.ExpectAsync("SET TIME ZONE 'Asia/Tokyo'; SELECT it FROM probe WHERE identity = '3'", "2026-03-01 12:00:00.5");
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Strings_of_digits_are_numbers_and_texts_until_one_shows_that_they_are_not_big_integers(string engine)
    {
        var huge = "1" + new string('0', 60);
        var database = await MirrorAsync(engine, Members($"-{huge}", "-5", "0", "9", "10", huge));

        await database.ExpectAsync("SELECT identity FROM probe ORDER BY it_number", "0", "1", "2", "3", "4", "5");
        await database.ExpectAsync("SELECT it_text FROM probe WHERE it_number > 9 ORDER BY it_number", "10", huge);
        await database.ExpectAsync("SELECT name FROM mirror_columns ORDER BY 1", "it_number", "it_text");

        await _archive.AddAsync(State("probe", "6", """{"It":"009"}"""), State("probe", "7", """{"It":"9 a"}"""));
        await database.CopyAsync(_archive.Folder);

        await database.ExpectAsync(
            "SELECT it, it_text, it_number FROM probe WHERE it LIKE '%9%' ORDER BY identity", "9|9|9", "009|009|NULL", "9 a|9 a|NULL");
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Text_that_follows_values_of_another_type_fails_no_query(string engine)
    {
        var database = await MirrorAsync(engine, [State("probe", "a", """{"Day":"2026-03-01","Span":"00:00:01"}""")]);
        await _archive.AddAsync(State("probe", "b", """{"Day":"2026-13-01","Span":"at 00:00:01"}"""));
        await database.CopyAsync(_archive.Folder);

        await database.ExpectAsync(
            "SELECT day, day_text, span_seconds, span_text FROM probe WHERE identity = 'b'", "NULL|2026-13-01|NULL|at 00:00:01");
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Collections_of_any_name_get_views_up_to_a_limit(string engine)
    {
        string[] names = ["log", "Log", "x'); DROP TABLE mirror_state; --", "鍵\\", new string('n', 70)];
        var database = await MirrorAsync(engine, names.SelectMany((name, i) => Rows("game", $"{i}", List(name, $"{i}"))));
        await _archive.AddAsync(Enumerable.Range(0, 50).SelectMany(i => Rows("game", $"day{i}", List($"day{i}", "1"))));
        var log = await database.CopyAsync(_archive.Folder);

        var views = (await database.QueryAsync("SELECT DISTINCT collection, view_name FROM mirror_columns"))
            .Select(row => row.Split('|')).ToDictionary(row => row[0], row => row[1]);
        await database.ExpectAsync(string.Join(" UNION ALL ", names.Select(name => $"SELECT value FROM \"{views[name]}\"")), "0", "1", "2", "3", "4");
        Assert.Equal(50, views.Count);
        Assert.Contains("some collections have no view", log);
        await database.ExpectAsync("SELECT count(*) FROM game_entries", "55");
    }

    static string Utc(TestDatabase database, string time) => database.IsSqlite ? $"datetime('{time}')" : $"'{time}Z'";

    static IEnumerable<ArchiveRecord> Members<T>(params T[] values) =>
        values.Select((value, i) => State("probe", $"{i}", JsonSerializer.Serialize(new { It = value })));

    static byte[] TextKey(string ascii) => Encoding.ASCII.GetBytes(ascii);

    /// <summary>All key types but strings and GUIDs are stored as a number whose sign bit is inverted.</summary>
    static IEnumerable<ArchiveRecord> Numbered(string identity, string name, string keyType, params long[] numbers) =>
        Dictionary(identity, name, keyType, [.. numbers.Select(number =>
        {
            var key = new byte[sizeof(long)];
            BinaryPrimitives.WriteInt64BigEndian(key, number ^ long.MinValue);
            return key;
        })]);

    /// <summary>The value of each key is its index.</summary>
    static IEnumerable<ArchiveRecord> Dictionary(string identity, string name, string keyType, params byte[][] keys) =>
        Rows("game", identity, CollectionOf(name, $"dictionary of {keyType} keys and JSON values", [.. keys.Select((key, i) => (key, $"{i}"))]));

    async Task<TestDatabase> MirrorAsync(string engine, IEnumerable<ArchiveRecord> records)
    {
        var database = await servers.CreateAsync(engine);
        await _archive.AddAsync(records);
        await database.CopyAsync(_archive.Folder);
        return database;
    }
}
