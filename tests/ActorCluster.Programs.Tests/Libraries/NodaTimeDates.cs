using NodaTime;

namespace Programs.Libraries;

public interface IRoster : IGrain
{
    Task Plan(List<Shift> shifts);
    Task<Shift> Postpone(Duration delay);
}

public sealed record Shift(LocalDate Day, Instant Start, Period Notice);

public sealed class RosterState
{
    public List<Shift> Shifts { get; set; } = [];
}

public sealed class RosterGrain : Grain<RosterState>, IRoster
{
    readonly DateTimeZone _zone = DateTimeZoneProviders.Tzdb["Europe/Berlin"];

    public Task Plan(List<Shift> shifts) => Task.FromResult(State.Shifts = shifts);

    public Task<Shift> Postpone(Duration delay)
    {
        var start = State.Shifts[0].Start + delay;
        return Task.FromResult(State.Shifts[0] = State.Shifts[0] with { Start = start, Day = start.InZone(_zone).Date });
    }
}

sealed class NodaTimeDates : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var roster = run.Grain<IRoster>();
        if (!run.IsRestarted) await roster.Plan([.. run.Items.Select(ShiftOn)]);
        foreach (var n in run.CallNumbers) Assert.Equal(ShiftOn(n), await roster.Postpone(Duration.FromDays(1)));
    }

    static Shift ShiftOn(int day) =>
        new(new LocalDate(2026, 3, 1).PlusDays(day), Instant.FromUtc(2026, 3, 1, 8, 0) + Duration.FromDays(day), Period.FromWeeks(2));
}
