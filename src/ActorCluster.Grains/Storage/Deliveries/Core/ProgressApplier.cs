using ActorCluster.Keyspace;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using static ActorCluster.Grains.Storage.GrainStatePart;

namespace ActorCluster.Grains.Storage;

/// <summary>Records what has become of sent messages and reminder ticks.</summary>
sealed class ProgressApplier(GrainStore store, HashRange range, Action<EffectsApplied>? watch)
{
    /// <summary>
    /// Applies the leader's delivery progress. Any of it may have been applied before, because a leader that did not learn the outcome proposes it
    /// again.
    /// </summary>
    public CommandReply Apply(EffectsProgress progress, in ApplyContext context)
    {
        var applied = OutboxProgress.Apply(progress, store.Outbox, store.Letters, context);
        // The version stays, so that the activation survives: its turns do not depend on the attempts.
        foreach (var failed in progress.FailedTicks)
            if (TryGetDue(failed.Grain, failed.Tick, out var key, out var grain))
                store.Set(key, grain, grain with { Reminders = grain.Reminders.With(failed.Tick, failed.Attempts) });

        var (earliest, version) = (ulong.MaxValue, context.Index);
        foreach (var moved in progress.Moved)
            if (TryGetDue(moved.Grain, moved.Tick, out var key, out var grain)) Pass(key, grain, moved.Tick);

        var letters = applied.DeadLetters.ToList();
        foreach (var dead in progress.DeadTicks)
        {
            if (!TryGetDue(dead.Grain, dead.Tick, out var key, out var grain)) continue;
            var letter = DeadLetterQueue.LetterOf(dead.Grain, grain.Reminders.Find(dead.Tick.Name)!, dead.Attempts, dead.Failure);
            if (!store.Letters.TryAdd(letter, progress.MaxDeadLetterBytes, context.TimeMs)) continue;
            letters.Add((letter, false));
            Pass(key, grain, dead.Tick);
        }

        if ((applied with { EarliestDueMs = earliest, DeadLetters = letters }) is { IsEmpty: false } work) watch?.Invoke(work);
        return new CommandReply { Version = version };

        // An activation knows its grain's reminders. The new version shows it that they have changed.
        void Pass(string key, StoredGrain grain, ReminderTick tick) =>
            earliest = Math.Min(earliest, store.Set(key, grain, grain with { Reminders = grain.Reminders.After(tick), Version = version }));
    }

    bool TryGetDue(GrainRef reference, ReminderTick tick, out string key, out StoredGrain grain) =>
        store.TryGet(key = KeyOf(reference.Kind, reference.Identity), out grain) && range.Contains(reference.Identity)
        && grain.Reminders.IsDue(tick) && store.Locks.Check(key) is null;
}
