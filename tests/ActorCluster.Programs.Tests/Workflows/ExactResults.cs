namespace Programs.Workflows;

public interface IFare;

public sealed class FlexibleFare(decimal amount) : IFare
{
    public decimal Price { get; } = amount;
    public bool IsConfirmed { get; internal set; }
}

/// <summary>Plain JSON loses tuples, interfaces, internal setters, and constructor parameters that are named unlike their properties.</summary>
[Workflow("itinerary")]
public sealed class Itinerary(Approvals approvals) : Workflow<(DateTimeOffset Departure, int Legs), string[]>
{
    public override async Task<string[]> RunAsync(WorkflowContext flow, (DateTimeOffset Departure, int Legs) trip)
    {
        var legs = new List<(DateTimeOffset At, DateOnly Day, IFare Fare)>();
        for (var i = 0; i < trip.Legs; i++) legs.Add(await flow.Step("book", _ => BookAsync(trip.Departure)));
        await flow.WaitForApproval(approvals);
        return [.. from leg in legs let fare = (FlexibleFare)leg.Fare select $"{leg.At.Offset} {leg.Day:O} {fare.Price} {fare.IsConfirmed}"];
    }

    static Task<(DateTimeOffset, DateOnly, IFare)> BookAsync(DateTimeOffset at) =>
        Task.FromResult((at, DateOnly.FromDateTime(at.Date), (IFare)new FlexibleFare(9.50m) { IsConfirmed = true }));
}

sealed class ExactResults : WorkflowProgram<Itinerary, (DateTimeOffset, int), string[]>
{
    protected override (DateTimeOffset, int) Input(Run run) => (new(2026, 3, 1, 0, 30, 0, new TimeSpan(5, 45, 0)), 5 * run.Scale);

    protected override void Check(Run run, string[] result) =>
        Assert.Equal(Enumerable.Repeat("05:45:00 2026-03-01 9.50 True", 5 * run.Scale), result);
}
