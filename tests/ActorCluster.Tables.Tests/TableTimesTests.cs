using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Expressions.Parsing;
using ActorCluster.Tables.Typed;

namespace ActorCluster.Tables.Tests;

/// <summary>The times of an ordered table mean the same in every time zone, and through every entrance.</summary>
[Collection(nameof(LocalZone))]
public sealed class TableTimesTests(TableTimesTests.OneNode cluster) : IClassFixture<TableTimesTests.OneNode>
{
    static readonly DateTime Skipped = new(2026, 3, 29, 2, 30, 0, DateTimeKind.Local);
    static readonly DateTime Day = new(2026, 3, 4);
    static readonly TableShape<Booking> Shape = new(booking => booking.Room, booking => booking.Day);

    readonly string _bookings = $"bookings-{Guid.NewGuid():N}", _payments = $"payments-{Guid.NewGuid():N}";

    public sealed class OneNode() : SharedCluster(new ClusterBuilder().InMemory());

    [JsonConverter(typeof(JsonStringEnumConverter<Level>))]
    enum Level { Low, High }

    TableClient Tables => cluster.Node.TableClient;

    [Fact]
    public async Task A_local_time_is_stored_and_read_alike_in_every_zone()
    {
        var (bookings, stored) = (Tables.Of(_bookings, Shape), new HashSet<string>(StringComparer.Ordinal));
        foreach (var zone in (string[])[LocalZone.Berlin, "UTC", LocalZone.Newfoundland])
        {
            using var local = new LocalZone(zone);
            await bookings.PutAsync(new Booking("a", Skipped) { Notes = { [Skipped] = "early" } });
            stored.Add((await Tables.Of<PlainItem>(_bookings).ScanAsync().SingleAsync()).ToString());
            var read = await bookings["a", DateTime.SpecifyKind(Skipped, DateTimeKind.Unspecified)].GetAsync();
            Assert.Equal((Skipped, DateTimeKind.Local, "early"), (read!.Day, read.Day.Kind, read.Notes[Skipped]));
        }

        Assert.Single(stored);
    }

    [Fact]
    public async Task A_local_time_that_stands_for_an_instant_is_converted_as_in_CSharp()
    {
        using var local = new LocalZone(LocalZone.Berlin);
        var (booking, now) = (Tables.Of(_bookings, Shape)["a", Day], Day.AddHours(10).ToLocalTime());
        Assert.True((await booking.UpdateAsync("SET paid = :now", new { now })).Paid!.Value.EqualsExact(now));
        Assert.True(await booking.DeleteAsync("paid = :now", new { now }));
    }

