using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Features.Clocks;

/// <summary>Finds the repeating reminders that have followed a wrong clock: their next tick is the first one after the time that it showed.</summary>
static class PostponedReminders
{
    /// <summary>Returns the moves that put them back on schedule.</summary>
    public static IEnumerable<MovedReminder> Find(IRowReader rows, ulong wrongMs, ulong nowMs)
    {
        var (from, to) = GrainRows.TicksFrom(wrongMs - PartitionTime.SlackMs);
        foreach (var tick in rows.Read(from, to).Select(row => GrainRows.TickOf(row.Key)))
        {
            if (!rows.TryGet(GrainRows.Of(tick.Grain), out var grain)) continue;
            if (GrainRows.GrainOf(grain).Reminders.Find(tick.Name)?.Schedule is not { } schedule) continue;
            var nextMs = NextMs(schedule, tick.DueMs, wrongMs, nowMs);
            if (nextMs == 0 || nextMs >= tick.DueMs) continue;
            yield return new MovedReminder
            {
                Grain = new GrainRef { Kind = GrainStatePart.KindOf(tick.Grain), Identity = GrainStatePart.IdentityOf(tick.Grain) },
                Tick = new ReminderTick { Name = tick.Name, DueMs = tick.DueMs, NextDueMs = nextMs },
            };
        }
    }

    static ulong NextMs(ReminderSchedule schedule, ulong dueMs, ulong wrongMs, ulong nowMs)
    {
        if (schedule.PeriodMs > 0) return dueMs > wrongMs + schedule.PeriodMs ? dueMs : nowMs + ((dueMs - nowMs) % schedule.PeriodMs);
        return Schedules.CheckTimeZone(schedule.TimeZone) is null ? Schedules.Next(schedule, dueMs, nowMs) : dueMs;
    }
}
