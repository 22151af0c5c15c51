using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Interfaces;

public sealed class StreamTests : IDisposable
{
    const int BatchItems = 256, ItemBytes = 896 * 1024;

    readonly List<string> _events = [];
    readonly GrainTest _test;
    readonly ITicker _ticker;

    public StreamTests()
    {
        _test = new GrainTest(test => new TickerGrain(test.Time, _events), "ticker");
        _ticker = _test.Ticker("test");
    }

    TickerState State => _test.State<TickerState>();

    public void Dispose() => _test.Dispose();

    [Theory]
    [InlineData(0)]
    [InlineData(BatchItems)]
    [InlineData(1000)]
    public async Task Items_arrive_once_and_in_order_although_every_step_is_sent_twice(int count) => Assert.Equal(
        Enumerable.Range(0, count).Select(i => $"{i}"), await new Twice(_test).Ticker("test").Texts(count, 0).ToListAsync());

    [Fact]
    public async Task A_batch_with_changes_is_never_replayed_without_proof_of_its_commit() =>
        await Assert.ThrowsAsync<GrainStreamLostException>(async () => await new Twice(_test).Ticker("test").Draw(3).ToListAsync());

    [Theory]
    [InlineData(1, BatchItems)]
    [InlineData(40_000, 2)]
    [InlineData(ItemBytes - 2, 1)]
    public async Task An_iterator_runs_one_batch_ahead_and_is_disposed_with_its_enumerator(int length, int batch)
    {
        await using (var items = _ticker.Texts(int.MaxValue, length).GetAsyncEnumerator())
        {
            await items.MoveNextAsync();
            _test.Advance(TimeSpan.FromSeconds(30));
            Assert.Equal((batch - 1, 1), await _ticker.Progress());
        }

        Assert.Equal((batch - 1, 0), await _ticker.Progress());
    }

    [Fact]
    public Task An_item_that_is_too_large_names_the_limit() => FailsAsync(_ticker.Texts(1, ItemBytes), $"{ItemBytes}");

    [Fact]
    public async Task An_iterator_that_waits_for_a_channel_lets_other_calls_feed_it()
    {
        var watch = _test.Start(grains => grains.TickerSource("test").Watch().Take(2).ToListAsync().AsTask());
        var began = _test.Time.GetUtcNow();
        await _ticker.Post(1);
        Assert.Equal(began, _test.Time.GetUtcNow());
        _test.Advance(TimeSpan.FromMinutes(10));
        Assert.Equal(1, State.Watchers);
        await _ticker.Post(2);
        Assert.Equal([1, 2], watch.Result);
        _test.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(0, State.Watchers);
    }

