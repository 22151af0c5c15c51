using System.Linq.Expressions;
using System.Text.Json.Serialization;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Simulation.Grains;
using ActorCluster.Testing.Invoices;

namespace ActorCluster.Engine.Tests.Queries;

/// <summary>Queries return what LINQ returns for the same states, or fail with a clear error.</summary>
public sealed partial class GrainQueryTests : IAsyncLifetime
{
    static readonly Invoice[] All = [.. Enumerable.Range(0, 120).Select(Invoice.Of)];

    readonly GrainTest _test = GrainTest.Of<InvoiceGrain>();

    GrainQuery<Invoice> Invoices => _test.Query<Invoice>("invoice");

    GrainQuery Untyped => _test.ListGrains("invoice");

    public async Task InitializeAsync()
    {
        foreach (var invoice in All) await _test.Invoice(Invoice.IdOf(invoice.Number)).Put(invoice);
    }

    public Task DisposeAsync()
    {
        _test.Dispose();
        return Task.CompletedTask;
    }

    [Fact]
    public async Task Predicates_select_what_they_select_in_memory()
    {
        var (now, never, anyone, paid) = (Invoice.Start.AddHours(24), (DateTimeOffset?)null, (string?)null, InvoiceStatus.Paid);
        Expression<Func<Invoice, bool>>[] predicates =
        [
            i => i.Status == InvoiceStatus.Open && i.Due < now, i => i.Status == paid && i.Due <= now, i => paid == i.Status && now > i.Due,
            i => i.Status == paid && i.Due == null, i => i.Status == paid && i.Due.HasValue, i => i.Status == paid && i.Due > never,
            i => i.Status != paid && !i.Due.HasValue, i => i.Status >= paid && i.Due != now, i => !(i.Status == paid),
            i => i.Total > -2 && i.Total <= 3.50m, i => i.Total >= 3 && i.Total < 3, i => i.Total == 1 && i.Total == 2,
            i => i.Customer == "ann", i => i.Customer == "", i => i.Customer.StartsWith("ann", StringComparison.Ordinal),
            i => i.Customer.StartsWith('O'), i => string.CompareOrdinal(i.Customer, "\U0001F600") >= 0, i => i.IsUrgent, i => !i.IsUrgent,
            i => !i.IsUrgent && i.Weight == 0.1f, i => i.IsUrgent && i.Grade > 'B', i => i.IsUrgent && i.Labels.Count > 0 && i.Number < 100L,
            i => i.ShipTo != null && i.ShipTo.City == "Oslo", i => i.IsUrgent && (anyone == null || i.Customer == anyone),
        ];
        foreach (var predicate in predicates)
        {
            var (expected, query) = (All.Where(predicate.Compile()).Select(i => i.Number).ToList(), Invoices.Where(predicate));
            Assert.True(expected.SequenceEqual((await NumbersAsync(query)).Order()), predicate.ToString());
            Assert.Equal(expected.Count, await query.CountAsync());
        }
    }

    [Fact]
    public async Task Results_are_ordered_across_pages_with_ties_in_the_order_of_identities()
    {
        var open = Invoices.Where(i => i.Status == InvoiceStatus.Open);
        var byDue = All.Where(i => i.Status == InvoiceStatus.Open).OrderBy(i => i.Due).Select(i => i.Number).ToList();
        Assert.Equal(byDue, await NumbersAsync(open.OrderBy(i => i.Due)));
        Assert.Equal(Enumerable.Reverse(byDue), await NumbersAsync(open.OrderByDescending(i => i.Due)));
        Assert.Equal(byDue.Order().OrderBy(number => All[number].Total), await NumbersAsync(open.OrderBy(i => i.Total)));
        Assert.Equal(byDue.Where(number => number >= 100), await NumbersAsync(open.WithPrefix("i001").OrderBy(i => i.Due)));
        Assert.Equal(byDue[..3], await Invoices.OrderBy(i => i.Status).ThenBy(i => i.Due).Take(3).Select(i => i.State.Number).ToListAsync());
        Assert.Equal(3, (await open.OrderBy(i => i.Due).ToPageAsync(3)).Examined);
    }

    [Fact]
    public async Task A_list_selects_by_prefix_and_omits_deleted_grains_and_other_kinds()
    {
        await _test.Invoice("i00013").Delete();
        int[] numbers = [10, 11, 12, 14, 15, 16, 17, 18, 19];
        Assert.Equal(numbers.Select(Invoice.IdOf), await Untyped.WithPrefix("i0001").Select(grain => grain.Identity).ToListAsync());
        Assert.Equal("i00019", (await Untyped.WithPrefix("i0001").Descending().FirstAsync()).Identity);
        Assert.Null((await Untyped.WithPrefix("i0001").ToPageAsync(9)).Next);
        Assert.Equal((119, 119L), ((await Untyped.ToListAsync()).Count, await Untyped.CountAsync()));
        Assert.Equal(0, await _test.ListGrains("counter").CountAsync());
        await FailsAsync(() => _test.ListGrains("invoic").CountAsync(), "no node has kind 'invoic'", ErrorCode.UnknownKind);
    }

    [Fact]
    public async Task Text_filters_select_the_same_grains()
    {
        foreach (var (filter, predicate) in new (string, Func<Invoice, bool>)[]
        {
            ("status = open AND due < 2027-01-02", i => i.Status == InvoiceStatus.Open && i.Due < Invoice.Start.AddDays(1)),
            ("customer='O''Neil and Co'&&total>=-1.5", i => i.Customer == "O'Neil and Co" && i.Total >= -1.5m),
            ("ship_to.city startswith \"Os\" and status <> Void", i => i.ShipTo?.City == "Oslo" && i.Status != InvoiceStatus.Void),
            ("shipTo = null and labels.cost-center = 7", i => i.Number % 18 == 0),
            ("weight == 0.3 and due != null", i => i.Number % 10 == 3 && i.Due is not null),
        })
        {
            var found = await Untyped.Where(filter).AllowScan().Select(grain => grain.Identity).Order().ToListAsync();
            Assert.Equal(All.Where(predicate).Select(i => Invoice.IdOf(i.Number)), found);
        }
    }

