using ActorCluster.Grains.Diagnostics;
using ActorCluster.Grains.Features.Statistics;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Keyspace.Statistics;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Figures;
using ActorCluster.Protocol.Grains;
using ActorCluster.Testing.Http;
using ActorCluster.Web.Dashboard.Statistics;
using Google.Protobuf;

namespace ActorCluster.Node.Tests.Dashboard;

/// <summary>Tests what a node records about its grains, its bounds, and the sum over nodes, in virtual time.</summary>
public sealed class StatisticsTests
{
    readonly ManualTime _time = new();
    readonly KindStatistics _kind;

    public StatisticsTests()
    {
        _time.Advance(TimeSpan.FromTicks(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero).Ticks));
        _kind = new KindStatistics("statistics-tests", ["Add"], _time);
    }

    [Fact]
    public void A_minute_of_failures_stays_visible_for_an_hour()
    {
        for (var i = 0; i < 6; i++)
        {
            Call(error: ErrorCode.GrainFailed);
            _time.Advance(TimeSpan.FromSeconds(10));
        }

        _time.Advance(TimeSpan.FromMinutes(58));
        var view = View(_kind);
        Assert.Equal((6UL, 0.0), (view.Kinds[0].Calls!.Failures, view.Calls.Rate));
        Assert.Equal(RequestHistory.Slots, view.History.Length);
        Assert.Equal([0, 0, 0.1, 0.1, 0], view.History.Take(5).Select(point => point.FailureRate));

        _time.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal(0UL, View(_kind).Calls.Failures);
    }

    [Fact]
    public void A_day_of_calls_keeps_an_hour_and_sets_no_timer()
    {
        for (var i = 0; i < 24 * 60 * 6; i++) Call(ms: 10_000);
        var slots = new Dictionary<ulong, RequestCounts>();
        _kind.AddTo(slots, fromSlot: 0);
        Assert.Equal(RequestHistory.Slots + 1, slots.Count);
        Assert.Null(_time.Next);
    }

    [Fact]
    public async Task No_request_is_lost_while_slots_close()
    {
        var history = new RequestHistory(_time);
        await Task.WhenAll(Enumerable.Range(0, 4).Select(thread => Task.Run(() =>
        {
            for (var i = 0; i < 100_000; i++)
            {
                if (thread == 0 && i % 1000 == 0) _time.Advance(TimeSpan.FromMilliseconds(RequestHistory.SlotMs));
                history.Record(_time.GetTimestamp(), TimeSpan.Zero);
            }
        })));
        var sum = new RequestCounts();
        history.AddTo(0, _ => sum);
        Assert.Equal(400_000UL, sum.Requests);
    }

    [Fact]
    public void Percentiles_are_those_of_all_nodes_together()
    {
        var other = new KindStatistics("statistics-tests", ["Add"], _time);
        for (var i = 0; i < 98; i++) Call(ms: 2);
        for (var i = 0; i < 2; i++) Call(ms: 500, on: other);
        var calls = Assert.Single(View(_kind, other).Kinds[0].Methods).Calls;
        Assert.Equal(100UL, calls.Count);
        Assert.InRange(calls.P50!.Value, 1.8, 2.2);
        Assert.InRange(calls.P99!.Value, 450, 550);
    }

    [Fact]
    public async Task A_call_counts_once_however_many_attempts_it_takes()
    {
        Call(error: ErrorCode.NotLeader);
        Call(ms: 1000, error: ErrorCode.DeadlineExceeded);
        Call(ms: 1000, error: ErrorCode.DeadlineExceeded);
        Call(ms: 1000);
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.True(View(_kind).Calls is { Count: 1, Failures: 0, P50: > 2700 and < 3300 });

        Call(ms: 1000, error: ErrorCode.DeadlineExceeded);
        Call(ms: 1000, error: ErrorCode.DeadlineExceeded);
        _time.Advance(TimeSpan.FromMinutes(1));
        await UntilAsync(() => View(_kind).Calls is { Count: 2, Failures: 1 });
    }

    [Fact]
    public void Invented_method_names_share_one_row()
    {
        for (var i = 0; i < 500; i++) Call(method: $"Unknown{i}", error: ErrorCode.UnknownKind);
        Assert.Equal(KindStatistics.OtherMethods, Assert.Single(View(_kind).Kinds[0].Methods).Method);
        for (var i = 0; i < 500; i++) Call(method: $"Alias{i}");
        Call();
        var methods = View(_kind).Kinds[0].Methods;
        Assert.Equal(KindStatistics.MaxUndeclaredMethods + 2, methods.Length);
        Assert.Contains(methods, method => method.Method == "Add");
    }

    [Fact]
    public void A_hot_grain_is_found_among_many_and_forgotten_when_it_cools()
    {
        for (var i = 0; i < 400_000; i++) _kind.Hottest.Record(i % 4 == 1 ? "hot" : $"cold{i}", _time.GetTimestamp());
        _time.Advance(TimeSpan.FromSeconds(10));
        var rates = _kind.Hottest.Rates();
        Assert.InRange(rates.Length, 1, FrequentIdentities.Capacity);
        Assert.True(rates.MaxBy(rate => rate.PerSecond) is ("hot", > 8_000 and < 12_000));
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Empty(_kind.Hottest.Rates());
    }

    [Fact]
    public void A_flood_of_one_exception_is_bounded_and_leaves_a_rare_one_listed()
    {
        var faults = new RecentFaults("n1", _time);
        faults.Add("cart", "first", "Pay", new ExceptionDetail { Type = "Rare" });
        var common = new ExceptionDetail { Type = "Common", StackTrace = new string('x', 4000) };
        for (var i = 0; i < 5000; i++) faults.Add("cart", $"c{i}", "Add", common);
        Assert.Equal([("c4999", 5000UL), ("first", 1UL)], faults.Newest(_ => true, 10).Select(group => (group.Last.Identity, group.Count)));
        Assert.Equal(common, faults.LastOf("cart", "c4900")?.Exception);
        Assert.Null(faults.LastOf("cart", "c4000"));
    }

    [Fact]
    public void A_survey_ranks_only_its_own_range_and_says_when_it_stops_early()
    {
        using var rows = new MemoryRowStore();
        for (var i = 0; i < 100; i++)
        {
            rows.Set(GrainRows.Of($"cart/c{i}"), GrainRows.ValueOf(StoredGrain.New with { State = ByteString.CopyFrom(new byte[i]) }));
            rows.Set(GrainRows.Of(new TickId((ulong)i * 60_000, $"cart/c{i}", "expire")), ByteString.Empty);
        }

        // After a split, both halves have all rows for a while.
        Survey sizes = new(0), reminders = new(nowMs: 10 * 60_000);
        foreach (var half in (HashRange[])[new(0, long.MaxValue), new(1UL << 63, ulong.MaxValue)])
            Assert.True(sizes.AddSizes(rows, half) && reminders.AddReminders(rows, half));
        Assert.Equal(new KindTotals { Count = 100, Bytes = 4950 }, sizes.Report(_ => true).Kinds["cart"]);
        Assert.Equal(Enumerable.Range(90, 10).Reverse().Select(i => $"c{i}"), sizes.Report(_ => true).Top.Select(grain => grain.Identity));
        Assert.Equal(new KindTotals { Count = 100, Overdue = 10, Due = 61 }, reminders.Report(_ => true).Kinds["cart"]);
        Assert.Equal("c0", reminders.Report(_ => true).Top[0].Identity);
        Assert.False(new Survey(0, maxBytes: 1000).AddSizes(rows, HashRange.All));
    }

    [Fact]
    public async Task Members_of_a_version_without_statistics_are_named()
    {
        await using var server = ServedApi.Of(new InMemoryKv(4), new SimulatedMembers(members: 3, partitions: 4));
        await server.StartAsync(default);
        using var http = new HttpClient { BaseAddress = server.Addresses[0] };
        await http.CallAsync("GET /dashboard/statistics").ReturnsAsync(200, "\"missing\":[\"n1\",\"n2\",\"n3\"]");
        await http.CallAsync("GET /dashboard/statistics?minutes=61").ReturnsAsync(400, "from 1 to 60");
        await http.CallAsync("GET /dashboard/history?kind=a&kind=b").ReturnsAsync(400);
    }

    void Call(int ms = 0, ErrorCode? error = null, string method = "Add", KindStatistics? on = null)
    {
        var began = _time.GetTimestamp();
        _time.Advance(TimeSpan.FromMilliseconds(ms));
        var request = new CallGrain { Identity = "a", Call = new() { MessageType = method, Session = new() { SessionId = 1 }, TimeLeftMs = 1000 } };
        (on ?? _kind).Record(request, began, _time.GetTimestamp(), error is { } code ? Failures.NotExecuted(code, "") : null);
    }

    StatisticsView View(params KindStatistics[] nodes)
    {
        var now = _time.GetUtcNow();
        var request = new GetStatistics { FromSlot = RequestHistory.SlotOf(now.AddHours(-1)), RecentSlot = RequestHistory.SlotOf(now) - 1 };
        var reports = nodes.Select(node => new NodeStatistics { Kinds = { node.Report(request) } }).ToArray();
        foreach (var (node, report) in nodes.Zip(reports)) node.AddTo(report.Calls, request.FromSlot);
        return new ClusterStatistics(request, reports, now.ToUnixTimeMilliseconds()).Grains([], [], showsExceptions: true);
    }
}
