using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Engine.Tests.Topics;

[Trait(Suite.Name, Suite.Full)]
public sealed class KeyedTopicTests : RuleTest
{
    static readonly KeyedTopic Topic = new("postings") { Shards = 1, MaxShardBytes = 1024 * 1024, Retention = TimeSpan.FromMinutes(2) };

    static readonly string Large = new('x', 60_000);

    bool _isRepaired;

    public KeyedTopicTests() => Options = Options with { Grains = new() { DeadLetterAfter = TimeSpan.FromSeconds(1), MaxBacklogBytes = 200_000 } };

    TopicOperations Operator => new(Client);

    [Fact]
    [Trait(Suite.Name, Suite.Full)]
    public void A_hot_key_gets_batches_and_more_keys_than_the_window_all_get_their_events() => Run(AddView, async () =>
    {
        var events = Enumerable.Range(0, 2_400).Select(i => new KeyedEvent(i % 4 == 0 ? "hot" : $"k{i}", new Posting("test", i)));
        await Client.PublishAsync(Topic, events);
        await UntilAsync(status => status.Subscriptions[0].Lag == 0);
        Assert.Equal(Enumerable.Range(0, 600).Select(i => 4 * i), NumbersOf("view", "hot"));
        Assert.InRange(Cluster.State<ViewState>("view", "hot").Batches, 1, 20);
        Assert.All(Enumerable.Range(0, 2_400).Where(i => i % 4 > 0), i => Assert.Equal([i], NumbersOf("view", $"k{i}")));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_failing_event_parks_only_its_key_until_an_operator_retries_or_skips_it(bool skips) => Run(AddPicky, async () =>
    {
        await Client.PublishAsync(Topic, Postings("a", 1, 2, -3, 4).Concat(Postings("b", 5)));
        var status = await UntilAsync(status => status.Parked.Count > 0);
        var parked = Assert.Single(status.Parked);
        Assert.Equal(("a", 3ul, 2ul), (parked.Key, parked.Position, status.Subscriptions[0].Lag));
        Assert.Contains("The number is negative.", parked.Failure, StringComparison.Ordinal);
        Assert.Equal([1, 2, 5], NumbersOf("picky", "a").Concat(NumbersOf("picky", "b")));
        Assert.Contains("topic_keys_parked", WarningsOf(), StringComparison.Ordinal);
        Assert.Empty(Cluster.DeadLetters);

        await AssertRefusedAsync("parked at position 3", () => Operator.SkipAsync(Topic.Name, "picky", "a", 4));
        await AssertRefusedAsync("not parked", () => Operator.RetryAsync(Topic.Name, "picky", "b"));
        _isRepaired = !skips;
        await (skips ? Operator.SkipAsync(Topic.Name, "picky", "a", 3) : Operator.RetryAsync(Topic.Name, "picky", "a"));
        await UntilAsync(status => status.Subscriptions[0].Lag == 0);
        Assert.Equal(skips ? [1, 2, 4] : [1, 2, -3, 4], NumbersOf("picky", "a"));
        Assert.Empty(WarningsOf());
    });

    [Fact]
    public void A_stalled_subscription_delays_no_other_and_then_makes_publishers_wait() => Run(kinds => AddView(AddPicky(kinds)), async () =>
    {
        await Client.PublishAsync(Topic, Postings("a", -1));
        for (var i = 0; i < 14; i++) await Client.Poster("p").Post("a", padding: Large.Length);
        await UntilAsync(status => status is { Events: 15 } && status.Subscriptions.Single(s => s.Kind == "view").Lag == 0);
        Assert.Contains("topic_nearly_full", WarningsOf(), StringComparison.Ordinal);

        for (var i = 0; i < 6; i++) await Client.Poster("p").Post("a", padding: Large.Length);
        await Delay(200_000);
        var full = await Assert.ThrowsAnyAsync<RequestFailedException>(() => Client.PublishAsync(Topic, "b", new Posting("test", 0, Large)));
        Assert.Contains("is full", full.Message, StringComparison.Ordinal);
        Assert.Equal(18ul, (await Operator.GetStatusAsync(Topic.Name)).Events);

        await Operator.SkipAsync(Topic.Name, "picky", "a", 1);
        await Cluster.HealAsync();
        Assert.Equal(Enumerable.Range(0, 20), NumbersOf("picky", "a"));
        Assert.Empty(Cluster.DeadLetters);
    });

    [Fact]
    public void A_full_topic_does_not_stop_the_publishers_of_another()
    {
        var full = new KeyedTopic("full") { Shards = 2, MaxShardBytes = Topic.MaxShardBytes };
        Options = Options with { Partitions = 1 };
        Run(AddKinds, async () =>
        {
            foreach (var key in Enumerable.Range(0, 20).Select(i => $"{i}").DistinctBy(full.ShardOf))
                await AssertRefusedAsync("backlog limit", () => FillAsync(key));
            await Delay(60_000);

            await Client.Poster("p").Post("a");

            _isRepaired = true;
            foreach (var parked in (await Operator.GetStatusAsync(full.Name)).Parked) await Operator.RetryAsync(full.Name, "stuck", parked.Key);
            await Cluster.HealAsync();
            Assert.Equal([0], NumbersOf("picky", "a"));
        });

        GrainKinds AddKinds(GrainKinds kinds) => AddPicky(kinds)
            .Add("filler", () => new PosterGrain(full))
            .Add("stuck", () => new ViewGrain(full, _ => _isRepaired ? Task.CompletedTask : throw new InvalidDataException("It is stuck.")));

        async Task FillAsync(string key)
        {
            for (var i = 0; i < 100; i++)
            {
                await Client.GetGrain<IPoster>("p", kind: "filler").Post(key, padding: Large.Length);
                await Delay(200);
            }
        }
    }

    [Fact]
    public void A_subscriber_can_publish_to_its_own_full_topic() => Run(kinds => kinds.Add("echo", () => new Echo(() => Delay(1_000))), async () =>
    {
        await Client.PublishAsync(Topic, Enumerable.Repeat(new KeyedEvent("a", new Posting("test", 1, Large)), 17));
        await UntilAsync(_ => Cluster.State<Money>("echo", "a").Cents == 17 + 27);
    });

    [Fact]
    public void The_reader_of_a_quiet_key_resumes_after_other_keys_were_trimmed() => Run(async () =>
    {
        await Client.PublishAsync(Topic, Postings("quiet", 1));
        await Client.PublishAsync(Topic, Enumerable.Repeat(new KeyedEvent("busy", new Posting("test", 0, Large)), 30));
        await Client.PublishAsync(Topic, Postings("quiet", 2));

        Assert.Equal(2, (await Client.ReadTopicAsync<Posting>(Topic, "quiet", from: 2).FirstAsync()).Value.Number);
        foreach (var (key, from) in new[] { ("quiet", 1ul), ("busy", 2ul) })
            await Assert.ThrowsAsync<TopicPositionException>(() => Client.ReadTopicAsync<Posting>(Topic, key, from).FirstAsync().AsTask());
    });

    [Fact]
    public void Events_are_trimmed_by_size_and_time_whatever_readers_do() => Run(async () =>
    {
        await Client.PublishAsync(Topic, Postings("a", 1));
        await using var stalled = Client.ReadTopicAsync<Posting>(Topic, shard: 0, from: 1).GetAsyncEnumerator();
        Assert.True(await stalled.MoveNextAsync());
        await Client.PublishAsync(Topic, Enumerable.Range(2, 30).Select(i => new KeyedEvent(i % 2 == 0 ? "a" : "ab", new Posting("test", i, Large))));
        Assert.Equal(24ul, (await Assert.ThrowsAsync<TopicPositionException>(() => stalled.MoveNextAsync().AsTask())).FirstPosition);
        Assert.Equal([24, 26, 28, 30], await Client.ReadTopicAsync<Posting>(Topic, "a", from: 24).Take(4).Select(e => e.Value.Number).ToListAsync());
        await Delay(181_000);
        Assert.Equal(0ul, (await Operator.GetStatusAsync(Topic.Name)).Bytes);
    });

    [Fact]
    public void A_shorter_retention_applies_only_after_the_events_of_the_longer_one_have_expired() => Run(async () =>
    {
        var brief = new KeyedTopic(Topic.Name) { Shards = 1, Retention = TimeSpan.FromSeconds(1) };
        await Client.PublishAsync(Topic, Postings("a", 1, 2, 3));
        await Delay(5_000);
        await Client.PublishAsync(brief, Postings("a", 4));
        await Delay(100_000);
        Assert.Equal(4ul, (await Operator.GetStatusAsync(Topic.Name)).Events);

        await Delay(100_000);
        await Client.PublishAsync(brief, Postings("a", 5));
        await Delay(5_000);
        Assert.Equal(0ul, (await Operator.GetStatusAsync(Topic.Name)).Events);
    });

    [Fact]
    public void A_publisher_with_a_smaller_size_removes_no_event_of_another() => Run(async () =>
    {
        var roomy = new KeyedTopic(Topic.Name) { Shards = 1, Retention = Topic.Retention };
        await Client.PublishAsync(roomy, Enumerable.Range(0, 30).Select(i => new KeyedEvent("a", new Posting("test", i, Large))));
        await Client.PublishAsync(Topic, Postings("a", 30));
        Assert.Equal(31ul, (await Operator.GetStatusAsync(Topic.Name)).Events);
    });

    [Fact]
    public void A_rewind_skips_no_unhandled_event_and_names_the_oldest_time() => Run(AddPicky, async () =>
    {
        var start = Cluster.Time.GetUtcNow();
        await Client.PublishAsync(Topic, Postings("a", -1).Concat(Postings("b", 2)));
        await UntilAsync(status => status.Parked.Count > 0);
        var middle = Cluster.Time.GetUtcNow();
        await Client.PublishAsync(Topic, Postings("b", 3));
        await Operator.RewindAsync(Topic.Name, "picky", middle);
        await Delay(5_000);
        Assert.Equal([2, 3], NumbersOf("picky", "b"));

        _isRepaired = true;
        await Operator.RetryAsync(Topic.Name, "picky", "a");
        await UntilAsync(status => status.Subscriptions[0] is { Lag: 0, IsRewinding: false });
        Assert.Equal([-1, 3], NumbersOf("picky", "a").Concat(NumbersOf("picky", "b")));
        Assert.Equal(1u, Cluster.State<ViewState>("picky", "b").Generation);

        await Delay(181_000);
        var trimmed = await Assert.ThrowsAsync<ArgumentException>(() => Operator.RewindAsync(Topic.Name, "picky", start));
        Assert.Contains("retains all events only from", trimmed.Message, StringComparison.Ordinal);
    });

    [Fact]
    public void A_rollback_keeps_a_subscription_until_an_operator_removes_it() => Run(AddView, async () =>
    {
        await Client.PublishAsync(Topic, Postings("a", 1));
        await Cluster.HealAsync();
        await AssertRefusedAsync("still handles", () => Operator.RemoveAsync(Topic.Name, "view"));
        await Cluster.DeployAsync(0, new GrainKinds());
        await Client.PublishAsync(Topic, Postings("a", 2));
        await Delay(200_000);
        await Cluster.DeployAsync(0, AddView(new GrainKinds()));
        await UntilAsync(status => status.Subscriptions[0].Lag == 0);
        Assert.Equal([1, 2], NumbersOf("view", "a"));

        await Cluster.DeployAsync(0, new GrainKinds());
        await Operator.RemoveAsync(Topic.Name, "view");
        Assert.Empty((await Operator.GetStatusAsync(Topic.Name)).Subscriptions);
        await Cluster.DeployAsync(0, AddView(new GrainKinds()));
    });

    [Fact]
    public void Removing_a_subscription_also_ends_its_pending_deliveries() => Run(AddView, async () =>
    {
        await Client.PublishAsync(Topic, Postings("a", 1));
        await Cluster.HealAsync();
        await Cluster.DeployAsync(0, new GrainKinds());
        await Client.PublishAsync(Topic, Postings("a", 2));
        await Operator.RemoveAsync(Topic.Name, "view");
        await Delay(10_000);

        Assert.Empty(Cluster.Sent);
    });

    [Fact]
    public void An_event_of_an_unknown_type_parks_its_key_and_can_be_skipped() => Run(AddView, async () =>
    {
        await Client.PublishAsync(Topic, [.. Postings("a", 1), new KeyedEvent("a", new Money()), .. Postings("a", 3)]);
        var parked = Assert.Single((await UntilAsync(status => status.Parked.Count > 0)).Parked);
        Assert.Contains("Money", parked.Failure, StringComparison.Ordinal);

        await Operator.SkipAsync(Topic.Name, "view", "a", parked.Position);

        await Cluster.HealAsync();
        Assert.Equal([1, 3], NumbersOf("view", "a"));
    });

    [Fact]
    public void A_batch_that_was_published_in_part_has_an_unknown_outcome() => Run(AddPicky, async () =>
    {
        await Client.PublishAsync(Topic, Postings("a", -1));
        var events = Enumerable.Repeat(new KeyedEvent("b", new Posting("test", 1, Large)), 30);
        foreach (var expected in (OutcomeKind[])[OutcomeKind.Unknown, OutcomeKind.NotExecuted])
        {
            var full = await Assert.ThrowsAnyAsync<RequestFailedException>(() => Client.PublishAsync(Topic, events));
            Assert.Equal((expected, ErrorCode.Overloaded), (full.Outcome, full.Cause));
        }
    });

    [Fact]
    public void G12_A_batch_that_has_called_a_grain_is_divided_only_by_an_operator() => Run(kinds => kinds.Add<Closer>("closer"), async () =>
    {
        await Client.PublishAsync(Topic, Postings("a", 1, 2, 3));

        var parked = Assert.Single((await UntilAsync(status => status.Parked.Count > 0)).Parked);
        Assert.Contains("would repeat its grain calls", parked.Failure, StringComparison.Ordinal);
        Assert.Equal(3, await Probe("a").Balance());

        await Operator.RetryAsync(Topic.Name, "closer", "a");
        await UntilAsync(status => status.Subscriptions[0].Lag == 0);
        Assert.Equal(6, await Probe("a").Balance());
    });

    [Theory]
    [InlineData(3, 0)]
    [InlineData(int.MaxValue, 1)]
    public void G12_A_batch_that_throws_after_a_grain_call_is_retried_whole_with_the_first_reply(int failures, int parked)
    {
        var runs = 0;
        Run(kinds => kinds.Add("relay", () => new BatchRelay(ChargeAsync)), async () =>
        {
            await Client.PublishAsync(Topic, Postings("a", 1, 2, 3));

            var status = await UntilAsync(status => status.Parked.Count > 0 || status.Subscriptions[0].Lag == 0);
            Assert.Equal((3, parked), (await Probe("card").Balance(), status.Parked.Count));
            Assert.InRange(runs, 4, int.MaxValue);
        });

        async Task ChargeAsync(IGrainCaller grains, int events)
        {
            await grains.Probe("card").Add(events);
            if (++runs <= failures) throw new TimeoutException();
        }
    }

    [Fact]
    public void A_batch_does_not_succeed_with_a_payment_that_it_has_refunded()
    {
        var runs = 0;
        Run(kinds => kinds.Add("relay", () => new BatchRelay(ChargeAsync)), async () =>
        {
            await Client.PublishAsync(Topic, Postings("a", 1, 2, 3));

            var parked = Assert.Single((await UntilAsync(status => status.Parked.Count > 0)).Parked);
            Assert.Contains("omits a call", parked.Failure, StringComparison.Ordinal);
            Assert.Equal((3, 3), (await Probe("card").Balance(), await Probe("refunds").Balance()));
        });

        async Task ChargeAsync(IGrainCaller grains, int events)
        {
            await grains.Probe("card").Add(events);
            if (++runs > 1) return;
            await grains.Probe("refunds").Add(events);
            throw new TimeoutException();
        }
    }

    [Fact]
    public void A_batch_that_runs_differently_after_a_failover_parks_its_key_and_is_not_divided()
    {
        Options = Options with { Nodes = 3 };
        var runs = 0;
        Run(kinds => kinds.Add("relay", () => new BatchRelay(ChargeAsync)), async () =>
        {
            await Client.PublishAsync(Topic, Postings("a", 1, 2, 3));
            await Delay(10_000);

            Assert.Equal(3, await Probe("card").Balance());
            var parked = Assert.Single((await UntilAsync(status => status.Parked.Count > 0)).Parked);
            Assert.Contains("was not repeated", parked.Failure, StringComparison.Ordinal);
        });

        async Task ChargeAsync(IGrainCaller grains, int events)
        {
            await grains.Probe("card").Add(events + runs);
            if (++runs == 1) await Cluster.FailLeaderAsync("a");
        }
    }

    [Theory]
    [InlineData("delete", 7)]
    [InlineData("keep", 10)]
    [InlineData("send", 10)]
    public void A_batch_has_the_result_of_single_events_without_delay(string action, int expected)
    {
        Options = Options with { Grains = new() };
        Run(kinds => kinds.Add("tally", () => new Tally()), async () =>
        {
            await Client.PublishAsync(Topic, Enumerable.Range(1, 10).Select(i => new KeyedEvent("a", new Posting(action, i))));
            await Delay(10_000);

            Assert.Equal(expected, Cluster.State<Money>("tally", "a").Cents);
        });
    }

    [Theory]
    [InlineData(0.9)]
    [InlineData(1.0)]
    public void Handled_events_give_way_when_the_node_needs_memory(double used)
    {
        var memory = new MemoryBudget(1L << 30);
        var roomy = new KeyedTopic("roomy") { Shards = 1 };
        Options = Options with { Memory = () => memory };
        Run(async () =>
        {
            await Client.PublishAsync(roomy, Enumerable.Repeat(new KeyedEvent("a", new Posting("test", 1, Large)), 30));
            await Delay(70_000);
            Assert.Equal(30ul, (await Operator.GetStatusAsync(roomy.Name)).Events);

            memory.State.Measured((long)(used * memory.State.Limit));
            await Delay(70_000);

            Assert.Equal(4ul, (await Operator.GetStatusAsync(roomy.Name)).Events);
        });
    }

    [Fact]
    public void A_first_publisher_cannot_choose_another_number_of_shards_than_the_subscribers() => Run(AddView, async () =>
    {
        await AssertRefusedAsync("has 1 shards, not 8", () => Client.PublishAsync(new KeyedTopic(Topic.Name), Postings("a", 1)));

        await Client.PublishAsync(Topic, Postings("a", 2));
    });

    [Fact]
    public void A_stateless_worker_and_a_transactional_handler_can_subscribe()
    {
        var sunk = new List<int>();
        Run(kinds => kinds.Add("sink", () => new Sink(sunk), new() { Workers = 1 }).Add<Payer>("payer"), async () =>
        {
            for (var i = 1; i <= 3; i++) await Client.PublishAsync(Topic, "a", new Posting("test", i));
            await UntilAsync(status => status.Subscriptions.All(s => s.Lag == 0));
            Assert.Equal([1, 2, 3], sunk);
            Assert.Equal(6, await Probe("a").Balance());
        });
    }

    [Fact]
    public void Another_number_of_shards_and_a_recreated_source_are_rejected() => Run(async () =>
    {
        var source = await TopicSource.OpenAsync(Client, Topic, "broker", "first");
        await source.PublishAsync([(7, new KeyedEvent("a", new Posting("test", 1)))]);
        Assert.Equal(8ul, (await TopicSource.OpenAsync(Client, Topic, "broker", "first")).NextOffset);
        await AssertRefusedAsync("was recreated", () => TopicSource.OpenAsync(Client, Topic, "broker", "second"));

        var wider = new KeyedTopic(Topic.Name) { Shards = 2 };
        foreach (var key in Enumerable.Range(0, 20).Select(i => $"{i}").DistinctBy(wider.ShardOf))
            await AssertRefusedAsync("has 1 shards, not 2", () => Client.PublishAsync(wider, key, new Posting("test", 2)));
    });

    [Fact]
    public void Moving_an_offset_stops_earlier_consumers_and_must_reach_every_shard() => Run(async () =>
    {
        var (feed, operations) = (new KeyedTopic("feed") { Shards = 2 }, new TopicOperations(Client));
        var posting = new KeyedEvent("a", new Posting("test", 1));
        var earlier = await OpenAsync();
        await earlier.PublishAsync([(7, posting)]);

        Assert.Equal(8ul, await operations.SeekAsync(feed.Name, "broker", 20));
        await AssertRefusedAsync("has moved the offset", () => earlier.PublishAsync([(8, posting)]));
        Assert.Equal(20ul, (await OpenAsync()).NextOffset);

        var interrupted = new TopicSourceSeek { Name = "broker", State = new() { Incarnation = "first", NextOffset = 7, Generation = 2 } };
        await Cluster.Client().CallAsync<Google.Protobuf.WellKnownTypes.Empty>("topic-shard", "feed/1", interrupted);
        await AssertRefusedAsync("only some shards", OpenAsync);
        await operations.SeekAsync(feed.Name, "broker", 7);
        await (await OpenAsync()).PublishAsync([(7, posting)]);
        Assert.Equal(2ul, (await operations.GetStatusAsync(feed.Name)).Events);
        Assert.Equal(3u, (await OpenAsync()).Generation);

        Task<TopicSource> OpenAsync() => TopicSource.OpenAsync(Client, feed, "broker", "first");
    });

    [Theory]
    [InlineData(20ul, null, null)]
    [InlineData(3ul, null, 0u)]
    [InlineData(3ul, "second", null)]
    public void A_seek_that_is_repeated_after_the_consumers_have_continued_is_rejected(ulong offset, string? incarnation, uint? generation) =>
        Run(async () =>
        {
            var (operations, posting) = (new TopicOperations(Client), new KeyedEvent("a", new Posting("test", 1)));
            await (await TopicSource.OpenAsync(Client, Topic, "broker", "first")).PublishAsync([(7, posting)]);
            await SeekAsync();
            await (await OpenAsync()).PublishAsync([(offset, posting)]);

            var rejection = await Assert.ThrowsAsync<ArgumentException>(SeekAsync);

            Assert.Contains("--generation 1", rejection.Message, StringComparison.Ordinal);
            Assert.Equal(offset + 1, (await OpenAsync()).NextOffset);

            Task SeekAsync() => operations.SeekAsync(Topic.Name, "broker", offset, incarnation, generation);
            Task<TopicSource> OpenAsync() => TopicSource.OpenAsync(Client, Topic, "broker", incarnation ?? "first");
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Skipping_records_does_not_duplicate_those_of_an_interrupted_append(bool hasFailedBefore) => Run(async () =>
    {
        var (feed, operations) = (new KeyedTopic("feed") { Shards = 2 }, new TopicOperations(Client));
        var interrupted = new TopicAppend
        {
            Settings = new() { Shards = 2, RetentionMs = 60_000, MaxShardBytes = (uint)feed.MaxShardBytes },
            Source = new() { Name = "broker", Incarnation = "first", To = 20 },
        };
        await Cluster.Client().CallAsync<TopicPublished>("topic-shard", $"feed/{feed.ShardOf("a")}", interrupted);

        if (hasFailedBefore)
        {
            var moved = new TopicSourceState { Incarnation = "first", NextOffset = 15, SkippedTo = 15, Generation = 1 };
            var seek = new TopicSourceSeek { Name = "broker", State = moved };
            await Cluster.Client().CallAsync<Google.Protobuf.WellKnownTypes.Empty>("topic-shard", $"feed/{1 - feed.ShardOf("a")}", seek);
        }
        else Assert.Equal(0ul, await operations.SeekAsync(feed.Name, "broker", 15));

        // The reply of a seek that has reached every shard can be lost too.
        await operations.SeekAsync(feed.Name, "broker", 15);
        var source = await TopicSource.OpenAsync(Client, feed, "broker", "first");
        Assert.Equal(15ul, source.NextOffset);
        await source.PublishAsync([(19, new KeyedEvent("a", new Posting("test", 1))), (20, new KeyedEvent("a", new Posting("test", 2)))]);
        Assert.Equal(1ul, (await operations.GetStatusAsync(feed.Name)).Events);
    });

    [Fact]
    public void A_waiting_reader_of_a_plain_topic_survives_a_burst_whose_history_then_expires() => Run(async () =>
    {
        var reading = Client.ReadTopicAsync<Posting>("plain", from: 1).Take(50).Select(e => e.Position).ToListAsync();
        await InParallel(50, i => Client.PublishAsync("plain", new Posting("test", i, new string('x', 10_000))));
        Assert.Equal(Enumerable.Range(1, 50).Select(i => (ulong)i), await reading);
        Assert.Equal(50, await Client.ReadTopicAsync("plain", from: 1).Take(50).CountAsync());
        await Delay(181_000);
        var expired = await Assert.ThrowsAsync<TopicPositionException>(() => Client.ReadTopicAsync("plain", from: 1).FirstAsync().AsTask());
        Assert.Equal(38ul, expired.FirstPosition);
    });

    static GrainKinds AddView(GrainKinds kinds) => kinds.Add("view", () => new ViewGrain(Topic));

    static IEnumerable<KeyedEvent> Postings(string key, params int[] numbers) => numbers.Select(n => new KeyedEvent(key, new Posting("test", n)));

    static async Task AssertRefusedAsync(string reason, Func<Task> call) =>
        Assert.Contains(reason, (await Assert.ThrowsAnyAsync<RequestFailedException>(call)).Message, StringComparison.Ordinal);

    GrainKinds AddPicky(GrainKinds kinds) => kinds.Add("poster", () => new PosterGrain(Topic)).Add("picky", () => new ViewGrain(Topic, events =>
        _isRepaired || events.All(e => e.Value.Number >= 0) ? Task.CompletedTask : throw new InvalidDataException("The number is negative.")));

    IEnumerable<int> NumbersOf(string kind, string key) => Cluster.State<ViewState>(kind, key).Postings.Select(posting => posting.Number);

    async Task<TopicStatus> UntilAsync(Func<TopicStatus, bool> holds)
    {
        while (true)
        {
            await Delay(500);
            if (await Operator.GetStatusAsync(Topic.Name) is var status && holds(status)) return status;
        }
    }

    sealed class Sink : Grain<Money>
    {
        public Sink(List<int> sunk) => OnEvents<Posting>(Topic, events => sunk.AddRange(events.Select(e => e.Value.Number)));
    }

    sealed class Echo : Grain<Money>
    {
        public Echo(Func<Task> work) => OnEvents<Posting>(Topic, async events =>
        {
            await work();
            foreach (var posting in events.Select(e => e.Value))
            {
                // The first nine events have three echoes each, which is more than the shard and the outbox can hold together.
                for (var i = State.Cents++ < 9 ? 3 : 0; i > 0; i--) Publish(Topic, Identity, posting);
            }
        });
    }

    sealed class Tally : Grain<Money>
    {
        public Tally() => OnEvents<Posting>(Topic, events =>
        {
            foreach (var posting in events.Select(e => e.Value))
            {
                State.Cents++;
                for (var i = 0; i < 101 && posting.Origin == "send"; i++) Send("counter", "a", new CounterAdd { Amount = 1 });
                if (posting is { Origin: "delete", Number: 3 }) DeleteState();
                if (posting is not { Origin: "keep", Number: 3 }) continue;
                KeepChanges();
                throw new InvalidDataException("The event is counted, but invalid.");
            }
        });
    }

    sealed class Closer : Grain<Money>
    {
        public Closer() => OnEvents<Posting>(Topic, async events =>
        {
            await Grains.Probe(Identity).Add(events.Count);
            DeleteState();
        });
    }

    sealed class BatchRelay : Grain<Money>
    {
        public BatchRelay(Func<IGrainCaller, int, Task> handle) => OnEvents<Posting>(Topic, events => handle(Grains, events.Count));
    }

    sealed class Payer : Grain<Money>
    {
        public Payer() => OnEvents<Posting>(Topic, [Transaction] (events) => Grains.Probe(Identity).Add(events.Sum(e => e.Value.Number)));
    }
}
