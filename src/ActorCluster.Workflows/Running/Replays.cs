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
    public bool AreNeededFor(Progress progress)
    {
        var isChecked = checksEveryOperation && (progress.State.Entries <= ShortHistory || progress.State.Entries >= 2 * replayed);
        if (!progress.Entries.Any(entry => entry.Position > replayed && ((isChecked && entry.IsOutcome) || MayLeaveChanges(entry)))) return false;
        replayed = progress.State.Entries;
        return true;
    }

    /// <summary>Later code must not see what a failed attempt has done to the workflow's variables, or has added to its unit of work.</summary>
    bool MayLeaveChanges(Entry entry) => entry.IsFailureOfAttempt && (entry.Changed.Count > 0 || code.HasScopedState());
}
