using ActorCluster.Grains.Storage;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Simulation.Grains;
using Google.Protobuf;

namespace ActorCluster.Workflows.Tests.Generated;

/// <summary>TEST_SEEDS sets the number of seeds, and WORKFLOW_FROM the first one.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class WorkflowSeedTests
{
    static readonly GrainSimulationOptions Calm =
        new() { Nodes = 1, Partitions = 1, Faults = [], IsNetworkReliable = true, Limit = TimeSpan.FromMinutes(20) };

    static readonly GrainSimulationOptions Faulty = new() { Nodes = 3, Partitions = 2, Splits = 1, Merges = 1, RecordsCrashes = true };

    public enum PlantedFault { LosesReminders, LosesMessages, ChangesOutcomes, ChangesSignals }

    static IEnumerable<ulong> Seeds => SeedsOr(usual: 8, large: 1_000);

    [Fact]
    public void A_workflow_has_the_same_result_if_its_node_is_killed_after_every_entry()
    {
        foreach (var seed in Seeds.Take(Math.Max(8, Seeds.Count() / 10)))
        {
            var interrupted = new Scenario(seed) { KillsAfterEveryEntry = true };

            Assert.Equal(new Scenario(seed).Run(Calm), interrupted.Run(Calm));
            Assert.True(interrupted.Witness.Executions >= interrupted.Statements.Count(statement => statement.Parts.Length == 0) / 2);
        }
    }

    [Fact]
    public void The_invariants_hold_through_faults_splits_and_merges()
    {
        foreach (var seed in Seeds) new Scenario(seed).Run(Faulty);
    }

    [Theory]
    [InlineData(PlantedFault.LosesReminders, "did not end")]
    [InlineData(PlantedFault.LosesMessages, "did not end")]
    [InlineData(PlantedFault.ChangesOutcomes, "has changed from")]
    [InlineData(PlantedFault.ChangesSignals, "The result is wrong")]
    public void A_planted_fault_is_found(PlantedFault fault, string expected)
    {
        var scenario = Enumerable.Range(1, 1_000).Select(seed => new Scenario((ulong)seed)).First(HasEveryForm);
        var options = Calm with { TamperCommand = command => Plant(fault, command), Limit = TimeSpan.FromMinutes(2) };

        var found = Assert.Throws<GrainSimulationException>(() => scenario.Run(options));

        Assert.Contains(expected, found.Message, StringComparison.Ordinal);

        static bool HasEveryForm(Scenario candidate) => !Enum.GetValues<Form>().Except(candidate.Statements.Select(each => each.Form)).Any();
    }

    internal static IEnumerable<ulong> SeedsOr(int usual, int large) =>
        Enumerable.Range(Sweep.Setting("WORKFLOW_FROM", 1), Sweep.Seeds(usual, large)).Select(seed => (ulong)seed);

    static ByteString Plant(PlantedFault fault, ByteString bytes)
    {
        var command = PartitionCommand.Parser.ParseFrom(bytes);
        if (command.Part is not { Part: GrainStatePart.PartName } part) return bytes;
        var turn = GrainCommand.Parser.ParseFrom(part.Payload);
        if (turn.Effects is not { } effects) return bytes;
        if (fault == PlantedFault.LosesReminders) effects.Reminders.Clear();
        if (fault == PlantedFault.LosesMessages) effects.Messages.Clear();
        foreach (var row in effects.Rows.Where(row => row.HasValue))
        {
            if (fault == PlantedFault.ChangesOutcomes) row.Value = Corrupt(row.Value, "nonce"u8);
            if (fault == PlantedFault.ChangesSignals) row.Value = Corrupt(Corrupt(row.Value, ":\"first"u8), ":\"second"u8);
        }

        part.Payload = turn.ToByteString();
        return command.ToByteString();
    }

    /// <summary>Changes the last letter of a text within a row.</summary>
    static ByteString Corrupt(ByteString row, ReadOnlySpan<byte> text)
    {
        var bytes = row.ToByteArray();
        if (row.Span.IndexOf(text) is >= 0 and var start) bytes[start + text.Length - 1]++;
        return ByteString.CopyFrom(bytes);
    }
}
