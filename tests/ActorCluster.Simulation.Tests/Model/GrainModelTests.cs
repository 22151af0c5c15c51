using System.Globalization;
using ActorCluster.Simulation.Tests.Model.Data;
using Xunit.Abstractions;

namespace ActorCluster.Simulation.Tests.Model;

/// <summary>
/// Compares generated programs on the real runtime with <see cref="SequentialModel"/> and <see cref="DataModel"/>. MODEL_PROGRAMS sets the
/// number of programs, MODEL_FROM the first seed, and MODEL_REPORTS the number of failures to print.
/// A seed determines its program. The schedule also depends on the other programs in the same cluster.
/// </summary>
public sealed class GrainModelTests(ITestOutputHelper output)
{
    const int QuickPrograms = 300;
    const int QuickDataPrograms = 100;

    [Fact]
    public void Generated_programs_follow_the_rules()
    {
        var count = Setting("MODEL_PROGRAMS", QuickPrograms);
        List<Counterexample> failures = [];
        foreach (var seeds in Seeds(Setting("MODEL_FROM", 1), count).GroupBy(ProgramRunner.ClusterOf))
        {
            Step[] programs = [.. seeds.Select(ProgramGenerator.Generate)];
            foreach (var (seed, program, violation) in seeds.Zip(programs, ProgramRunner.Check(seeds.First(), programs)))
                if (violation is not null) failures.Add(new(seed, program, violation));
        }

        foreach (var failure in ShrinkDistinct(failures).Take(Setting("MODEL_REPORTS", 12))) output.WriteLine($"{failure}");
        Assert.True(
            failures.Count == 0,
            $"{failures.Count} of {count} programs violate the rules. The test's output has shrunk programs. "
                + $"First seeds: {string.Join(", ", failures.Take(20).Select(failure => failure.Seed))}");
    }

    [Fact]
    public void The_quick_programs_use_every_feature()
    {
        object[] all =
        [
            .. Enum.GetValues<Op>().Except([Op.Pad]), .. Enum.GetValues<Store>(), .. Enum.GetValues<Method>(),
            .. Enum.GetValues<Origin>(), .. Enum.GetValues<Form>(), .. Enum.GetValues<Situation>(),
        ];
        Assert.Empty(all.Except(Seeds(1, QuickPrograms).Select(ProgramGenerator.Generate).SelectMany(FeaturesOf)));
    }

    [Fact]
    public void Threads_and_kept_references_lose_no_change()
    {
        var count = Setting("MODEL_PROGRAMS", QuickDataPrograms);
        List<(ulong Seed, DataProgram Program, string? Violation)> failures = [];
        foreach (var seeds in Seeds(Setting("MODEL_FROM", 1), count).GroupBy(ProgramRunner.ClusterOf))
        {
            DataProgram[] programs = [.. seeds.Select(DataGenerator.Generate)];
            failures.AddRange(seeds.Zip(programs, DataRunner.Check(seeds.First(), programs)).Where(result => result.Third is not null));
        }

        foreach (var (seed, program, violation) in failures.OrderBy(failure => failure.Program.Steps.Count()).Take(Setting("MODEL_REPORTS", 12)))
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
        .. program.Flatten().SelectMany(step => new Enum[] { step.Op, step.Store, step.Method, step.Origin, step.Target.Form }),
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

    static int Setting(string name, int fallback) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? int.Parse(value, CultureInfo.InvariantCulture) : fallback;
}