    [Fact]
    public async Task Invalid_queries_name_their_fault()
    {
        Expression<Func<Invoice, bool>>[] unsupported =
        [
            i => i.IsUrgent || i.Total > 1, i => i.Total > i.Number, i => (int)i.Total == 1, i => i.Customer.Contains('a'), i => i.Total + 1 > 2,
            i => !(i.Due < Invoice.Start), i => i.Customer.StartsWith("a", StringComparison.OrdinalIgnoreCase), i => i.ShipTo == new Address("x"),
        ];
        Assert.All(unsupported, predicate => Assert.Throws<NotSupportedException>(() => Invoices.Where(predicate)));
        Assert.Throws<NotSupportedException>(() => Invoices.OrderBy(i => i.Status).ThenByDescending(i => i.Due));
        foreach (var filter in new[] { "total", "total >", "total = 1 or total = 2", "customer = 'a", "total = 1 and", "(total = 1)" })
            Assert.Contains("at position", Assert.Throws<FormatException>(() => Untyped.Where(filter)).Message);

        await FailsAsync(() => Invoices.Where(i => i.Number == 1).CountAsync(), "no index that starts with Number");
        await FailsAsync(() => Invoices.OrderBy(i => i.Due).AllowScan().ToPageAsync(), "no index that orders this query by Due");
        await FailsAsync(() => Untyped.Where("status = Opne").CountAsync(), "one of Open, Paid, Void");
        await FailsAsync(() => Untyped.WithPrefix("none").Where("nmber = 1").AllowScan().CountAsync(), "no property 'nmber'");
        await FailsAsync(() => Untyped.Where("labels = 1").AllowScan().CountAsync(), "is an object or a collection");
        await FailsAsync(() => Untyped.ToPageAsync(1001), "limit is 1001");
        await FailsAsync(() => _test.Query<CounterState>("invoice").ToPageAsync(), "wrong state type");
        var next = (await Untyped.ToPageAsync(1)).Next!;
        foreach (var token in new[] { "here", "!", next[..^4] }) await FailsAsync(() => Untyped.ToPageAsync(1, token), "continuation token");
        await FailsAsync(() => Untyped.Descending().ToPageAsync(1, next), "continuation token");
    }

    [Fact]
    public async Task Another_class_is_accepted_only_if_the_state_has_all_its_properties()
    {
        Assert.Equal(1, (await _test.Query<InvoiceNumber>("invoice").ToPageAsync()).Items[1].State.Number);
        await FailsAsync(() => _test.Query<Flight>("invoice").ToPageAsync(), "has no property 'Gate'");
        await FailsAsync(() => _test.Query<Airline.Invoice>("invoice").ToPageAsync(), "has no property 'Seat'");
    }

    [Fact]
    public async Task A_page_of_large_states_is_bounded_in_bytes()
    {
        for (var i = 0; i < 5; i++) await _test.Invoice($"large{i}").Put(new Invoice { Number = i, Labels = { ["text"] = new('x', 600_000) } });
        Assert.Equal(2, (await Invoices.WithPrefix("large").ToPageAsync()).Items.Count);
        Assert.Equal([0, 1, 2, 3, 4], await NumbersAsync(Invoices.WithPrefix("large")));
    }

    [Fact]
    public async Task A_handler_can_query() => Assert.Equal(18, await _test.Invoice("i00000").CountOfSameCustomer());

    [Fact]
    public async Task Protobuf_states_and_states_with_their_own_JSON_options_arrive_intact()
    {
        using var counter = GrainTest.Of<CounterGrain>(kind: "counter");
        counter.Call<CounterValue>(new CounterAdd { Amount = 5 });
        Assert.Equal(5, (await counter.Query<CounterState>("counter").Where(c => c.Value > 4).AllowScan().SingleAsync()).State.Value);

        using var renamed = GrainTest.Of<SnakeCaseGrain>();
        await renamed.Invoice("a").Put(All[5]);
        Assert.Contains("\"ship_to\"", (await renamed.ListGrains("invoice").WithState().SingleAsync()).StateJson);
        Assert.Equivalent(All[5], (await renamed.Query<Invoice>("invoice").SingleAsync()).State, strict: true);
    }

    public class InvoiceNumber
    {
        public int Number { get; set; }
    }

    public sealed class Flight : InvoiceNumber
    {
        public string? Gate { get; set; }
    }

    public static class Airline
    {
        public sealed class Invoice
        {
            public string? Seat { get; set; }
        }
    }

    static async Task<List<int>> NumbersAsync(GrainQuery<Invoice> query)
    {
        var (numbers, after) = (new List<int>(), (string?)null);
        do
        {
            (var items, after, _) = await query.ToPageAsync(7, after);
            numbers.AddRange(items.Select(item => item.State.Number));
        }
        while (after is not null);
        return numbers;
    }

    static async Task FailsAsync(Func<Task> query, string text, ErrorCode code = ErrorCode.InvalidArgument)
    {
        var error = await Assert.ThrowsAnyAsync<RequestFailedException>(query);
        Assert.Contains(text, error.Message);
        Assert.Equal(code, error.Error);
    }

    [JsonSerializable(typeof(Invoice)), JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
    sealed partial class SnakeCase : JsonSerializerContext;

    [GrainJson(typeof(SnakeCase))]
    sealed class SnakeCaseGrain : InvoiceGrain;
}