    [Fact]
    public void Cancellation_reaches_the_iterator_and_its_cleanup_commits()
    {
        using var cancellation = new CancellationTokenSource(TimeSpan.FromSeconds(7.2), _test.Time);
        var watch = _test.Start(grains => grains.Ticker("test").Watch().ToListAsync(cancellation.Token).AsTask());
        Assert.ThrowsAny<OperationCanceledException>(() => watch.Result);
        _test.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(["canceled: True"], _events);
        Assert.Equal(0, State.Watchers);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_lost_activation_or_an_idle_consumer_disposes_the_iterator_and_loses_the_stream(bool restarts)
    {
        await _ticker.Post(1);
        await using var items = _ticker.Watch().GetAsyncEnumerator();
        await items.MoveNextAsync();
        if (restarts) _test.Restart();
        _test.Advance(restarts ? TimeSpan.FromSeconds(1) : TimeSpan.FromSeconds(125));
        Assert.Equal(["canceled: True"], _events);
        Assert.Equal(restarts ? 1 : 0, State.Watchers);
        await Assert.ThrowsAsync<GrainStreamLostException>(async () => await items.MoveNextAsync());
    }

    [Fact]
    public async Task A_grain_has_a_limited_number_of_open_streams()
    {
        for (var i = 0; i < 1024; i++) await _ticker.Range(0, 9).GetAsyncEnumerator().MoveNextAsync();
        Assert.Equal(ErrorCode.Refused, (await FailsAsync(_ticker.Range(0, 9), "limit of 1024 open streams")).Error);
        _test.Advance(TimeSpan.FromSeconds(125));
        Assert.Equal(9, await _ticker.Range(0, 9).CountAsync());
    }

    [Fact]
    public async Task The_streams_of_a_node_have_a_budget_in_bytes()
    {
        var error = await Assert.ThrowsAsync<GrainCallException>(async () =>
        {
            for (var i = 0; i < 300; i++) await _test.Ticker($"{i}").Texts(2, ItemBytes - 2).GetAsyncEnumerator().MoveNextAsync();
        });
        Assert.Contains($"limit of {new MemoryBudget(1L << 30).Streams} bytes", error.Message, StringComparison.Ordinal);
        _test.Restart();
        Assert.Equal(2, await _ticker.Texts(2, ItemBytes - 2).CountAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_change_commits_before_the_consumer_gets_the_item(bool isReentrant)
    {
        using var test = new GrainTest(test => isReentrant ? new ReentrantTickerGrain(test.Time) : new TickerGrain(test.Time), "ticker");
        var other = test.Start(() => test.Ticker("test").Count(20));
        await foreach (var number in test.Ticker("test").Draw(40))
        {
            Assert.Equal(number, test.State<TickerState>().Drawn.Value);
            await test.Ticker("test").Post(number);
        }

        _ = other.Result;
        Assert.Equal((40, 20), (test.State<TickerState>().Drawn.Value, test.State<TickerState>().Watchers));
    }

    [Fact]
    public async Task A_test_that_would_wait_for_an_item_forever_fails() =>
        await Assert.ThrowsAsync<InvalidOperationException>(async () => await _ticker.Watch().FirstAsync());

    [Fact]
    public async Task An_exception_fails_the_stream_and_discards_only_the_changes_of_its_pull()
    {
        var received = 0;
        await FailsAsync(_ticker.Misbehave("throw").Select(_ => received++), "out of paper");
        Assert.Equal((1, 7), (received, State.Drawn.Value));
    }

    [Theory]
    [InlineData("keep the state", 1, 0)]
    [InlineData("keep a value", 0, 1)]
    [InlineData("keep an enumerator", 1, 0)]
    public async Task A_writing_iterator_can_keep_references_across_its_turns(string how, int inState, int inList)
    {
        Assert.Equal([1, inList], await _ticker.Misbehave(how).ToListAsync());
        Assert.Equal((inState, 20), (State.Drawn.Value, State.Watchers));
    }

    [Fact]
    public async Task An_iterator_that_changes_an_outdated_snapshot_fails()
    {
        await using var items = _ticker.Misbehave("keep a snapshot").GetAsyncEnumerator();
        Assert.True(await items.MoveNextAsync());
        await _ticker.Count(1);
        var error = await Assert.ThrowsAsync<GrainCallException>(async () => await items.MoveNextAsync());
        Assert.Contains("the change cannot be stored", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("other")]
    [InlineData("test")]
    public async Task An_iterator_reads_another_stream(string source) =>
        Assert.Equal(Enumerable.Range(0, 10).Select(i => 2 * i), await _ticker.Relay(_test.Ticker(source), 10).ToListAsync());

    [Fact]
    public async Task Transactions_and_stateless_workers_reject_streams()
    {
        var error = await Assert.ThrowsAsync<GrainCallException>(() => _test.RunTransactionAsync(() => _ticker.Draw(1).CountAsync().AsTask()));
        Assert.Contains("return a list", error.Message, StringComparison.Ordinal);
        var workers = Assert.Throws<ArgumentException>(() => Kinds(_test.Time).Configure("ticker", new GrainKindOptions { Workers = 2 }));
        Assert.Contains("return pages", workers.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_waiting_iterator_of_a_placed_grain_gets_what_another_client_posts() => GrainSimulation.Check(
        time => Kinds(time).Configure("ticker", new GrainKindOptions { Placement = GrainPlacement.LeastLoaded }),
        async cluster =>
        {
            await cluster.HealAsync();
            var watch = cluster.Client().Ticker("a").Watch().Take(3).ToListAsync().AsTask();
            for (var i = 0; i < 3; i++)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), cluster.Time);
                await cluster.Client(1).Ticker("a").Post(i);
            }

            Assert.Equal([0, 1, 2], await watch);
        },
        seeds: 3,
        new GrainSimulationOptions { Faults = [] });

    [Fact]
    [Trait(Suite.Name, Suite.Full)]
    public void Streams_neither_skip_nor_repeat_under_faults_and_a_seed_replays()
    {
        var lost = 0;
        var options = new GrainSimulationOptions { Splits = 1, Merges = 1, RecordsCrashes = true };
        var seeds = Sweep.Seeds(usual: 8, large: 300, quick: 4);
        GrainSimulation.Check(Kinds, ScenarioAsync, seeds, options);
        Assert.True(lost > 0, "No fault ended an activation.");
        Assert.Equal(GrainSimulation.Run(1, Kinds, ScenarioAsync).TraceHash, GrainSimulation.Run(1, Kinds, ScenarioAsync).TraceHash);

        async Task ScenarioAsync(GrainCluster cluster)
        {
            var (ticker, range, drawn) = (cluster.Client().Ticker("a"), new List<int>(), new List<int>());
            while (range.Count < 100) range.AddRange(await ReadAsync(ticker.Range(range.Count, 100)));
            Assert.Equal(Enumerable.Range(0, 100), range);
            while (drawn.Count < 30)
            {
                var numbers = await ReadAsync(ticker.Draw(30));
                Assert.Equal(Enumerable.Range(numbers.FirstOrDefault(), numbers.Count), numbers);
                drawn.AddRange(numbers);
            }

            await cluster.HealAsync();
            Assert.Equal(drawn.Distinct().Order(), drawn);
            Assert.InRange(drawn[^1], 30, cluster.State<TickerState>("ticker", "a").Drawn.Value);
        }

        async Task<List<int>> ReadAsync(IAsyncEnumerable<int> stream)
        {
            var items = new List<int>();
            try
            {
                await foreach (var item in stream) items.Add(item);
            }
            catch (Exception e) when (e is GrainStreamLostException or GrainCallException { IsTransient: true })
            {
                if (e is GrainStreamLostException) lost++;
            }

            return items;
        }
    }

    static GrainKinds Kinds(TimeProvider time) => new GrainKinds().Add("ticker", () => new TickerGrain(time));

    static async Task<GrainCallException> FailsAsync<T>(IAsyncEnumerable<T> stream, string text)
    {
        var error = await Assert.ThrowsAsync<GrainCallException>(async () => await stream.ToListAsync());
        Assert.Contains(text, error.Message, StringComparison.Ordinal);
        return error;
    }

    /// <summary>Discards the reply of each call, and sends it again as a new call, for which the session has no stored reply.</summary>
    sealed class Twice(IGrainCaller next) : IGrainCaller
    {
        public async Task<TReply> CallAsync<TMessage, TReply>(
            GrainMethod<TMessage, TReply> method, string kind, string identity, TMessage message, CancellationToken ct)
        {
            await next.CallAsync(method, kind, identity, message, ct);
            return await next.CallAsync(method, kind, identity, message, ct);
        }
    }
}
