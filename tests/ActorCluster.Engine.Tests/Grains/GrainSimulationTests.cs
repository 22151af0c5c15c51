using System.Globalization;
using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Storage;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;
using ActorCluster.Simulation.Groups;
using ActorCluster.Simulation.Histories;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Engine.Tests.Grains;

public sealed class GrainSimulationTests
{
    /// <summary>Replies after a delay, calls another grain, and sets a reminder.</summary>
    sealed class BusyGrain : ReplicatedGrain<Int64Value>
    {
        public BusyGrain(TimeProvider time)
        {
            On<Int64Value>(async (number, ct) =>
            {
                State.Value += number.Value;
                await Task.Delay(TimeSpan.FromMilliseconds(200), time, ct);
                Remind("later", TimeSpan.FromSeconds(1), new Empty());
                return await Grains.CallAsync<CounterValue>("counter", Identity, new CounterAdd { Amount = number.Value }, ct);
            });
            On<Empty>(_ => Send("counter", "reminders", new CounterAdd { Amount = 1 }));
        }
    }

    static GrainKinds Kinds(TimeProvider time) => new GrainKinds().Add("busy", () => new BusyGrain(time));

    static async Task Add(GrainCluster cluster, int client, string identity)
    {
        var call = cluster.History.Invoke(client, identity, OperationKind.Add, "1");
        try
        {
            var sum = await cluster.Client(client).CallAsync<CounterValue>("counter", identity, new CounterAdd { Amount = 1 });
            call.Ok(sum.Value.ToString(CultureInfo.InvariantCulture));
        }
        catch (GrainCallException e) when (e.Failure.Outcome == OutcomeKind.NotExecuted)
        {
            call.NotExecuted();
        }
        catch (GrainCallException)
        {
            call.Unknown();
        }
    }

    [Fact]
    public void Grain_calls_are_linearizable_under_all_faults()
    {
        var coverage = GrainSimulation.Check(new GrainKinds(), async cluster =>
        {
            await Task.WhenAll(Enumerable.Range(0, 4).Select(async client =>
            {
                for (var i = 0; i < 15; i++)
                {
                    await Add(cluster, client, cluster.Random.Chance(0.5) ? "a" : "b");
                    await Task.Delay(TimeSpan.FromMilliseconds(cluster.Random.Next(300)), cluster.Time);
                }
            }));
        }, seeds: 10);
        Assert.True(coverage.Counts["grain written by its next activation"] > 0);
    }

    [Fact]
    public void Async_handlers_and_reminders_take_effect_once()
    {
        var done = 0;
        GrainSimulation.Check(Kinds, async cluster =>
        {
            await Task.WhenAll(Enumerable.Range(0, 5).Select(async client =>
            {
                for (var i = 0; i < 3; i++)
                {
                    try
                    {
                        await cluster.Client(client).CallAsync<CounterValue>("busy", $"{client}", new Int64Value { Value = 1 });
                        done++;
                    }
                    catch (GrainCallException)
                    {
                        // The injected faults made the call time out.
                    }
                }
            }));
            await cluster.HealAsync();
            await Task.Delay(TimeSpan.FromSeconds(3), cluster.Time);
            await cluster.HealAsync();
            for (var client = 0; client < 5; client++) Assert.InRange(cluster.State<Int64Value>("busy", $"{client}").Value, 0, 3);
            Assert.InRange(cluster.State<CounterState>("counter", "reminders").Value, 1, 15);
        }, seeds: 10);
        Assert.InRange(done, 20, 150);
    }

    /// <summary>Each node start picks a placement strategy, so nodes differ as they do during a deployment.</summary>
    static GrainKinds PlacedKinds(TimeProvider time)
    {
        IGrainPlacement?[] ways = [new Anywhere(), GrainPlacement.Local, GrainPlacement.LeastLoaded, null];
        var options = new GrainKindOptions { Placement = ways[time.GetUtcNow().ToUnixTimeMilliseconds() % ways.Length] };
        return new GrainKinds().Configure("counter", options).Add("busy", () => new BusyGrain(time), options);
    }

    sealed class Anywhere : IGrainPlacement
    {
        public static int Away { get; private set; }

        public Member? Choose(PlacementRequest request)
        {
            var chosen = request.Candidates.MaxBy(m => StableHash.Of($"{request.Identity}{m.Name}"));
            if (chosen != request.Leader) Away++;
            return chosen;
        }
    }

