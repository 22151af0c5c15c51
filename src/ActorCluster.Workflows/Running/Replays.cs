namespace ActorCluster.Workflows;

/// <summary>Decides when a runner replaces its execution with a replay, although it could continue.</summary>
/// <param name="code">The workflow's class.</param>
/// <param name="checksEveryOperation">Whether every outcome causes a replay.</param>
/// <param name="replayed">The length of the journal when the runner began.</param>
sealed class Replays(HostedWorkflow code, bool checksEveryOperation, int replayed)
{
    /// <summary>A longer history is replayed whenever it has doubled, because a test would take quadratic time.</summary>
    const int ShortHistory = 200;

    /// <summary>Returns whether a new execution must apply the next entries.</summary>
    public bool AreNeededFor(Progress progress, Execution execution)
    {
        var isChecked = checksEveryOperation && (progress.State.Entries <= ShortHistory || progress.State.Entries >= 2 * replayed);
        foreach (var entry in progress.Entries)
        {
            if (entry.Position <= replayed) continue;
            var needsReplay = (isChecked && entry.IsOutcome) || MayLeaveChanges(entry) || DiscardsChanges(entry, execution);
            if (!needsReplay) continue;
            replayed = progress.State.Entries;
            return true;
        }

        return false;
    }

    static bool DiscardsChanges(Entry entry, Execution execution) =>
        entry.Changed.Count > 0 && execution.Find(entry.Operation)?.Body?.Options.DiscardsChanges == true;

    /// <summary>Later code must not see what a failed attempt has done to the workflow's variables, or has added to its unit of work.</summary>
    bool MayLeaveChanges(Entry entry) => entry.IsFailureOfAttempt && (entry.Changed.Count > 0 || code.HasServicesPerScope);
}
