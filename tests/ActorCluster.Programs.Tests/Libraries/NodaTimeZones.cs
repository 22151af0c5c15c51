using NodaTime;
using NodaTime.Serialization.SystemTextJson;

namespace Programs.Libraries;

public interface ICalendar : IGrain
{
    Task Plan(DateTimeZone home, List<ZonedDateTime> meetings);
    Task<ZonedDateTime> Postpone(Duration delay);
}

public sealed class CalendarState
{
    public DateTimeZone Home { get; set; } = DateTimeZone.Utc;
    public List<ZonedDateTime> Meetings { get; set; } = [];
}

public sealed class CalendarGrain : Grain<CalendarState>, ICalendar
{
    public Task Plan(DateTimeZone home, List<ZonedDateTime> meetings)
    {
        (State.Home, State.Meetings) = (home, meetings);
        return Task.CompletedTask;
    }

    public Task<ZonedDateTime> Postpone(Duration delay) => Task.FromResult((State.Meetings[0] += delay).WithZone(State.Home));
}

sealed class NodaTimeZones : CorrectProgram
{
    public override void Configure(IServiceCollection services, bool isRestarted) =>
        GrainJson.Register(NodaConverters.CreateDateTimeZoneConverter(DateTimeZoneProviders.Tzdb));

    public override async Task RunAsync(Run run)
    {
        var (home, office) = (DateTimeZoneProviders.Tzdb["Europe/Oslo"], DateTimeZoneProviders.Tzdb["America/New_York"]);
        var calendar = run.Grain<ICalendar>();
        if (!run.IsRestarted) await calendar.Plan(home, [.. run.Items.Take(run.Scale).Select(day => Day(day).InZone(office))]);
        foreach (var n in run.CallNumbers) Assert.Equal(Day(n).InZone(home), await calendar.Postpone(Duration.FromDays(1)));
    }

    static Instant Day(int number) => Instant.FromUtc(2026, 3, 1, 14, 0) + Duration.FromDays(number);
}
