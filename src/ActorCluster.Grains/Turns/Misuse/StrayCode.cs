using ActorCluster.Calls;

namespace ActorCluster.Grains.Turns;

/// <summary>
/// Decides what happens when code uses a grain outside its turns. Every such use is reported. Code that a grain has started gets an exception.
/// Any other code, such as a service that raises an event, could stop the host with one, so it gets work that is never committed.
/// Invariant: a call that is in progress while such work loses a change does not succeed. This class is thread-safe.
/// </summary>
sealed class StrayCode(ReplicatedGrain grain)
{
    /// <summary>The code changes its work after it has got it, and one statement can get several, so the check waits for this many uses.</summary>
    const int UncheckedUses = 8;

    readonly Queue<(int Use, UnitOfWork Work)> _unchecked = new();

    /// <summary>The operations on collections share their work, so that a loop that empties a queue ends.</summary>
    UnitOfWork? _collections;

    int _uses;
    volatile int _lastLoss;

    /// <summary>Gets how many uses may have lost a change without an exception that a task observes.</summary>
    public int Uses => Volatile.Read(ref _uses);

    /// <summary>Reports a use, and returns the work that takes the place of a turn's.</summary>
    /// <exception cref="InvalidOperationException">A grain has started the code.</exception>
    /// <exception cref="OperationCanceledException">The code belongs to a reentrant call that was stopped at an await.</exception>
    public UnitOfWork Use(GrainMember member)
    {
        var error = Report(member);
        if (MustThrow())
        {
            // No task observes a callback that other code has posted to the grain's context, so a call that waits for it must fail.
            if (CallScope.Current is null) _lastLoss = Interlocked.Increment(ref _uses);
            throw MisuseExceptions.Mark(error);
        }

        UnitOfWork work;
        (int Use, UnitOfWork? Work) oldest = default;
        lock (_unchecked)
        {
            work = member == GrainMember.Collection ? WorkOfCollections(error) : NewWork();
            _unchecked.Enqueue((Interlocked.Increment(ref _uses), work));
            if (_unchecked.Count > UncheckedUses) oldest = _unchecked.Dequeue();
        }

        if (oldest.Work is not null && HasChanged(oldest.Work)) _lastLoss = oldest.Use;
        return work;
    }

    /// <summary>Reports a change that needs no work, because it is dropped.</summary>
    /// <inheritdoc cref="Use" path="/exception"/>
    public void Discard(GrainMember member)
    {
        Use(member);
        _lastLoss = Uses;
    }

    /// <summary>Returns the failure of a call that began after a number of <see cref="Uses"/>, or null if no change was lost since then.</summary>
    public Exception? LossSince(int uses)
    {
        if (Uses == uses) return null;
        UnitOfWork[] later;
        lock (_unchecked) later = [.. _unchecked.Where(entry => entry.Use > uses).Select(entry => entry.Work)];
        return _lastLoss <= uses && !Array.Exists(later, HasChanged) ? null : new InvalidOperationException(
            $"While this call ran, a callback used {grain.Kind}/{grain.Identity} outside of a turn, so its change was lost. "
            + "Have the callback pass its result to the handler, or call the grain. A reentrant method must not use ConfigureAwait(false).");
    }

    static bool HasChanged(UnitOfWork work)
    {
        lock (work) return work.HasChanged();
    }

    Exception Report(GrainMember member)
    {
        var turn = Turn.Current;
        if (turn?.Interruption is { } interruption) return interruption;

        var error = new InvalidOperationException(
            $"{grain.Kind}/{grain.Identity} used {member.Name} outside of a turn, where a change would be lost. Await the task in the handler, "
            + "use StartTimer, or have the task or callback call the grain. A reentrant method must not use it after ConfigureAwait(false) or in "
            + $"Task.Run.{member.Advice}");
        if (turn is { IsRunning: true } && turn.Grain == grain) turn.Misuse = error;

        // The turn of a handler that its activation abandoned has failed visibly.
        if (grain.RunningWork is null) grain.FaultLog?.UsedOutsideTurn(grain.Kind, grain.Identity, member.Name, error);
        return error;
    }

    bool MustThrow()
    {
        // The runtime catches an exception in a grain's context. Without a node, only the exception can report the use.
        if (SynchronizationContext.Current is GrainContext || grain.FaultLog is null) return true;
        return CallScope.Current is not null && MisuseExceptions.AreHandled;
    }

    UnitOfWork WorkOfCollections(Exception error)
    {
        if (_collections is { Fault: null, Collections.IsHalfFull: false } work && work.Basis == grain.Committed) return work;
        work = NewWork();
        if (work.Basis.Collections is not { IsAvailable: true, CanOpen: true }) throw MisuseExceptions.Mark(error);
        return _collections = work;
    }

    UnitOfWork NewWork() => new(grain, grain.Committed) { IsNeverCommitted = true };
}
