namespace Programs;

/// <summary>Compares what each scenario observes with its line in results.tsv. <c>REWRITE=1</c> records those lines again.</summary>
public class ScenarioTests
{
    const string Header = "Scenario\tResult";

    static readonly string Path = Sources.PathOf("results.tsv");
    static readonly Lazy<Task<Dictionary<string, ProgramResult>>> Results = new(RunAsync);

    public static TheoryData<string> Names => [.. Scenario.Selected.Select(scenario => scenario.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task A_scenario_has_its_recorded_result(string scenario)
    {
        var result = (await Results.Value)[scenario];

        // Assert.Null and Assert.Equal would truncate the texts.
        Assert.True(result.Error is null, result.Error);
        var recorded = ReadRecorded().GetValueOrDefault(scenario, "(none)");
        Assert.True(
            recorded == result.Text,
            $"The result differs from results.tsv. If it is right, record it with REWRITE=1.\nExpected: {recorded}\nActual:   {result.Text}");
    }

    [Fact]
    public async Task Every_recorded_result_belongs_to_a_scenario()
    {
        // A rewrite removes the lines of deleted scenarios.
        await Results.Value;
        Assert.Empty(ReadRecorded().Keys.Except(Scenario.All.Select(scenario => scenario.Name)));
    }

    static Dictionary<string, string> ReadRecorded() =>
        File.ReadLines(Path).Skip(1).Select(line => line.Split('\t', 2)).ToDictionary(cells => cells[0], cells => cells[1]);

    static async Task<Dictionary<string, ProgramResult>> RunAsync()
    {
        using var process = new ProgramProcess();
        var results = (await process.RunAsync<ProgramResult>(Phase.Scenarios)).ToDictionary(result => result.Program);
        if (Environment.GetEnvironmentVariable("REWRITE") == "1") Rewrite(results.Values);
        return results;
    }

    static void Rewrite(IEnumerable<ProgramResult> results)
    {
        var recorded = ReadRecorded();
        foreach (var result in results.Where(result => result.Error is null)) recorded[result.Program] = result.Text;
        var names = Scenario.All.Select(scenario => scenario.Name).Where(recorded.ContainsKey);
        File.WriteAllLines(Path, [Header, .. names.Select(name => $"{name}\t{recorded[name]}")]);
    }
}
