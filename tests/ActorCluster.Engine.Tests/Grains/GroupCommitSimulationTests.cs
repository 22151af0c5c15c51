using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;
using ActorCluster.Simulation.Groups;
using Google.Protobuf;

namespace ActorCluster.Engine.Tests.Grains;

/// <summary>Tests one grain that many callers keep busy, so that its turns run in batches.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class GroupCommitSimulationTests
{
    const int Callers = 8;

    static readonly int Seeds = Sweep.Seeds(usual: 3, large: 200, quick: 2);
    static readonly GrainSimulationOptions Calm = new() { Nodes = 3, Partitions = 1, Faults = [] };

    static readonly GrainSimulationOptions LeadersLost = new()
    {
        RecordsCrashes = true,
        Nodes = 3,
        Partitions = 2,
        FaultEvery = TimeSpan.FromMilliseconds(60),
        Faults = [NemesisMove.Kill, NemesisMove.PowerLoss, NemesisMove.IsolateLeader, NemesisMove.StallLeader, NemesisMove.TransferLeadership],
        TamperCommand = SupersedeSomeBatches,
    };

    readonly List<string[]> _shown = [];
    IGrainPlacement? _placement;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Batches_lose_and_repeat_nothing_when_leaders_are_lost_and_turns_fail(bool isPlaced)
    {
        if (isPlaced) _placement = new Model.Forms.OnFollower();
        var coverage = Check(JournalFault.None, Seeds, LeadersLost with { Splits = 1 });
        string[] expected =
            ["batch committed", "batch with a failed or unchanged turn committed", "grain written by its next activation", "turn shared its entry"];
        foreach (var seen in expected)
            Assert.True(coverage.Counts.GetValueOrDefault(seen) > 0, $"never seen: {seen}");
    }

    [Theory]
    [InlineData(JournalFault.ReplyBeforeCommit, "was acknowledged")]
    [InlineData(JournalFault.CallOnUncommittedState, "left the activation")]
    [InlineData(JournalFault.FailedChangeSurvives, "was not executed")]
    public void A_planted_fault_is_found(JournalFault fault, string report)
    {
        var options = LeadersLost with { AcknowledgesBatchesEarly = fault == JournalFault.ReplyBeforeCommit };
        Assert.Contains(report, Assert.Throws<GrainSimulationException>(() => Check(fault, seeds: 100, options)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_batch_with_a_call_that_is_not_new_changes_nothing_and_its_calls_are_retried()
    {
        var coverage = Check(JournalFault.None, seeds: 1, Calm with { TamperCommand = RepeatACall });
        Assert.True(coverage.Counts["batch rejected"] > 0);
    }

    [Theory]
    [InlineData(true, 1, 10)]
    [InlineData(false, 50, 50)]
    public void Waiting_calls_share_a_small_entry_unless_the_kind_opts_out(bool groupCommit, int fewestEntries, int mostEntries)
    {
        var entries = new List<GrainCommand>();
        var kinds = new GrainKinds().Add("journal", () => new JournalGrain(_shown), new GrainKindOptions { GroupCommit = groupCommit });
        GrainSimulation.Check(kinds, async cluster =>
        {
            var journal = cluster.Client().Journal("hot");
            await journal.Copy("first");
            entries.Clear();
            await Task.WhenAll(Enumerable.Range(0, 50).Select(i => journal.Copy($"{i}")));
            Assert.Equal(51, await journal.Count());
        }, seeds: 1, Calm with { TamperCommand = Record });
        Assert.InRange(entries.DistinctBy(entry => entry.BaseVersion).Count(), fewestEntries, mostEntries);
        Assert.All(entries, entry => Assert.InRange(entry.State.Length, 1, 300));

        ByteString Record(ByteString bytes)
        {
            if (PartitionCommand.Parser.ParseFrom(bytes).Part is { } part) entries.Add(GrainCommand.Parser.ParseFrom(part.Payload));
            return bytes;
        }
    }

    [Theory]
    [InlineData(nameof(IJournal.AppendAndFail))]
    [InlineData(nameof(IJournal.AppendAndHide))]
    [InlineData(nameof(IJournal.Reject))]
    public void Only_the_faulty_turn_of_a_batch_with_a_live_state_fails(string fault)
    {
        var runs = new List<string>();
        GrainSimulation.Check(new GrainKinds().Add("journal", () => new JournalGrain(_shown) { Runs = runs }), async cluster =>
        {
            var journal = cluster.Client().Journal("hot");
            await journal.Copy("first");
            var calls = Enumerable.Range(0, 30).Select(i => i % 10 != 5 ? journal.CopyOnce($"{i}")
                : fault == nameof(IJournal.AppendAndFail) ? journal.AppendAndFail("faulty")
                : fault == nameof(IJournal.AppendAndHide) ? journal.AppendAndHide("faulty")
                : journal.Reject()).ToArray();
            await Task.WhenAll(calls).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            Assert.Equal([5, 15, 25], calls.Index().Where(call => call.Item.IsFaulted).Select(call => call.Index));
            await cluster.HealAsync();
            Assert.Equal(runs.Distinct().Order(), Lines(cluster, "hot").Order());
        }, seeds: 1, Calm);
        Assert.Equal((28, 1), (runs.Distinct().Count(), runs.CountBy(line => line).Max(run => run.Value)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_turn_never_runs_again_on_the_fields_that_it_has_changed(bool rejectsBatches) =>
        GrainSimulation.Check(Kinds(JournalFault.None), async cluster =>
        {
            var journal = cluster.Client().Journal("hot");
            await journal.Count();
            await Task.WhenAll(Enumerable.Range(0, 20).Select(i => i == 10 ? journal.CopyLater($"{i}") : journal.CopyOnce($"{i}")));
            await Task.Delay(TimeSpan.FromSeconds(1), cluster.Time);
            await cluster.HealAsync();
            Assert.Equal(20, Lines(cluster, "hot").Count);
        }, seeds: 1, Calm with { TamperCommand = rejectsBatches ? RepeatACall : null });

    [Fact]
    public void Calls_behind_a_turn_that_deletes_the_state_begin_anew() => GrainSimulation.Check(Kinds(JournalFault.None), async cluster =>
    {
        var journal = cluster.Client().Journal("hot");
        await journal.Count();
        var counts = await Task.WhenAll(Enumerable.Range(0, 20).Select(i => i == 10 ? journal.AppendAndDelete("last") : journal.Append($"{i}")));
        await cluster.HealAsync();
        Assert.Equal(Enumerable.Range(1, counts[10]).Concat(Enumerable.Range(1, 20 - counts[10])).Order(), counts.Order());
        Assert.Equal((20 - counts[10], 20), (Lines(cluster, "hot").Count, Lines(cluster, "copy").Count));
    }, seeds: 2, Calm);

    static ByteString RepeatACall(ByteString bytes)
    {
        var command = PartitionCommand.Parser.ParseFrom(bytes);
        if (command.Calls.Count > 0) command.Calls.Add(command.Calls[0]);
        return command.ToByteString();
    }

    /// <summary>Makes the log reject every fifth batch as stale, which a lost leader causes too rarely for a short run.</summary>
    static ByteString SupersedeSomeBatches(ByteString bytes)
    {
        var command = PartitionCommand.Parser.ParseFrom(bytes);
        if (command.Calls.Count == 0 || command.Calls[0].Session.Sequence % 5 != 0) return bytes;
        var turns = GrainCommand.Parser.ParseFrom(command.Part.Payload);
        turns.BaseVersion = ulong.MaxValue;
        command.Part.Payload = turns.ToByteString();
        return command.ToByteString();
    }

    static List<string> Lines(GrainCluster cluster, string identity) => cluster.State<JournalState>("journal", identity).Lines;

    GrainKinds Kinds(JournalFault fault) => new GrainKinds().Add("journal", () => new JournalGrain(_shown, fault), new() { Placement = _placement });

    Coverage Check(JournalFault fault, int seeds, GrainSimulationOptions options) => GrainSimulation.Check(Kinds(fault), async cluster =>
    {
        _shown.Clear();
        var (acknowledged, rejected) = (new Dictionary<string, int>(StringComparer.Ordinal), new List<string>());
        await Task.WhenAll(Enumerable.Range(0, Callers).Select(async caller =>
        {
            var journal = cluster.Client(caller % 3).Journal("hot");
            // The turns of different grains share log entries.
            for (var i = 0; i < 3; i++) await Record.ExceptionAsync(() => cluster.Client(0).Journal($"other{caller}").Copy(""));
            for (var i = 0; i < 15; i++)
            {
                var line = $"{caller}.{i}";
                try
                {
                    var choice = cluster.Random.Next(20);
                    if (choice < 2) await journal.Count();
                    else acknowledged[line] = await (choice switch
                    {
                        < 5 => journal.AppendAndFail(line),
                        < 9 => journal.AppendAndShow(line),
                        < 10 => journal.AppendAndAwait(line),
                        < 11 => journal.AppendAfterCall(line),
                        < 14 => journal.AppendAfterAwait(line, suspends: choice == 11),
                        < 16 => cluster.Client(caller % 3).Once(line).Journal("hot").Append(line),
                        _ => journal.Append(line),
                    });
                }
                catch (RequestFailedException e)
                {
                    if (e.Outcome == OutcomeKind.NotExecuted) rejected.Add(line);
                }
            }
        }));
        await cluster.HealAsync();

        var lines = Lines(cluster, "hot");
        foreach (var line in rejected) Assert.False(lines.Contains(line), $"{line} was not executed, but is in the state");
        foreach (var (line, count) in acknowledged)
            Assert.True(lines.IndexOf(line) == count - 1, $"{line} was acknowledged as line {count}, but is not there");
        foreach (var earlier in _shown) Assert.True(lines.Take(earlier.Length).SequenceEqual(earlier), "uncommitted lines left the activation");
        if (fault != JournalFault.None) return;
        Assert.Distinct(lines);

        // The faults can kill four nodes during the same message, which the crash policy must then reject.
        Assert.All(cluster.DeadLetters, letter => Assert.Matches("crashed 4 times|nodes were lost while it ran", letter.Failure.Message));
        var dead = cluster.DeadLetters.Select(letter => letter.Message.ToStringUtf8().Trim().Trim('"'));
        Assert.Equal(lines.Except(dead), Lines(cluster, "copy"));
    }, seeds, options);
}