    [Fact]
    public void Remotely_placed_grains_have_one_writer_and_are_linearizable_under_all_faults()
    {
        var done = 0;
        var coverage = GrainSimulation.Check(PlacedKinds, async cluster =>
        {
            await Task.WhenAll(Enumerable.Range(0, 4).Select(async client =>
            {
                for (var i = 0; i < 10; i++)
                {
                    await Add(cluster, client, cluster.Random.Chance(0.5) ? "a" : "b");
                    try
                    {
                        if (i % 5 == 0) await cluster.Client(client).CallAsync<CounterValue>("busy", $"{client}", new Int64Value { Value = 1 });
                        done++;
                    }
                    catch (GrainCallException)
                    {
                        // The injected faults made the call time out.
                    }
                }
            }));
            await cluster.HealAsync();
            await Task.Delay(TimeSpan.FromSeconds(3), cluster.Time);
            await cluster.HealAsync();
            Assert.InRange(cluster.State<CounterState>("counter", "reminders").Value, 1, 8);
        }, seeds: 10, new GrainSimulationOptions { RecordsCrashes = true });
        Assert.InRange(done, 300, 400);
        Assert.True(Anywhere.Away > 20);
        Assert.True(coverage.Counts["grain written by its next activation"] > 0);
    }

    [Fact]
    public void The_same_seed_gives_the_same_run()
    {
        static Task Scenario(GrainCluster cluster) => Task.WhenAll(
            Enumerable.Range(0, 4).Select(i => cluster.Client(i).CallAsync<CounterValue>("busy", $"{i % 2}", new Int64Value { Value = 1 })));
        var hashes = Enumerable.Range(0, 2).Select(_ => Enumerable.Range(1, 5).Select(seed => Hash((ulong)seed)).ToArray()).ToArray();
        Assert.Equal(hashes[0], hashes[1]);
        Assert.Equal(5, hashes[0].Distinct().Count());

        static ulong Hash(ulong seed)
        {
            try
            {
                return GrainSimulation.Run(seed, Kinds, Scenario).TraceHash;
            }
            catch (GrainSimulationException e)
            {
                return StableHash.Of(e.Message);
            }
        }
    }

    [Fact]
    public void Invariants_are_checked_after_each_commit()
    {
        var found = Assert.Throws<GrainSimulationException>(() => GrainSimulation.Check(new GrainKinds(), async cluster =>
        {
            cluster.Always("the counter is at most 2", () => cluster.State<CounterState>("counter", "a").Value <= 2);
            for (var i = 0; i < 5; i++) await Add(cluster, 0, "a");
        }, seeds: 1));
        Assert.Matches("invariant violated after entry [0-9]+: the counter is at most 2", found.Message);
    }

    /// <summary>
    /// The other thread starts only once the grain is waiting for it. A real timer could fire earlier, and then no code would leave the simulation's
    /// thread.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Code_that_leaves_the_simulation_thread_is_reported(bool afterTheCallHasFailed)
    {
        var (waits, gate) = (new TaskCompletionSource(), new TaskCompletionSource());
        var found = Assert.Throws<GrainSimulationException>(() => GrainSimulation.Check(
            new GrainKinds().Add("gated", () => new GatedGrain(waits, gate.Task)),
            async cluster =>
            {
                var call = cluster.Client().CallAsync<Empty>("gated", "a", new Empty());
                while (!(afterTheCallHasFailed ? call.IsCompleted : waits.Task.IsCompleted))
                    await Task.Delay(TimeSpan.FromMilliseconds(10), cluster.Time);
                var other = new Thread(() =>
                {
                    if (afterTheCallHasFailed) Thread.Sleep(50); // usually the run has ended by then; it is reported either way
                    gate.SetResult();
                });
                other.Start();
                if (!afterTheCallHasFailed) other.Join();
                await call;
            },
            seeds: 1,
            new GrainSimulationOptions { Faults = [] }));
        Assert.Contains("another thread", found.Message, StringComparison.Ordinal);
    }

    sealed class GatedGrain : ReplicatedGrain<Int64Value>
    {
        public GatedGrain(TaskCompletionSource waits, Task gate) => On<Empty>(async _ =>
        {
            waits.TrySetResult();
            await gate;
        });
    }

    [Fact]
    public void The_checks_detect_a_stale_writer_and_a_duplicate_effect()
    {
        var (group, index) = (new GroupId(1000), 0UL);
        var oracle = new GrainOracle(new Coverage(), static _ => 0, static _ => { });
        Apply(epoch: 2, sequence: 1);
        Assert.Contains(
            "commits after", Assert.Throws<OracleViolationException>(() => Apply(epoch: 1, sequence: 2)).Message, StringComparison.Ordinal);
        Assert.Contains(
            "took effect twice, in entries 1 and 3",
            Assert.Throws<OracleViolationException>(() => Apply(epoch: 2, sequence: 1)).Message,
            StringComparison.Ordinal);

        void Apply(ulong epoch, ulong sequence)
        {
            var turn = new GrainCommand { Kind = "a", Identity = "b", Epoch = new() { Term = epoch }, HasState = true };
            var session = new Protocol.Keyspace.SessionRef { SessionId = 7, Sequence = sequence };
            var command = Keyspace.Commands.Of(GrainStatePart.PartName, Google.Protobuf.MessageExtensions.ToByteString(turn), session, 0, 0);
            var entry = new Protocol.Raft.Entry { Index = ++index, Kind = Protocol.Raft.EntryKind.Command, Payload = command };
            oracle.Applied(group, entry, new Protocol.Keyspace.CommandReply { Version = index }, new Keyspace.PartitionStateMachine(0));
        }
    }
}
