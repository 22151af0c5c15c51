namespace Programs;

/// <summary>Runs all programs on the last releases and on this build, and compares their results.</summary>
public class DifferentialTests
{
    static readonly string[] Names = [.. CorrectProgram.All.Concat<TestProgram>(Scenario.All).Select(program => program.Name)];

    [LongFact(FullSuite.Variable)]
    public async Task Every_program_has_the_result_of_the_releases_or_a_pinned_one()
    {
        Dictionary<string, Dictionary<string, ProgramResult>> builds = [];
        foreach (var release in Release.Compared)
        {
            var assembly = await release.CompileAsync();
            builds[release.Version] = await ResultsAsync(assembly, await Report.CheckAsync(assembly));
        }

        var current = builds[Difference.Now] = await ResultsAsync(ProgramProcess.ThisBuild, await Report.Current);
        var problems =
            from name in Names.Where(TestProgram.IsSelected)
            let results = builds.ToDictionary(build => build.Key, build => build.Value.GetValueOrDefault(name)?.Text ?? "does not compile")
            let problem = current[name].Error is null ? Difference.Check(name, results, Difference.Find(name)) : $"{name} fails on this build."
            where problem is not null
            select problem + string.Concat(builds.Select(build => ErrorOf(build.Key, build.Value.GetValueOrDefault(name))));
        var message = string.Join("\n\n", problems);
        Assert.True(message.Length == 0, $"The programs disagree with differences.txt.\n\n{message}");

        static string ErrorOf(string build, ProgramResult? result) => result?.Error is { } error ? $"\nThe error of '{build}' is {error}" : "";
    }

    [Fact]
    public void Every_pin_names_a_program() => Assert.Empty(Difference.All.Select(pin => pin.Program).Except(Names));

    [Theory]
    [InlineData("1 1 1", null, null)]
    [InlineData("2 1 1", "0.5.0: 2|now: 1|It doubled.", null)]
    [InlineData("1 2 1", "0.6.0: 2|now: 1|It doubled.", null)]
    [InlineData("2 1 1", null, "has changed")]
    [InlineData("1 1 2", null, "has changed")]
    [InlineData("1 1 1", "0.5.0: 2|now: 1|It doubled.", "remove the pin")]
    [InlineData("1 2 2", "0.6.0: 2|now: 1|It doubled.", "not the pinned ones")]
    [InlineData("2 1 3", "0.5.0: 2|now: 1|It doubled.", "not the pinned ones")]
    [InlineData("3 1 1", "0.5.0: 2|now: 1|It doubled.", "not the pinned ones")]
    [InlineData("2 2 1", "0.5.0: 2|now: 1|It doubled.", "not the pinned ones")]
    [InlineData("2 1 1", "0.5.0: 2|0.6.0: 2|now: 1|It doubled.", "not the pinned ones")]
    [InlineData("2 1 1", "0.5.0: 2|now: 1", "does not explain")]
    public void Only_a_current_pin_with_a_reason_permits_a_difference(string results, string? pin, string? problem)
    {
        var builds = new[] { "0.5.0", "0.6.0", Difference.Now }.Zip(results.Split(' ')).ToDictionary();
        var found = Difference.Check("Shop", builds, pin is null ? null : Assert.Single(Difference.Parse($"Shop\n{pin.Replace('|', '\n')}")));
        if (problem is null) Assert.Null(found);
        else Assert.Contains(problem, found, StringComparison.Ordinal);
    }

    static async Task<Dictionary<string, ProgramResult>> ResultsAsync(string assembly, Report report)
    {
        using var process = new ProgramProcess(assembly);
        var programs =
            from program in CorrectProgram.Selected
            let error = report.Errors(program.Name).FirstOrDefault()
            select new ProgramResult(program.Name, error is null ? "passes" : "fails", error);
        return programs.Concat(await process.RunAsync<ProgramResult>(Phase.Scenarios, measures: false)).ToDictionary(result => result.Program);
    }
}
