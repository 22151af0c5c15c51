using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Storage;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;
using ActorCluster.Simulation.Groups;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Engine.Tests.Grains;

/// <summary>Committed messages and reminders survive outages and deployments. Each run's oracle accounts for every one of them.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class DeadLetterSimulationTests
{
    const int Shops = 6;

    static readonly int Seeds = Sweep.Seeds(usual: 2, large: 60, quick: 1);

    static readonly GrainSimulationOptions Calm = new() { Nodes = 3, Partitions = 2, Faults = [] };

    static readonly GrainSimulationOptions Stormy = new()
    {
        RecordsCrashes = true,
        Partitions = 2,
        Splits = 4,
        Merges = 3,
        Grains = new GrainOptions { DeadLetterAfter = TimeSpan.FromMilliseconds(300), MaxDeadLetterBytes = 12_000 },
    };

    [Fact]
    public void Through_faults_splits_and_merges_everything_takes_effect_once_or_is_discarded()
    {
        var coverage = new Coverage();
        string[] expected =
        [
            "message dead-lettered", "reminder dead-lettered", "dead letter retried", "dead letter discarded", "messages renumbered",
            "partition split", "partitions merged",
        ];

        // Not every schedule has the rare events, so further seeds run until all have occurred.
        for (var seed = 1; seed <= Seeds || (seed <= Seeds + 10 && !expected.All(HasOccurred)); seed++)
            coverage.Add(RunOutage((ulong)seed, Stormy).Coverage);
        Assert.All(expected, what => Assert.True(HasOccurred(what), what));

        bool HasOccurred(string what) => coverage.Counts.GetValueOrDefault(what) > 0;
    }

    [Theory]
    [InlineData(true, "was dropped: it was committed")]
    [InlineData(false, "a tick of reminder")]
    public void Dropping_instead_of_dead_lettering_is_detected(bool dropsMessages, string finding)
    {
        var mail = new MailServer();
        var options = Calm with { Grains = Stormy.Grains, TamperCommand = command => Dropping(command, dropsMessages) };
        var found = Assert.Throws<GrainSimulationException>(() => GrainSimulation.Run(1, _ => Version(2, mail), async cluster =>
        {
            await OrderAsync(cluster, 0);
            await Wait(cluster, 5_000);
        }, options));
        Assert.Contains(finding, found.Message, StringComparison.Ordinal);
    }

    /// <summary>Version 2 has a new kind, a new method and a new state version. A failing handler would become a dead letter within 300 ms.</summary>
    [Fact]
    public void A_rollout_a_rollback_and_another_rollout_lose_nothing_and_make_no_dead_letters()
    {
        var mail = new MailServer { IsUp = true };
        var coverage = GrainSimulation.Check(_ => Version(1, mail), async cluster =>
        {
            foreach (var version in new[] { 2, 1, 2 })
            {
                for (var node = 0; node < cluster.NodeCount; node++)
                {
                    await cluster.DeployAsync(node, Version(version, mail));
                    await Task.WhenAll(Enumerable.Range(0, Shops).Select(shop => OrderAsync(cluster, shop)));
                    await Wait(cluster, 700);
                }
            }

            await DrainAsync(cluster, () => Enumerable.Range(0, Shops).All(shop => Totals(cluster, shop) is var t && t.Reminded == t.Orders));
            Assert.Empty(cluster.DeadLetters);
            Assert.All(Enumerable.Range(0, Shops).Select(shop => Totals(cluster, shop)), t => Assert.Equal(t.Orders, t.Mailed));
            Assert.True(Enumerable.Range(0, Shops).Sum(shop => cluster.State<Int64Value>("audit", $"audit {shop}").Value) > 0);
        }, Seeds, Stormy with { Nodes = 3 });
        Assert.Equal(9 * Seeds, coverage.Counts["node redeployed"]);
    }

    [Fact]
    public void Sends_to_a_new_kind_wait_for_85_seconds_until_one_node_of_three_has_it()
    {
        var mail = new MailServer { IsUp = true };
        GrainSimulation.Run(1, _ => Version(1, mail), async cluster =>
        {
            for (var i = 0; i < 22; i++) await cluster.Client().CallAsync<Empty>("shop", $"shop {i}", new StringValue { Value = $"audit {i}" });
            await Wait(cluster, 85_000);
            var waiting = Assert.Single((await cluster.Operator().GetSummaryAsync()).Delayed);
            Assert.Equal((DelayReason.AwaitsDeployment, "audit", (ulong)cluster.Sent.Count), (waiting.Reason, waiting.Kind, waiting.Messages));

            await cluster.DeployAsync(0, Version(2, mail));
            await cluster.HealAsync();
            Assert.All(Enumerable.Range(0, 22), i => Assert.Equal(1, cluster.State<Int64Value>("audit", $"audit {i}").Value));
        }, Calm);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_mail_server_that_is_down_or_hangs_for_minutes_costs_neither_a_message_nor_a_reminder(bool hangs)
    {
        var mail = new MailServer { Hangs = hangs };
        GrainSimulation.Run(1, time => Version(2, mail, time), async cluster =>
        {
            await OrderAsync(cluster, 0);
            await Wait(cluster, hangs ? 120_000 : 75_000);
            Assert.Equal(["", "follow-up 1"], cluster.DeadLetters.Select(letter => letter.Reminder).Order());
            Assert.Equal((1, 0, 0, 1), Totals(cluster, 0));

            // The message fails again after a retry. It returns to the queue, and its sender is not notified a second time.
            var first = cluster.DeadLetters.Single(letter => letter.Reminder.Length == 0);
            Assert.True(await cluster.Operator().RetryAsync(first.Id));
            await cluster.HealAsync();
            Assert.NotEqual(first.Id, cluster.DeadLetters.Single(letter => letter.WasRetried).Id);

            mail.IsUp = true;
            foreach (var letter in cluster.DeadLetters) Assert.True(await cluster.Operator().RetryAsync(letter.Id));
            await cluster.HealAsync();
            Assert.Equal((1, 1, 1, 1), Totals(cluster, 0));
        }, Calm with { Partitions = 1, Grains = Calm.Grains with { BackgroundTimeout = TimeSpan.FromSeconds(5) } });
    }

    [Fact]
    public void A_full_backlog_rejects_the_senders_turn_with_the_cause_and_no_other_turn()
    {
        var mail = new MailServer { IsUp = true };
        GrainSimulation.Run(1, _ => Version(1, mail), async cluster =>
        {
            Task<Empty> AuditAsync() => cluster.Client().CallAsync<Empty>("shop", "shop 0", new StringValue { Value = "audit 0" });
            for (var i = 0; i < 2; i++) await AuditAsync();
            await Wait(cluster, 3_000);
            var rejected = await Assert.ThrowsAnyAsync<RequestFailedException>(AuditAsync);
            Assert.Equal(2, cluster.Sent.Count);
            Assert.Contains("rejects new messages for kind 'audit'", rejected.Message, StringComparison.Ordinal);
            await cluster.Client().CallAsync<Empty>("shop", "shop 0", new Empty());

            for (var node = 0; node < 3; node++) await cluster.DeployAsync(node, Version(2, mail));
            await cluster.HealAsync();
            await AuditAsync();
        }, Calm with { Partitions = 1, Grains = new GrainOptions { MaxBacklogBytes = 1_000 } });
    }

    [Fact]
    public void Topic_events_and_undelivered_notices_are_kept_like_other_messages() => GrainSimulation.Run(
        1, _ => new GrainKinds().Add<BrokenGrain>("broken"), async cluster =>
        {
            await cluster.Client().SubscribeAsync("news", "broken", "reader");
            await cluster.Client().PublishAsync("news", new StringValue());
            await cluster.Client().CallAsync<Empty>("broken", "sender", new Empty());
            await cluster.HealAsync();
            Assert.Equal(
                [("news", "reader", "StringValue"), ("receiver", "sender", "Undelivered"), ("sender", "receiver", "StringValue")],
                cluster.DeadLetters.Select(letter => (letter.SenderIdentity, letter.Identity, letter.MessageType.Split('.')[^1])).Order());
        }, Calm with { Grains = Stormy.Grains });

    [Fact]
    public void A_typed_call_keeps_its_arguments_through_the_queue() => GrainSimulation.Run(
        1, _ => new GrainKinds().Add<PlayerGrain>("player"), async cluster =>
        {
            await cluster.Client().Player("ann").Pass("bob", 2);
            await cluster.Client().Player("ann").Pass("bob", -7);
            await cluster.HealAsync();
            var first = Assert.Single(cluster.DeadLetters);
            Assert.Contains("-7", (await cluster.Operator().GetAsync(first.Id))!.MessageJson, StringComparison.Ordinal);
            Assert.True(await cluster.Operator().RetryAsync(first.Id));
            await cluster.HealAsync();
            var second = Assert.Single(cluster.DeadLetters);
            Assert.Equal((first.Message, typeof(ArgumentOutOfRangeException).FullName), (second.Message, second.Failure.Exception.Type));
        }, Calm with { Grains = Stormy.Grains });

    static GrainSimulationReport RunOutage(ulong seed, GrainSimulationOptions options)
    {
        var mail = new MailServer();
        return GrainSimulation.Run(seed, _ => Version(2, mail), async cluster =>
        {
            var mayDiscard = true;
            for (var round = 0; round < 6; round++)
            {
                mail.IsUp = round == 3;
                await Task.WhenAll(Enumerable.Range(0, Shops).Select(shop => OrderAsync(cluster, shop))
                    .Append(OperateAsync(6)).Append(OperateAsync(7)));
                await Wait(cluster, 1_000);
            }

            (mail.IsUp, mayDiscard) = (true, false);
            await cluster.HealAsync();
            for (; cluster.DeadLetters.Count > 0; await cluster.HealAsync()) await OperateAsync(6);
            Assert.All(Enumerable.Range(0, Shops).Select(shop => Totals(cluster, shop)),
                t => Assert.True(t.Mailed <= t.Orders && t.Reminded <= t.Orders));

            // Two operators work on the same letters at the same time.
            async Task OperateAsync(int client)
            {
                try
                {
                    foreach (var letter in (await cluster.Operator(client).ListAsync(limit: 5)).Letters)
                    {
                        if (mayDiscard && cluster.Random.Next(3) == 0) await cluster.Operator(client).DiscardAsync(letter.Id);
                        else await cluster.Operator(client).RetryAsync(letter.Id);
                    }
                }
                catch (RequestFailedException e) when (e.IsTransient || e.Error == ErrorCode.SessionExpired)
                {
                    // The oracle sees in the log whether the request took effect.
                }
            }
        }, options);
    }

    /// <summary>Does what the previous release did with messages or ticks that kept failing.</summary>
    static ByteString Dropping(ByteString bytes, bool messages)
    {
        var command = PartitionCommand.Parser.ParseFrom(bytes);
        if (command.Part is not { Part: GrainStatePart.PartName } part || GrainCommand.Parser.ParseFrom(part.Payload).Progress is not { } progress)
            return bytes;
        foreach (var channel in progress.Channels.Where(_ => messages))
        {
            channel.GivenUp.Add(channel.Dead.Select(dead => new GivenUp { Sequence = dead.Sequence }));
            channel.Dead.Clear();
        }

        if (!messages) progress.Moved.Add(progress.DeadTicks.Select(dead => new MovedReminder { Grain = dead.Grain, Tick = dead.Tick }));
        part.Payload = new GrainCommand { Progress = progress }.ToByteString();
        return command.ToByteString();
    }

    static Task Wait(GrainCluster cluster, int milliseconds) => Task.Delay(TimeSpan.FromMilliseconds(milliseconds), cluster.Time);

    static async Task DrainAsync(GrainCluster cluster, Func<bool> isDone)
    {
        await cluster.HealAsync();
        for (; !isDone(); await cluster.HealAsync()) await Wait(cluster, 1_000);
    }

    static async Task OrderAsync(GrainCluster cluster, int shop)
    {
        try
        {
            await cluster.Client(shop).CallAsync<Empty>("shop", $"shop {shop}", new Empty());
        }
        catch (RequestFailedException)
        {
            // The state shows whether the order was committed.
        }
    }

    static (long Orders, long Mailed, long Reminded, long Undelivered) Totals(GrainCluster cluster, int shop)
    {
        var events = cluster.State<FieldMask>("shop", $"shop {shop}").Paths;
        var mailed = cluster.State<Int64Value>("mailer", $"mailer of shop {shop}").Value;
        return (events.Count(e => e == "order"), mailed, events.Count(e => e == "reminded"), events.Count(e => e == "undelivered"));
    }

    static GrainKinds Version(int version, MailServer mail, TimeProvider? time = null)
    {
        var kinds = new GrainKinds().Add("shop", () => new ShopGrain(version, mail, time));
        if (version == 1) return kinds.Add("mailer", () => new MailerGrain(version, mail, time));
        return kinds
            .Add("mailer", () => new MailerGrain(version, mail, time), new GrainKindOptions { StateVersion = 1, Migrate = (_, state) => state })
            .Add<AuditGrain>("audit");
    }

    sealed class MailServer
    {
        public bool IsUp { get; set; }

        public bool Hangs { get; init; }

        public Task SendAsync(TimeProvider? time, CancellationToken ct) =>
            IsUp ? Task.CompletedTask : Hangs ? Task.Delay(TimeSpan.FromHours(1), time!, ct) : throw new IOException("the mail server is down");
    }

    /// <summary>
    /// Each order sends an email and sets a reminder. In version 2 these use methods that version 1 lacks, and the order is audited.
    /// </summary>
    sealed class ShopGrain : ReplicatedGrain<FieldMask>
    {
        public ShopGrain(int version, MailServer mail, TimeProvider? time)
        {
            On<Empty>(_ =>
            {
                State.Paths.Add("order");
                var number = State.Paths.Count(e => e == "order");
                IMessage message = version == 1 ? new Int32Value { Value = number } : new Int64Value { Value = number };
                Send("mailer", $"mailer of {Identity}", message);
                Remind($"follow-up {number}", TimeSpan.FromMilliseconds(500), message);
                if (version == 2) Send("audit", Identity.Replace("shop", "audit", StringComparison.Ordinal), new Empty());
            });
            On<StringValue>(audit => Send("audit", audit.Value, new Empty()));
            On<Undelivered>(_ => State.Paths.Add("undelivered"));
            On<Int32Value>((_, ct) => FollowUpAsync(ct));
            if (version == 2) On<Int64Value>((_, ct) => FollowUpAsync(ct));

            async Task FollowUpAsync(CancellationToken ct)
            {
                await mail.SendAsync(time, ct);
                State.Paths.Add("reminded");
            }
        }
    }

    sealed class MailerGrain : ReplicatedGrain<Int64Value>
    {
        public MailerGrain(int version, MailServer mail, TimeProvider? time)
        {
            On<Int32Value>((_, ct) => MailAsync(ct));
            if (version == 2) On<Int64Value>((_, ct) => MailAsync(ct));

            async Task MailAsync(CancellationToken ct)
            {
                await mail.SendAsync(time, ct);
                State.Value++;
            }
        }
    }

    sealed class BrokenGrain : ReplicatedGrain<Empty>
    {
        public BrokenGrain()
        {
            On<Empty>(_ => Send("broken", "receiver", new StringValue()));
            On<StringValue>(_ => Fail());
            On<Undelivered>(_ => Fail());
        }

        static void Fail() => throw new InvalidOperationException("the handler is broken");
    }

    sealed class AuditGrain : ReplicatedGrain<Int64Value>
    {
        public AuditGrain() => On<Empty>(_ => { State.Value++; });
    }
}
