using ActorCluster.Grains.Storage;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Simulation.Grains;
using ActorCluster.Workflows.Tests.Generated;
using Google.Protobuf;

namespace ActorCluster.Workflows.Tests.Patterns;

/// <summary>TEST_SEEDS sets the number of seeds, and WORKFLOW_FROM the first one.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class PatternSeedTests
{
    public enum PlantedFault { ForgetsItems, ForgetsCancellation, ForgetsStartedSteps }

    static IEnumerable<ulong> Seeds => WorkflowSeedTests.SeedsOr(usual: 60, large: 3_000);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_workflow_has_its_one_result_or_pauses_at_a_mistake(bool isStrict)
    {
        var statuses = Seeds.Select(seed => new PatternRun(seed) { IsStrict = isStrict }.Run().Info.Status).ToHashSet();

        Assert.Equal([WorkflowStatus.Paused, WorkflowStatus.Completed, WorkflowStatus.Canceled], statuses.Order());
    }

    [Fact]
    public async Task Another_process_gets_the_same_result_or_finds_the_mistake()
    {
        var runs = Seeds.Select(seed => (Seed: seed, Run: new PatternRun(seed) { IsCalm = true }))
            .Select(each => (each.Seed, each.Run, History: each.Run.Run()))
            .Where(each => each.History.Info.Status == WorkflowStatus.Completed)
            .ToList();

        var results = await OtherProcess.ReplayAsync(runs.Select(each => ($"{each.Seed}", each.History)));

        Assert.Equal(runs.Count, results.Length);
        foreach (var (run, result) in runs.Select(each => each.Run).Zip(results))
            Assert.Contains(result, (string[])(run.Parts.Any(part => part.MayPause) ? [run.Expected, OtherProcess.Paused] : [run.Expected]));
        Assert.Contains(runs.Zip(results), each => each.Second == OtherProcess.Paused && each.First.Run.Parts.Any(IsHashed));

        static bool IsHashed(Part part) => part.Pattern == Pattern.HashedLoop;
    }

    [Theory]
    [InlineData(PlantedFault.ForgetsItems, "has changed from")]
    [InlineData(PlantedFault.ForgetsCancellation, "after the cancellation")]
    [InlineData(PlantedFault.ForgetsStartedSteps, "charge has changed from")]
    public void A_planted_fault_is_found(PlantedFault fault, string expected)
    {
        var runs = Enumerable.Range(1, 1_000).Select(seed => new PatternRun((ulong)seed) { TamperCommand = command => Plant(fault, command) });

        var failures = runs.Select(run => Record.Exception(run.Run)).OfType<GrainSimulationException>();

        Assert.Contains(failures, failure => failure.Message.Contains(expected, StringComparison.Ordinal));
    }

    static ByteString Plant(PlantedFault fault, ByteString bytes)
    {
        var command = PartitionCommand.Parser.ParseFrom(bytes);
        if (command.Part is not { Part: GrainStatePart.PartName } part) return bytes;
        var turn = GrainCommand.Parser.ParseFrom(part.Payload);
        foreach (var row in turn.Effects?.Rows.Where(row => row.HasValue) ?? []) row.Value = Plant(fault, EntryIn(row.Value)) ?? row.Value;
        if (fault == PlantedFault.ForgetsStartedSteps && turn.State.Length > 0)
            turn.State = new Wire.InstanceState(Wire.InstanceState.Parser.ParseFrom(turn.State)) { Processed = 0 }.ToByteString();
        part.Payload = turn.ToByteString();
        return command.ToByteString();
    }

    static ByteString? Plant(PlantedFault fault, Wire.Entry? entry)
    {
        if (entry is not { Position: > 0, TimeMs: > 0 }) return null;
        if (fault == PlantedFault.ForgetsItems) entry.ItemHash = 0;
        if (fault == PlantedFault.ForgetsCancellation) entry.StaysCanceled = false;
        var beginsOldStep = entry.Type == Wire.EntryType.Scheduled && entry.Name.EndsWith("-old", StringComparison.Ordinal);
        if (fault == PlantedFault.ForgetsStartedSteps && beginsOldStep)
            entry = new Wire.Entry { Position = entry.Position, TimeMs = entry.TimeMs, Type = Wire.EntryType.Recovered };
        return entry.ToByteString();
    }

    static Wire.Entry? EntryIn(ByteString row)
    {
        try
        {
            return Wire.Entry.Parser.ParseFrom(row);
        }
        catch (InvalidProtocolBufferException)
        {
            return null; // It is the row of another collection.
        }
    }
}
