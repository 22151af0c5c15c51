namespace Programs;

/// <summary>Checks that the runtime's checks do no harm to programs that have no mistake.</summary>
public class ProgramTests
{
    public static TheoryData<string> Names => [.. CorrectProgram.Selected.Select(program => program.Name)];

    [Fact]
    public async Task The_node_starts_without_a_warning() => AssertNone((await Report.Current).Warnings(Measurement.Startup));

    [Theory]
    [MemberData(nameof(Names))]
    public async Task A_correct_program_runs_through_a_restart_within_its_budget(string program)
    {
        var report = await Report.Current;
        AssertNone(report.Errors(program));
        AssertNone(report.Warnings(program));

        var reference = Reference.Find(program);
        Assert.True(reference is not null, $"Add a line to references.tsv: {Reference.From(report, program)}.");
        if (reference.Allows(report)) return;

        // The count includes whatever else the shared node did meanwhile, so only a node of its own can prove a program too expensive.
        var alone = await Report.MeasureAsync(program);
        AssertNone(alone.Errors(program));
        Assert.True(reference.Allows(alone), $"{Reference.From(alone, program)} is more than twice {reference}.");
    }

    // Assert.Empty would truncate the messages.
    static void AssertNone(string[] messages) => Assert.True(messages.Length == 0, string.Join('\n', messages));
}