    [Fact]
    public async Task A_time_without_a_kind_is_local_where_an_instant_is_expected()
    {
        using var local = new LocalZone(LocalZone.Berlin);
        var (payments, at) = (Tables.Of(_payments, new TableShape<Payment>(payment => payment.Id, payment => payment.At)), Day.AddHours(10));
        await payments.PutAsync(new Payment(Guid.Empty, at));

        Assert.Single(await payments.QueryAsync(Guid.Empty, KeyRange.Above(at.AddMinutes(-1))).ToListAsync());
        Assert.Equal(at, (await payments[Guid.Empty, at].UpdateAsync("SET due = :at", new { at })).Due);
        Assert.True(await payments[Guid.Empty, at].DeleteAsync("due = :at", new { at }));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_local_time_in_the_repeated_hour_keeps_its_instant(int hour)
    {
        using var local = new LocalZone(LocalZone.Berlin);
        var (bookings, utc) = (Tables.Of(_bookings, Shape), new DateTime(2026, 10, 25, hour, 30, 0, DateTimeKind.Utc));
        var time = utc.ToLocalTime();
        await bookings.PutAsync(new Booking("a", time));

        var read = await bookings["a", time].UpdateAsync("SET paid = :time", new { time });

        Assert.Equal((utc, utc), (read.Day.ToUniversalTime(), read.Paid!.Value.UtcDateTime));
    }

    [Fact]
    public async Task Another_spelling_of_a_Guid_is_rejected_instead_of_finding_nothing()
    {
        var payments = Tables.Of(_payments, new TableShape<Payment>(payment => payment.Id, payment => payment.At));
        var payment = new Payment(Guid.Parse("0f8fad5b-d9cb-469f-a165-70867728950e"), DateTimeOffset.UnixEpoch);
        await payments.PutAsync(payment);

        Assert.Equal(payment, await payments[$"{payment.Id}", payment.At].GetAsync());
        await Assert.ThrowsAsync<ArgumentException>(() => payments[$"{payment.Id:N}", payment.At].GetAsync());
        await Assert.ThrowsAsync<ExpressionException>(
            () => payments[payment.Id, payment.At].DeleteAsync("id = :id", new { id = $"{payment.Id:B}" }));
    }

    [Fact]
    public async Task Imported_times_are_keys_in_any_spelling_and_do_not_depend_on_the_zone()
    {
        using var local = new LocalZone(LocalZone.Berlin);
        var key = new TableKey { Partition = { TextKeys.ReadAttribute("room") }, Sort = { TextKeys.ReadAttribute("day:DateTime") } };
        await Tables.CreateAsync(_bookings, key);
        var lines = """
            {"Item":{"room":{"S":"a"},"day":{"S":"2026-03-04T00:00:00.25Z"}}}
            {"Item":{"room":{"S":"a"},"day":{"S":"2026-03-04"},"paid":{"S":"2026-03-04T10:00:00"}}}
            {"Item":{"room":{"S":"a"},"day":{"S":"2026-04-01T00:00-05:00"}}}
            """;
        await Tables.ImportAsync(_bookings, new MemoryStream(Encoding.UTF8.GetBytes(lines)));

        var (bookings, paid) = (Tables.Of<Booking>(_bookings), new DateTimeOffset(Day.AddHours(10), TimeSpan.Zero));
        Assert.Equal(paid, (await bookings["a", Day].GetAsync())!.Paid);
        Assert.Equal(1, await bookings.ScanAsync(new() { Filter = "paid = :paid", Values = new { paid } }).CountAsync());
        var march = bookings.QueryAsync("a", KeyRange.BeginsWith("2026-03"));
        Assert.Equal([Day, Day.AddMilliseconds(250)], await march.Select(booking => booking.Day).ToListAsync());
        Assert.Equal(new DateTime(2026, 4, 1), (await bookings.QueryAsync("a").LastAsync()).Day);

        // A caller without types, such as one of the HTTP API, gets the order of the key.
        var later = new TableReadOptions { Filter = "day > :day", Values = new { day = "2026-03-04T00:00:00Z" } };
        Assert.Equal(2, await Tables.Of<JsonElement>(_bookings).ScanAsync(later).CountAsync());
    }

    [Fact]
    public async Task A_grain_transaction_sees_its_own_write_under_an_equal_key()
    {
        await using var client = await cluster.ConnectAsync();
        await client.Tables.CreateAsync(_bookings, Shape);
        var bookings = client.Tables.Of<Booking>(_bookings);
        await client.RunTransactionAsync(async () =>
        {
            await bookings.PutAsync(new Booking("a", DateTime.SpecifyKind(Day, DateTimeKind.Utc), Score: 1));
            await bookings["a", Day].UpdateAsync("SET score = score + :one", new { one = 1 });
        });
        var booking = await bookings.ScanAsync().SingleAsync();
        Assert.Equal((2, DateTimeKind.Utc), (booking.Score, booking.Day.Kind));
    }

    [Fact]
    public async Task Values_without_an_order_are_not_compared_as_text()
    {
        var bookings = Tables.Of(_bookings, Shape);
        await bookings.PutAsync(new Booking("a", Day) { Score = double.NaN });
        Assert.Equal(0, await CountAsync("score >= :x OR score < :x", 0));
        Assert.Equal(1, await CountAsync("level = :x", Level.Low));
        await Assert.ThrowsAsync<ExpressionException>(() => CountAsync("level < :x", Level.High));

        async Task<int> CountAsync(string filter, object x) => await bookings.ScanAsync(new() { Filter = filter, Values = new { x } }).CountAsync();
    }

    [Fact]
    public async Task A_client_that_does_not_know_the_form_is_rejected()
    {
        await Tables.CreateAsync(_bookings, Shape);
        var caller = cluster.Node.Tables;
        var table = (await caller.ReadCatalogAsync(_bookings, Soon))!.Entry.Definition;
        await caller.LookAsync(table, Soon);
        var (older, item) = (new TableDefinition(table) { Form = TableForm.Text }, ItemMapper.Default.ToItem(new Booking("a", Day)));
        Func<Task>[] requests =
        [
            () => caller.ReadAsync(older, [item], [], Soon),
            () => caller.WriteAsync(older, [new ItemWrite { Put = item }], Soon),
            () => caller.Transactions.WriteAsync([new TransactionWrite(older, new ItemWrite { Put = item })], "", Soon),
            () => new TableRanges(caller).ScanAsync(older, null, 0, 1, new PageRequest(), Soon),
        ];
        foreach (var request in requests)
            Assert.Contains("upgrade", (await Assert.ThrowsAsync<TableCallException>(request)).Message, StringComparison.Ordinal);
    }

    sealed record Payment(Guid Id, DateTimeOffset At, DateTimeOffset? Due = null);

    sealed record Booking(string Room, DateTime Day, DateTimeOffset? Paid = null, Level Level = Level.Low, double Score = 0)
    {
        public Dictionary<DateTime, string> Notes { get; } = [];
    }
}
