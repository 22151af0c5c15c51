namespace Programs.Workflows;

[Workflow("appointments")]
public sealed class Appointments(Approvals approvals) : Workflow<DateTime[], List<DateTime>>
{
    public override async Task<List<DateTime>> RunAsync(WorkflowContext flow, DateTime[] times)
    {
        var booked = new List<DateTime>();
        foreach (var time in times) booked.Add(await flow.Step("book", _ => Task.FromResult(time.ToUniversalTime())));
        await flow.WaitForApproval(approvals);
        return booked;
    }
}

/// <summary>The times are hourly, so in the next process's time zone, each reads as another one did before.</summary>
sealed class LocalTime : WorkflowProgram<Appointments, DateTime[], List<DateTime>>
{
    static readonly DateTime First = new(2026, 1, 5, 9, 0, 0, DateTimeKind.Utc);

    protected override DateTime[] Input(Run run) => [.. run.Items.Select(hour => First.AddHours(hour).ToLocalTime())];

    protected override void Check(Run run, List<DateTime> result) => Assert.Equal(run.Items.Select(hour => First.AddHours(hour)), result);
}
