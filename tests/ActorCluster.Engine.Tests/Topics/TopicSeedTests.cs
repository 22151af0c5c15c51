using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;
using ActorCluster.Grains.Storage;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;
using Google.Protobuf;

namespace ActorCluster.Engine.Tests.Topics;

/// <summary>
/// Checks the invariants of keyed topics under faults, splits and a rolling deployment, with a hot key, a slow subscriber, a failing event and two
/// consumers of one source. Odd seeds trim after a second; even ones add a subscription and rewind another.
/// </summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class TopicSeedTests
{
    static readonly int Seeds = Sweep.Seeds(usual: 4, large: 1_000);

    static readonly GrainSimulationOptions Faulty = new()
    {
        RecordsCrashes = true,
        Nodes = 3,
        Partitions = 2,
        Splits = 1,
        Merges = 1,
        Grains = new() { DeadLetterAfter = TimeSpan.FromMilliseconds(300) },
    };

    public enum PlantedFault
    {
        LosesEvent,
        DuplicatesEvent,
        ReordersEvents,
        LosesReceipt,
    }

    [Fact]
    public void Each_subscription_applies_each_committed_event_once_and_in_order()
    {
        for (var seed = 1UL; seed <= (ulong)Seeds; seed++) new Scenario(trims: seed % 2 == 1).Run(seed, Faulty);
    }

    [Theory]
    [InlineData(PlantedFault.LosesEvent, "has other events")]
    [InlineData(PlantedFault.DuplicatesEvent, "has other events")]
    [InlineData(PlantedFault.ReordersEvents, "is out of order")]
    [InlineData(PlantedFault.LosesReceipt, "never caught up")]
    public void A_planted_fault_is_found(PlantedFault fault, string expected)
    {
        var options = Faulty with { Nodes = 1, Faults = [], Splits = 0, Merges = 0, TamperCommand = command => Plant(fault, command) };
        var found = Assert.Throws<GrainSimulationException>(() => new Scenario(trims: true).Run(1, options));
        Assert.Contains(expected, found.Message, StringComparison.Ordinal);
    }

    static ByteString Plant(PlantedFault fault, ByteString bytes)
    {
        var command = PartitionCommand.Parser.ParseFrom(bytes);
        if (command.Part is not { Part: GrainStatePart.PartName } part) return bytes;
        var turn = GrainCommand.Parser.ParseFrom(part.Payload);
        foreach (var message in turn.Effects?.Messages.Where(message => message.Kind == "slow") ?? [])
        {
            var batch = TopicBatch.Parser.ParseFrom(message.Message);
            if (batch.Events is not [var first, var second, ..]) continue;
            if (fault == PlantedFault.LosesEvent) batch.Events.RemoveAt(0);
            else if (fault == PlantedFault.DuplicatesEvent) batch.Events.Insert(0, first);
            else if (fault == PlantedFault.ReordersEvents) (batch.Events[0], batch.Events[1]) = (second, first);
            else message.Receipt = null;
            message.Message = batch.ToByteString();
        }

        part.Payload = turn.ToByteString();
        return command.ToByteString();
    }

    sealed class Scenario(bool trims)
    {
        const int Posters = 2, Posts = 10, Records = 30;

        static readonly string[] Keys = ["hot", "a", "hot", "b", "hot", "ab"];
        static readonly Posting Poison = new("source", 12);

        readonly KeyedTopic _topic = new("postings") { Shards = 3, Retention = trims ? TimeSpan.FromSeconds(1) : TimeSpan.FromDays(1) };
        GrainCluster _cluster = null!;
        bool _hasWrittenAllShards;

        static IEnumerable<Posted> Source => Enumerable.Range(0, Records).Select(i => new Posted(Keys[i % Keys.Length], new Posting("source", i)));

        TopicOperations Operator => new(_cluster.Client(7));

        string[] Subscriptions => trims ? ["fast", "slow", "picky"] : ["fast", "slow", "picky", "late"];

        public void Run(ulong seed, GrainSimulationOptions options) => GrainSimulation.Run(seed, Kinds, RunAsync, options);

        static void Check(bool holds, string problem)
        {
            if (!holds) throw new InvalidOperationException(problem);
        }

        static ulong OffsetOf(Posted record) => 5 + (3 * (ulong)record.Posting.Number);

        static async Task<bool> TryAsync(Func<Task> call) => await Record.ExceptionAsync(call) switch
        {
            null => true,
            RequestFailedException => false,
            var other => throw new InvalidOperationException("A call failed unexpectedly.", other),
        };

        GrainKinds Kinds(TimeProvider time) => new GrainKinds()
            .AddFilter(new BatchRuleTests.Forwarding())
            .Add("poster", () => new PosterGrain(_topic))
            .Add("fast", () => new ViewGrain(_topic))
            .Add("slow", () => new ViewGrain(_topic, _ => Task.Delay(TimeSpan.FromMilliseconds(400), time)))
            .Add("picky", () => new ViewGrain(_topic, events => events.Any(e => e.Value == Poison) ? throw new IOException() : Task.CompletedTask));

        async Task RunAsync(GrainCluster cluster)
        {
            _cluster = cluster;
            await Task.WhenAll([.. Enumerable.Range(0, Posters).Select(PostAsync), ConsumeAsync(5), ConsumeAsync(6), OperateAsync()]);
            await cluster.HealAsync();
            await DrainAsync();
            var posters = Enumerable.Range(0, Posters).SelectMany(i => new[] { $"p{i}", $"p{i}-partner" });
            var published = posters.SelectMany(poster => cluster.State<PosterState>("poster", poster).Posted).Concat(Source).ToList();
            foreach (var key in published.GroupBy(posted => posted.Key, posted => posted.Posting))
            {
                foreach (var kind in Subscriptions) CheckView(kind, key.Key, key.Where(posting => kind != "picky" || posting != Poison));
            }

            Check(cluster.DeadLetters.Count == 0, "an event became a dead letter");
        }

        async Task PostAsync(int number)
        {
            var poster = _cluster.Client(number).Poster($"p{number}");
            for (var i = 0; i < Posts; i++)
            {
                var key = Keys[_cluster.Random.Next(Keys.Length)];
                var throws = _cluster.Random.Next(5) == 0;
                await TryAsync(() => i % 3 == 0 ? poster.PostInTransaction(key, throws) : poster.Post(key, throws));
                await Delay(_cluster.Random.Next(100));
            }
        }

        /// <summary>Like a consumer that keeps crashing, it opens the source again for every batch, and may be outdated when it publishes.</summary>
        async Task ConsumeAsync(int client)
        {
            for (var isDone = false; !isDone;)
            {
                await TryAsync(async () =>
                {
                    var source = await TopicSource.OpenAsync(_cluster.Client(client), _topic, "source", "first");
                    var records = Source.Where(record => OffsetOf(record) >= source.NextOffset).Take(1 + _cluster.Random.Next(8)).ToList();
                    isDone = records.Count == 0;
                    await Delay(_cluster.Random.Next(200));
                    await source.PublishAsync(records.Select(record => (OffsetOf(record), new KeyedEvent(record.Key, record.Posting))));
                    _hasWrittenAllShards = true;
                });
            }
        }

        async Task OperateAsync()
        {
            if (trims) return;
            for (var node = 0; node < _cluster.NodeCount; node++)
            {
                await Delay(_cluster.Random.Next(500));
                await _cluster.DeployAsync(node, (time, _) => Kinds(time).Add("late", () => new ViewGrain(_topic)));
            }

            // A shard that has never been written to has nothing to rewind, and keeps generation 0.
            while (!_hasWrittenAllShards) await Delay(100);
            while (!await TryAsync(() => Operator.RewindAsync(_topic.Name, "slow"))) await Delay(100);
        }

        /// <summary>A shard without traffic finds a new subscription within a minute.</summary>
        async Task DrainAsync()
        {
            await Delay(trims ? 0 : 61_000);
            for (var round = 0; round < 60; round++)
            {
                TopicStatus? status = null;
                await TryAsync(async () => status = await Operator.GetStatusAsync(_topic.Name));
                if (status?.Subscriptions.All(s => s is { Lag: 0, IsRewinding: false }) == true && (!trims || status.Events == 0)) return;
                foreach (var parked in status?.Parked ?? [])
                {
                    Check(parked is { Subscription: "picky", Key: "hot" }, $"an unexpected key is parked: {parked}");
                    await TryAsync(() => Operator.SkipAsync(_topic.Name, parked.Subscription, parked.Key, parked.Position));
                }

                await Delay(500);
            }

            Check(false, "a subscription never caught up, or its events were never trimmed");
        }

        void CheckView(string kind, string key, IEnumerable<Posting> expected)
        {
            var view = _cluster.State<ViewState>(kind, key);
            Check(view.Positions.SequenceEqual(view.Positions.Order()), $"{kind}/{key} is out of order");
            Check(
                view.Postings.OrderBy(p => p.Origin, StringComparer.Ordinal).SequenceEqual(expected.OrderBy(p => p.Origin, StringComparer.Ordinal)),
                $"{kind}/{key} has other events than were published: {string.Join(", ", view.Postings)}");
            Check(view.Generation > 0 == (kind == "slow" && !trims), $"{kind}/{key} has generation {view.Generation}");
        }

        Task Delay(int ms) => Task.Delay(TimeSpan.FromMilliseconds(ms), _cluster.Time);
    }
}
