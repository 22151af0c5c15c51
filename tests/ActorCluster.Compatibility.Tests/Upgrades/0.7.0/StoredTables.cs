// This file is compiled against 0.7.0 to write the data, and against the current libraries to read it. Keep its values, which the data contains.
using ActorCluster.Tables.Typed;

namespace ActorCluster.Tests.Upgrades.Release2c7ade7c;

public sealed record Reading<TTime>(string Round, TTime At, int Number);

/// <summary>The keys of tables that have times as keys. The release stored them as text, without the trailing zeros of a fraction.</summary>
public static class StoredTables
{
    /// <summary>The index whose partition key is the time.</summary>
    public const string ByTime = "by_time";

    static readonly DateTime Start = new(2026, 3, 4, 10, 0, 0, DateTimeKind.Utc);

    static readonly TimeSpan[] Steps =
    [
        TimeSpan.Zero, TimeSpan.FromTicks(1), TimeSpan.FromMilliseconds(250), TimeSpan.FromMilliseconds(500), TimeSpan.FromTicks(9_999_999),
        TimeSpan.FromSeconds(1), TimeSpan.FromMilliseconds(1_100), TimeSpan.FromHours(3),
    ];

    public static readonly DateTime[] UtcTimes = [.. Steps.Select(step => Start + step)];

    public static readonly DateTime[] TimesWithoutKind =
        [DateTime.MinValue, .. UtcTimes.Select(time => DateTime.SpecifyKind(time, DateTimeKind.Unspecified)), DateTime.MaxValue];

    /// <summary>The instants ascend, although their offsets give their texts another order.</summary>
    public static readonly DateTimeOffset[] Instants =
        [.. UtcTimes.Select((time, i) => new DateTimeOffset(time).ToOffset(TimeSpan.FromMinutes((i % 3 - 1) * 330)))];

    /// <summary>These are equal in C#, but were different keys in the release.</summary>
    public static readonly DateTimeOffset[] EqualInstants = [new(Start), new DateTimeOffset(Start).ToOffset(TimeSpan.FromHours(1))];

    public static readonly DateOnly[] Dates = [DateOnly.MinValue, new(999, 12, 31), new(2024, 2, 29), new(2026, 3, 4), DateOnly.MaxValue];

    public static readonly TimeOnly[] TimesOfDay = [TimeOnly.MinValue, .. UtcTimes.Select(TimeOnly.FromDateTime), TimeOnly.MaxValue];

    public static readonly TimeSpan[] Durations = [TimeSpan.FromSeconds(-1.5), .. Steps, TimeSpan.FromDays(2), TimeSpan.FromDays(10.25)];

    public static Reading<TTime>[] ReadingsOf<TTime>(string round, TTime[] times) =>
        [.. times.Select((time, number) => new Reading<TTime>(round, time, number))];

    public static TableShape<Reading<TTime>> ShapeOf<TTime>() =>
        new TableShape<Reading<TTime>>(reading => reading.Round, reading => reading.At)
            .Index(ByTime, reading => reading.At, reading => reading.Round);
}
