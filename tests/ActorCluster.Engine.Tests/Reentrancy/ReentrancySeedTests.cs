using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;
using ActorCluster.Simulation.Groups;
using Google.Protobuf;

namespace ActorCluster.Engine.Tests.Reentrancy;

/// <summary>Runs two reentrant grains that call each other while leaders are lost.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class ReentrancySeedTests
{
    static readonly int Seeds = Sweep.Seeds(usual: 3, large: 1_000);

    static readonly GrainSimulationOptions LeadersLost = new()
    {
        RecordsCrashes = true,
        Nodes = 3,
        Partitions = 2,
        Splits = 1,
        Merges = 1,
        FaultEvery = TimeSpan.FromMilliseconds(100),
        Faults = [NemesisMove.Kill, NemesisMove.PowerLoss, NemesisMove.IsolateLeader, NemesisMove.StallLeader, NemesisMove.TransferLeadership],
    };

    readonly HashSet<ErrorCode> _seen = [];
    Scripts _scripts = new();
    bool _skipsHold;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void No_change_is_lost_or_applied_twice(bool isPlaced)
    {
        Check(Seeds, LeadersLost, isPlaced);
        Assert.Superset(new HashSet<ErrorCode> { ErrorCode.None, ErrorCode.GrainFailed, ErrorCode.Interrupted }, _seen);
    }

    /// <summary>With this seed, all replicas restart shortly before the faults end.</summary>
    [Fact]
    public void A_healed_cluster_shows_every_acknowledged_change() =>
        GrainSimulation.Run(626, time => Kinds(time, isPlaced: false), ScenarioAsync, LeadersLost);

    [Fact]
    public void A_seed_replays_exactly()
    {
        Assert.Equal(Run(), Run());
        ulong Run() => GrainSimulation.Run(1, time => Kinds(time, isPlaced: false), ScenarioAsync, LeadersLost).TraceHash;
    }

    [Fact]
    public async Task A_run_whose_nodes_were_killed_during_retries_is_garbage_afterward()
    {
        var runs = new List<WeakReference>();
        GrainSimulation.Check(time => Kinds(time, isPlaced: false), cluster =>
        {
            runs.Add(new WeakReference(cluster.Run));
            return ScenarioAsync(cluster);
        }, seeds: 4, LeadersLost);

        // The test still refers to the last run. The actor systems of the others shut down in the background.
        using var patience = new CancellationTokenSource(WaitTimeout);
        while (runs[..^1].Exists(run => run.IsAlive))
        {
            GC.Collect();
            await Task.Delay(TimeSpan.FromMilliseconds(500), patience.Token);
        }
    }

    [Fact]
    public void A_change_without_a_record_is_found() => AssertFound("was applied twice", LeadersLost with { TamperCommand = DropFirstRecords });

    [Fact]
    public void A_request_that_leaves_before_its_segment_commits_is_found()
    {
        _skipsHold = true;
        AssertFound("left the activation", LeadersLost with { TamperCommand = SupersedeSomeBatches });
    }

    [Fact]
    public void A_batch_that_is_rejected_sends_nothing() => Check(seeds: 1, LeadersLost with { TamperCommand = SupersedeSomeBatches });

    static ByteString DropFirstRecords(ByteString bytes)
    {
        var command = PartitionCommand.Parser.ParseFrom(bytes);
        foreach (var first in command.Calls.Where(call => call.Record == CallRecord.First).ToList()) command.Calls.Remove(first);
        return command.ToByteString();
    }

    static ByteString SupersedeSomeBatches(ByteString bytes)
    {
        var command = PartitionCommand.Parser.ParseFrom(bytes);
        if (command.Calls.Count == 0 || command.TimeMs % 7 != 0) return bytes;
        command.Part.Payload = new GrainCommand(GrainCommand.Parser.ParseFrom(command.Part.Payload)) { BaseVersion = ulong.MaxValue }.ToByteString();
        return command.ToByteString();
    }

    void AssertFound(string report, GrainSimulationOptions options) =>
        Assert.Contains(report, Assert.Throws<GrainSimulationException>(() => Check(seeds: 50, options)).Message, StringComparison.Ordinal);

    void Check(int seeds, GrainSimulationOptions options, bool isPlaced = false) =>
        GrainSimulation.Check(time => Kinds(time, isPlaced), ScenarioAsync, seeds, options);

    GrainKinds Kinds(TimeProvider time, bool isPlaced) => new GrainKinds().Add(
        ScriptGrain.KindName, () => new ScriptGrain(_scripts, time), new GrainKindOptions { Placement = isPlaced ? GrainPlacement.Local : null });

    async Task ScenarioAsync(GrainCluster cluster)
    {
        _scripts = new(); // The scripts of a seed keep its whole cluster in memory.
        var outcomes = new Dictionary<string, OutcomeKind>(StringComparer.Ordinal);
        await Task.WhenAll(Enumerable.Range(0, 8).Select(async caller =>
        {
            for (var i = 0; i < 8; i++) outcomes[$"{caller}.{i}"] = await PostAsync(cluster, caller, $"{caller}.{i}");
        }));
        await cluster.HealAsync();

        var lines = "abc".SelectMany(name => cluster.State<Notes>(ScriptGrain.KindName, $"{name}").Lines).CountBy(line => line).ToDictionary();
        foreach (var (post, outcome) in outcomes)
        {
            int Count(string step) => lines.GetValueOrDefault($"{post} {step}");
            Assert.True(Count("began") <= 1 && Count("ended") <= 1, $"{post} was applied twice");
            Assert.True(Count("called") <= Count("began"), $"{post} left the activation before it had committed");
            Assert.True(Count("failed") == 0 && Count("sent") == Count("began"), $"a segment of {post} was applied in part");
            if (outcome == OutcomeKind.Result) Assert.True(Count("called") + Count("ended") == 2, $"{post} was acknowledged, but is incomplete");
            if (outcome == OutcomeKind.NotExecuted) Assert.True(Count("began") == 0, $"{post} was not executed, but is in the state");
        }
    }

    async Task<OutcomeKind> PostAsync(GrainCluster cluster, int caller, string post)
    {
        var (choice, delayMs) = (cluster.Random.Next(8), cluster.Random.Next(40));
        var outsideTurn = ExecutionContext.Capture()!;
        var script = _scripts.Add(async grain =>
        {
            var lines = grain.Notes.Lines;
            if (choice < 4) await grain.Delay(delayMs);
            FailIf(choice == 0);
            lines.Add($"{post} began");
            grain.Tell(to => to.Scripted("c").Append($"{post} sent"));
            var (other, called) = (grain.Other(grain.Identity == "a" ? "b" : "a"), Task.CompletedTask);
            ExecutionContext.Run(_skipsHold ? outsideTurn : ExecutionContext.Capture()!, _ => called = other.Append($"{post} called"), null);
            await called;
            await grain.Delay(delayMs);
            FailIf(choice == 7);
            lines.Add($"{post} ended");

            void FailIf(bool fails)
            {
                if (!fails) return;
                lines.Add($"{post} failed");
                throw new InvalidOperationException("declined");
            }
        });
        var client = caller < 2 ? cluster.Client(caller).Once(post) : cluster.Client(caller % 3);
        try
        {
            await client.Scripted(caller % 2 == 0 ? "a" : "b").Interleaved(script);
            _seen.Add(ErrorCode.None);
            return OutcomeKind.Result;
        }
        catch (RequestFailedException e)
        {
            _seen.Add(e.Error);
            return e.Outcome;
        }
    }
}
