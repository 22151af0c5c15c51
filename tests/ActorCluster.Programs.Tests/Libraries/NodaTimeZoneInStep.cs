using NodaTime;

namespace Programs.Libraries;

[Workflow("anniversaries")]
public sealed class Anniversaries(Approvals approvals) : Workflow<int, List<int>>
{
    /// <summary>The zone fills an internal cache whenever a step converts an instant.</summary>
    [NonSerialized]
    readonly DateTimeZone _zone = DateTimeZoneProviders.Tzdb["Europe/Berlin"];

    public override async Task<List<int>> RunAsync(WorkflowContext flow, int years)
    {
        var hours = new List<int>();
        foreach (var year in Enumerable.Range(2026, years))
            hours.Add(await flow.Step("schedule", _ => Task.FromResult(Instant.FromUtc(year, 7, 1, 8, 0).InZone(_zone).Hour)));

        await flow.WaitForApproval(approvals);
        return hours;
    }
}

sealed class NodaTimeZoneInStep : WorkflowProgram<Anniversaries, int, List<int>>
{
    protected override int Input(Run run) => run.Size;

    protected override void Check(Run run, List<int> result) => Assert.Equal(Enumerable.Repeat(10, run.Size), result);
}
