using ActorCluster.Engine.Tests.Model.Data;
using ActorCluster.Engine.Tests.Nested;
using Xunit.Abstractions;

namespace ActorCluster.Engine.Tests.Model;

/// <summary>
/// Compares generated programs on the real runtime with <see cref="SequentialModel"/> and <see cref="DataModel"/>. MODEL_PROGRAMS sets the
/// number of programs, MODEL_FROM the first seed, and MODEL_REPORTS the number of failures to print.
/// A seed determines its program. The schedule also depends on the other programs in the same cluster.
/// </summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class GrainModelTests(ITestOutputHelper output)
{
    const int QuickPrograms = 300;
    const int QuickProgramsWithFaults = 150;
    const int QuickDataPrograms = 100;
    const int QuickUnstablePrograms = 50;
    const int QuickTransientPrograms = 20;
    const int LargePrograms = 10_000;
    const int LargeProgramsWithRetries = 1_000;
    const int ProgramsPerSearch = 10;

    [Fact]
    public void Generated_programs_follow_the_rules() => AssertFollowRules(new Conditions(), QuickPrograms);

    [Fact]
    public void G12_They_follow_the_rules_while_leaders_are_killed() => AssertFollowRules(new Failovers(), QuickProgramsWithFaults);

    [Fact]
    public void They_follow_the_rules_under_a_leader_that_lacks_their_code() => AssertFollowRules(new LeaderWithoutCode(), QuickProgramsWithFaults);

    [Fact]
    public void They_follow_the_rules_on_application_nodes() => AssertFollowRules(new OnApplicationNodes(), QuickProgramsWithFaults);

    [Fact]
    public void They_follow_the_rules_while_application_nodes_are_killed() => AssertFollowRules(new LostApplicationNodes(), QuickDataPrograms);

    [Fact]
    public void A_planted_fault_is_found_on_application_nodes() => Assert.NotNull(
        FindFailures(new LostApplicationNodes(PlantedFault.NoRecord), Seeds(1, 1_000)).FirstOrDefault(failure => failure.Symptom == "at the end"));

    [Theory]
    [InlineData(PlantedFault.NoRecord)]
    [InlineData(PlantedFault.IdDependsOnRun)]
    [InlineData(PlantedFault.RecordExpiresImmediately)]
    public void A_planted_fault_in_the_deduplication_is_found(PlantedFault fault) =>
        Assert.NotNull(FindFailures(new Failovers(fault), Seeds(1, 1_000)).FirstOrDefault(failure => failure.Symptom == "at the end"));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void G12_An_unstable_argument_is_reported_and_repeats_nothing(bool onApplicationNodes)
    {
        var workload = new UnstableArguments();
        AssertFollowRules(WithKills(onApplicationNodes, workload), QuickUnstablePrograms, LargeProgramsWithRetries);
        output.WriteLine($"Endings: {string.Join(", ", workload.Endings)}");
        Assert.Equal(Enum.GetValues<Ending>(), workload.Endings.Keys.Order());
        Assert.Equal([Argument.RequestedAt, Argument.NewGuid], workload.Replayed.Order());
    }

    /// <remarks>In this program, the first effect of a run fails as unknown without happening, and the retry passes another value.</remarks>
    [Fact]
    public void G12_Another_value_for_the_same_grain_is_no_call_at_another_grain()
    {
        var ofOneCluster = Seeds(1, LargeProgramsWithRetries).Where(seed => ProgramRunner.ClusterOf(seed) == ProgramRunner.ClusterOf(423));
        Assert.Empty(FindFailures(WithKills(onApplicationNodes: true, new UnstableArguments()), ofOneCluster));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void G12_A_retry_after_a_transient_failure_continues_the_run(bool onApplicationNodes)
    {
        var workload = new TransientFailures();
        var conditions = onApplicationNodes ? new OnApplicationNodes { Workload = workload } : new Conditions { Workload = workload };
        AssertFollowRules(conditions, QuickTransientPrograms, LargeProgramsWithRetries);
        output.WriteLine($"{workload.Retries} retries, {workload.Replays} replays");
        Assert.True(workload is { Retries: > 0, Replays: > 0 }, "No delivery was retried after one of its calls had taken effect.");
    }

    [Fact]
    public void G12_A_retry_continues_the_run_while_leaders_are_killed() =>
        AssertFollowRules(new Failovers { Workload = new TransientFailures() }, QuickTransientPrograms, LargeProgramsWithRetries);

    [Fact]
    public void A_planted_repeat_is_found_with_unstable_arguments() =>
        AssertFindsRepeat(new Failovers(PlantedFault.NoSlot) { Workload = new UnstableArguments() });

    [Fact]
    public void A_planted_repeat_is_found_with_transient_failures() =>
        AssertFindsRepeat(new Conditions { Workload = new TransientFailures(PlantedFault.RetryIsNewRun) });

    [Fact]
    public void The_quick_programs_use_every_feature()
    {
        object[] all =
        [
            .. Enum.GetValues<Op>().Except([Op.Pad]), .. Enum.GetValues<Store>(), .. Enum.GetValues<Method>(),
            .. Enum.GetValues<Origin>(), .. Enum.GetValues<Form>(), .. Enum.GetValues<Situation>(),
        ];
        Assert.Empty(all.Except(Seeds(1, QuickPrograms).Select(seed => ProgramGenerator.Generate(seed, new())).SelectMany(FeaturesOf)));
    }

    [Fact]
    public void Threads_and_kept_references_lose_no_change()
    {
        var count = Sweep.Size("MODEL_PROGRAMS", QuickDataPrograms, LargePrograms);
        List<(ulong Seed, DataProgram Program, string? Violation)> failures = [];
        foreach (var seeds in Seeds(Sweep.Setting("MODEL_FROM", 1), count).GroupBy(ProgramRunner.ClusterOf))
        {
            DataProgram[] programs = [.. seeds.Select(DataGenerator.Generate)];
            failures.AddRange(seeds.Zip(programs, DataRunner.Check(seeds.First(), programs)).Where(result => result.Third is not null));
        }

        var shortestFirst = failures.OrderBy(failure => failure.Program.Steps.Count());
        foreach (var (seed, program, violation) in shortestFirst.Take(Sweep.Setting("MODEL_REPORTS", 12)))
            output.WriteLine($"Seed {seed}: {violation}\n{program}");
        Assert.True(
            failures.Count == 0,
            $"{failures.Count} of {count} programs differ from plain C#. The test's output has the shortest ones. "
                + $"First seeds: {string.Join(", ", failures.Take(20).Select(failure => failure.Seed))}");
    }

    [Fact]
    public void The_quick_data_programs_use_every_step_with_every_type()
    {
        var programs = Seeds(1, QuickDataPrograms).Select(DataGenerator.Generate);
        var all = Enum.GetValues<CounterType>().SelectMany(type => Enum.GetValues<DataOp>().Except([DataOp.Create]).Select(op => (type, op)));
        Assert.Empty(all.Except(programs.SelectMany(program => program.Steps.Select(step => (program.Type, step.Op)))));
    }

    void AssertFollowRules(Conditions conditions, int quickCount, int largeCount = LargePrograms)
    {
        var count = Sweep.Size("MODEL_PROGRAMS", quickCount, largeCount);
        var failures = FindFailures(conditions, Seeds(Sweep.Setting("MODEL_FROM", 1), count)).ToList();
        foreach (var failure in ShrinkDistinct(failures).Take(Sweep.Setting("MODEL_REPORTS", 12))) output.WriteLine($"{failure}");
        Assert.True(
            failures.Count == 0,
            $"{failures.Count} of {count} programs violate the rules. The test's output has shrunk programs. "
                + $"First seeds: {string.Join(", ", failures.Take(20).Select(failure => failure.Seed))}");
    }

    static void AssertFindsRepeat(Conditions conditions)
    {
        var failures = Seeds(1, 300).Chunk(ProgramsPerSearch).SelectMany(seeds => FindFailures(conditions, seeds));
        Assert.NotNull(failures.FirstOrDefault(failure => failure.Symptom == Workload.Repeat));
    }

    static Failovers WithKills(bool onApplicationNodes, Workload workload) =>
        onApplicationNodes ? new LostApplicationNodes { Workload = workload } : new Failovers { Workload = workload };

    static IEnumerable<Counterexample> FindFailures(Conditions conditions, IEnumerable<ulong> allSeeds)
    {
        foreach (var seeds in allSeeds.GroupBy(ProgramRunner.ClusterOf))
        {
            Step[] programs = [.. seeds.Select(seed => ProgramGenerator.Generate(seed, conditions))];
            foreach (var (seed, program, violation) in seeds.Zip(programs, ProgramRunner.Check(seeds.First(), programs, conditions)))
                if (violation is not null) yield return new(seed, program, violation, conditions);
        }
    }

    /// <summary>Shrinks small failures first, and skips a program that has all features of a reported one.</summary>
    static IEnumerable<Counterexample> ShrinkDistinct(List<Counterexample> failures)
    {
        List<HashSet<object>> reported = [];
        foreach (var failure in failures.OrderBy(failure => failure.Program.Flatten().Count()))
        {
            if (reported.Exists(FeaturesOf(failure.Program).IsSupersetOf)) continue;
            var shrunk = ProgramShrinker.Shrink(failure);
            var features = FeaturesOf(shrunk.Program);
            if (reported.Exists(features.IsSupersetOf)) continue;
            reported.Add(features);
            yield return shrunk;
        }
    }

    static HashSet<object> FeaturesOf(Step program) =>
    [
        .. program.Flatten().SelectMany(step => new Enum[] { step.Op, step.Store, step.Method, step.Origin, step.Argument, step.Target.Form }),
        .. SequentialModel.Predict(program)[0].Situations,
        .. program.Calls().Where(call => call.Method != Method.Plain).SelectMany(CombinationsOf),
    ];

    static IEnumerable<object> CombinationsOf(Step call)
    {
        yield return (call.Method, call.Origin);
        if (call.Target.Form != Form.Json) yield return (call.Method, call.Target.Form);
        if (call.Target.IsLarge) yield return (call.Method, nameof(Target.IsLarge));
        foreach (var step in call.Body.Where(step => step.UsesStore())) yield return (call.Method, step.Op, step.Store);
    }

    static IEnumerable<ulong> Seeds(int first, int count) => Enumerable.Range(first, count).Select(seed => (ulong)seed);
}
