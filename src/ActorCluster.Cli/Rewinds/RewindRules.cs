using ActorCluster.Calls.Queries;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Cli.Rewinds;

/// <summary>Decides whether a grain is rewound. It compares the recorded changes with those in the backup, so no clock decides a conflict.</summary>
static class RewindRules
{
    /// <param name="request">The selection.</param>
    /// <param name="live">The grain as it was examined. Its version is 0 if it does not exist.</param>
    /// <param name="earlier">The grain in the backup, or null.</param>
    public static RewindOutcome Decide(RewindRequest request, FoundGrain live, GrainState? earlier)
    {
        if (live.Version == 0) return DecideAbsent(request, live.Identity, existed: earlier is not null);
        var now = ChangesOf(live.Changes, live.Version);
        var then = earlier is null ? [] : ChangesOf(earlier.Changes, earlier.Version);
        var since = now.Except(then).ToList();
        var outcome = new RewindOutcome(live.Identity, earlier is null ? RewindStatus.Removed : RewindStatus.Rewound) { Changes = since };
        var unchanged = new RewindOutcome(live.Identity, RewindStatus.Unchanged);

        // The backup's point can precede the time, and a change between them is not to be undone.
        // Another cluster's backup lacks this cluster's changes, however old they are.
        var isBefore = live.Changes is [var last, ..] && (long)last.AtMs < request.At.ToUnixTimeMilliseconds();
        if (isBefore && since.Count > 0 && (request.OtherCluster is null || request.ChangedBy.Count > 0)) return unchanged;
        if (request.ChangedBy.Count == 0)
        {
            // A tick moves its reminder without a recorded change. A version alone does not suffice, because two clusters issue the same ones.
            var isSame = now[0].Equals(then.FirstOrDefault()) && (!request.RestoresReminders || live.Version == earlier?.Version);
            return isSame ? unchanged : outcome;
        }

        if (!since.Exists(change => request.ChangedBy.Contains(change.By))) return unchanged;
        if (since.Exists(change => !request.ChangedBy.Contains(change.By))) return Conflict("another version has changed it too");
        var isFull = live.Changes.Count == ChangeNames.MaxWriters;
        if (isFull && since.Count == now.Count) return Conflict("it has had more writers than it remembers");
        if (then is [var restored, ..] && request.ChangedBy.Contains(restored.By))
            outcome = outcome with { Reason = $"{restored.By} also wrote the restored state, so the time may be too late" };
        var hasLostWriter = then.Exists(old => !now.Exists(change => change.By == old.By));
        return hasLostWriter && !isFull ? Conflict("it was deleted and created again") : outcome;

        RewindOutcome Conflict(string reason) => outcome with { Status = RewindStatus.Conflict, Reason = reason };
    }

    /// <summary>Returns the change by which an earlier rewind has removed those of the named versions, if it may have kept their reminders.</summary>
    public static GrainChange? EarlierRewind(RewindRequest request, FoundGrain live) => request is { RestoresReminders: true, ChangedBy.Count: > 0 }
        ? live.Changes.FirstOrDefault(change => change.By == ChangeNames.Rewind && (long)change.AtMs >= request.At.ToUnixTimeMilliseconds())
        : null;

    /// <summary>Decides about the reminders of a grain that was rewound already. Nothing records whether that rewind restored them.</summary>
    /// <param name="request">The selection.</param>
    /// <param name="rewind">The change by that rewind.</param>
    /// <param name="live">The grain as an export returns it.</param>
    /// <param name="earlier">The grain in the backup.</param>
    public static RewindOutcome DecideReminders(RewindRequest request, GrainChange rewind, TransferGrain live, GrainState earlier)
    {
        var unchanged = new RewindOutcome(earlier.Identity, RewindStatus.Unchanged);
        var hasRun = live.IfVersion != rewind.Version;
        if (live.Reminders.Select(Comparable).SequenceEqual(earlier.Reminders.Select(Comparable))) return unchanged;
        if (!hasRun)
        {
            var hasItsState = ChangesOf(live.Changes, live.IfVersion)[0].Equals(ChangesOf(earlier.Changes, earlier.Version)[0]);
            return hasItsState
                ? new(earlier.Identity, RewindStatus.Rewound, "an earlier rewind had kept its reminders")
                : new(earlier.Identity, RewindStatus.Conflict, "it was rewound to another state");
        }

        // A restored reminder may have fired since, and must not fire again. A workflow that has run has set its own.
        return request.IsWorkflow ? unchanged : new(earlier.Identity, RewindStatus.Conflict, "its reminders differ, but it has run since its rewind");

        ReminderState Comparable(ReminderState reminder) =>
            new(reminder) { DueMs = hasRun && reminder.Schedule is not null ? 0 : reminder.DueMs, Attempts = null, TraceParent = "", Serial = 0 };
    }

    /// <summary>Returns the changes that brought new data. A grain that has recorded none has one by an unknown writer.</summary>
    public static List<GrainChange> ChangesOf(IEnumerable<GrainChange> recorded, ulong version) =>
        [.. recorded.Where(change => change.By != ChangeNames.Rewind).DefaultIfEmpty(new() { By = ChangeNames.Unknown, Version = version })];

    static RewindOutcome DecideAbsent(RewindRequest request, string identity, bool existed)
    {
        if (!existed) return new(identity, RewindStatus.Rejected, "it exists neither now nor in the backup");
        var isNamed = request.Identities.Count > 0 && request.ChangedBy.Count == 0;
        return isNamed || request.RestoresDeleted
            ? new(identity, RewindStatus.Rewound, "it had been deleted")
            : new(identity, RewindStatus.Missing, "it was deleted since; add --deleted to restore it");
    }
}
