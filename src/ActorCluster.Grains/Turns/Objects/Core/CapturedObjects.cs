namespace ActorCluster.Grains.Turns;

/// <summary>Fails a turn of a timer or of background work that changes an old copy of stored data, which its delegate has captured.</summary>
sealed class CapturedObjects
{
    readonly ReplicatedGrain _grain;
    readonly string _name;
    readonly ObjectWatch _watch;

    /// <summary>Whether the objects belong to suspended methods too, whose turns store their changes.</summary>
    bool _areShared;

    CapturedObjects(ReplicatedGrain grain, string name, Delegate code)
    {
        _grain = grain;
        _name = name;
        var search = ClassFields.Of(grain).Search;
        _watch = new ObjectWatch(grain, this, grain.SearchesCopies ? [new(name, _ => code, search), new(name, _ => LatestTurn, search)] : []);
    }

    /// <summary>Gets whether the delegate also runs between its turns, as background work does.</summary>
    public bool RunsBetweenTurns { get; private init; }

    /// <summary>Gets or sets the delegate of the latest turn of background work.</summary>
    public Delegate? LatestTurn { get; set; }

    /// <summary>Returns null if the delegate captures nothing but the grain, whose fields are checked in any case.</summary>
    public static CapturedObjects? OfTimer(ReplicatedGrain grain, Delegate tick) =>
        tick.Target is null or ReplicatedGrain ? null : new(grain, "a timer", tick);

    /// <summary>Returns null for the runtime's own work.</summary>
    public static CapturedObjects? OfBackgroundWork(ReplicatedGrain grain, Delegate work) =>
        work.Target is { } target && ReferenceSearch.IsRuntime(target.GetType())
            ? null
            : new(grain, "background work", work) { RunsBetweenTurns = true };

    /// <summary>Logs a change that was made outside a turn, where no call can fail. It then accepts the objects as they are.</summary>
    public void CheckBetweenTurns()
    {
        // Other turns may change and store what a timer has captured, or what suspended methods share.
        var isShared = !RunsBetweenTurns || _areShared;
        _watch.NoteOutsideChanges(isShared);
        if (isShared) return;
        if (_watch.TakeLostChanges(TurnParts.None).Any()) _grain.FaultLog?.ChangedBetweenTurns(_grain.Kind, _grain.Identity, _name);
    }

    public void BeginTurn()
    {
        CheckBetweenTurns();
        _watch.BeginWrite();
    }

    /// <summary>Accepts what a turn has done to the objects, because it has failed anyway, and finds those that it has captured.</summary>
    public void AfterFailure(TurnParts dropped)
    {
        _watch.Rebase();
        _watch.Update(dropped);
        _watch.EndWrite();
    }

    /// <summary>Checks the objects after a turn that has run or created the delegate, and finds those that it captures from now on.</summary>
    /// <param name="current">The turn's copies.</param>
    /// <param name="areShared">Whether later turns continue with those copies.</param>
    /// <exception cref="InvalidOperationException">A captured object has changed.</exception>
    public void Check(TurnParts current, bool areShared)
    {
        var lost = _watch.TakeLostChanges(current).MaxBy(change => change.IsOfTurn);
        _areShared |= areShared;
        _watch.Update(current);
        _watch.EndWrite();
        if (lost is null) return;
        if (!lost.IsOfTurn)
        {
            _grain.FaultLog?.ChangedBetweenTurns(_grain.Kind, _grain.Identity, _name);
            return;
        }

        throw new InvalidOperationException(
            $"In {_grain.GetType().Name}, the delegate of {_name} refers to {lost.Description} from an earlier turn, and a change to that copy is " +
            "not stored. Capture a key instead, and read the value again in the delegate.");
    }
}
