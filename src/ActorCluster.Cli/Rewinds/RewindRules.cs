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
        if (live.Changes is [var last, ..] && (long)last.AtMs < request.At.ToUnixTimeMilliseconds() && since.Count > 0) return unchanged;
        if (request.ChangedBy.Count == 0)
        {
            // A tick moves its reminder without a recorded change.
            var isSame = request.RestoresReminders ? live.Version == earlier?.Version : now[0].Equals(then.FirstOrDefault());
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
