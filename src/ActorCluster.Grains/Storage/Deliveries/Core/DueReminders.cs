using ActorCluster.Grains.Model;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>Identifies one tick of a reminder.</summary>
/// <param name="DueMs">The due time, in milliseconds since 1970.</param>
/// <param name="Grain">The grain, as <c>{kind}/{identity}</c>.</param>
/// <param name="Name">The reminder's name.</param>
readonly record struct TickId(ulong DueMs, string Grain, string Name);

/// <summary>A reminder that is due.</summary>
sealed record DueReminder(TickId Id, string Kind, string Identity, ReminderState Reminder);

/// <summary>
/// An index of a partition's reminders by due time, so that reminders that are not yet due cost no processing time. Snapshots for other replicas omit
/// the index. It is rebuilt from the reminders, which are stored with their grains.
/// </summary>
sealed class DueReminders(IRowStore rows)
{
    /// <summary>
    /// A lower bound on all due times. Scans start here, because removed rows may still be on disk and would be skipped one by one.
    /// </summary>
    ulong _earliestMs;

    /// <summary>Updates the index after a grain's reminders have changed.</summary>
    /// <returns>The earliest new due time, or <see cref="ulong.MaxValue"/> if there is none.</returns>
    public ulong Replace(string grain, ReminderSet before, ReminderSet after)
    {
        var earliest = ulong.MaxValue;
        if (ReferenceEquals(before, after)) return earliest;
        // Both sets are ordered by name, and an unchanged reminder is the same object in both.
        int was = 0, now = 0;
        while (was < before.Count || now < after.Count)
        {
            var order = was == before.Count ? 1 : now == after.Count ? -1 : string.CompareOrdinal(before.All[was].Name, after.All[now].Name);
            if (order == 0 && ReferenceEquals(before.All[was], after.All[now]))
            {
                was++;
                now++;
                continue;
            }

            if (order <= 0) rows.Remove(RowOf(grain, before.All[was++]));
            if (order < 0) continue;
            earliest = Math.Min(earliest, after.All[now].DueMs);
            rows.Set(RowOf(grain, after.All[now++]), ByteString.Empty);
        }

        _earliestMs = Math.Min(_earliestMs, earliest);
        return earliest;
    }

    /// <summary>Returns the ticks that are due and not yet known, earliest first.</summary>
    /// <param name="nowMs">The current time.</param>
    /// <param name="atMost">The maximum number of ticks to return.</param>
    /// <param name="known">The ticks to exclude.</param>
    /// <param name="nextMs">The due time of the next tick that is not returned, or <see cref="ulong.MaxValue"/> if there is none.</param>
    /// <param name="isHere">Excludes the reminders of grains that now belong to another partition; null if there are no such grains.</param>
    public IReadOnlyList<TickId> Find(ulong nowMs, int atMost, IReadOnlySet<TickId> known, out ulong nextMs, Func<TickId, bool>? isHere = null)
    {
        var due = new List<TickId>();
        nextMs = ulong.MaxValue;
        var (from, to) = GrainRows.TicksFrom(_earliestMs);
        _earliestMs = ulong.MaxValue;
        foreach (var row in rows.Read(from, to))
        {
            var tick = GrainRows.TickOf(row.Key);
            _earliestMs = Math.Min(_earliestMs, tick.DueMs);
            if (known.Contains(tick) || isHere?.Invoke(tick) == false) continue;
            if (tick.DueMs > nowMs || due.Count == atMost)
            {
                nextMs = tick.DueMs;
                break;
            }

            due.Add(tick);
        }

        return due;
    }

    /// <summary>Returns the key of a reminder's row in the index.</summary>
    public static byte[] RowOf(string grain, ReminderState reminder) => GrainRows.Of(new TickId(reminder.DueMs, grain, reminder.Name));
}
