namespace ActorCluster.Grains.Turns;

/// <summary>Fails a turn that changes a copy of stored data through a field of the grain, which has kept that copy from an earlier turn.</summary>
sealed class GrainFields
{
    readonly ReplicatedGrain _grain;
    readonly ClassFields _class;
    readonly ObjectWatch _watch;

    GrainFields(ReplicatedGrain grain, ClassFields fields)
    {
        _grain = grain;
        _class = fields;
        _watch = new ObjectWatch(grain, grain, grain.SearchesCopies ? fields.Fields : []);
    }

    /// <summary>Returns null for most grains, whose fields hold only shared services and scalars.</summary>
    /// <param name="grain">A new grain.</param>
    /// <param name="constructed">The state that its constructor has used, or null.</param>
    public static GrainFields? Of(ReplicatedGrain grain, WorkingCopy? constructed)
    {
        var known = ClassFields.Of(grain);
        if (known.Fields.Length == 0) return null;
        var fields = new GrainFields(grain, known);
        if (constructed is not null) fields._watch.Update(new TurnParts([constructed], null));
        return fields;
    }

    /// <summary>Gets what the grain's code has put into its fields. A read-only field itself may hold an object from outside.</summary>
    public IEnumerable<(object Value, bool IsReadOnly)> Values =>
        from declared in _class.Fields
        let value = declared.Info.GetValue(_grain)
        where value is not null && !declared.IsInjected
        select (value, declared.Info.IsInitOnly);

    /// <param name="isReadOnly">Whether the turn can store nothing.</param>
    /// <param name="isAlone">Whether no other turn can have changed the objects.</param>
    public void BeginTurn(bool isReadOnly, bool isAlone)
    {
        if (isAlone) _watch.NoteOutsideChanges();
        if (!isReadOnly) _watch.BeginWrite();
    }

    public void EndWrite() => _watch.EndWrite();

    /// <summary>Accepts what a turn has done to the kept objects, because it has failed anyway, and finds those that it has kept.</summary>
    /// <param name="dropped">The turn's copies.</param>
    /// <param name="isAlone">Whether no other turn can have changed the objects.</param>
    public void AfterFailure(TurnParts dropped, bool isAlone)
    {
        if (isAlone) _watch.Rebase();
        _watch.Update(dropped);
    }

    /// <summary>Checks the kept objects after a turn has saved its copies, and finds those that are kept from now on.</summary>
    /// <param name="work">The turn's work.</param>
    /// <param name="isAlone">Whether no other turn can have changed the objects.</param>
    /// <exception cref="InvalidOperationException">A kept object has changed.</exception>
    public void Check(UnitOfWork work, bool isAlone)
    {
        var hasNoCopies = !work.HasCopies && work.RolledBackCopies.Count == 0;
        if (hasNoCopies && _watch.IsEmpty) return;
        var current = TurnParts.Of(work);
        string? problem = null;
        foreach (var lost in isAlone ? _watch.TakeLostChanges(current) : [])
        {
            // A read stores nothing anyway, and may fill a private cache of a value.
            if (work.IsReadOnly && lost.Collection is not null) continue;
            if (lost.IsOfTurn) problem = $"{_grain.GetType().Name}.{lost.Holder} refers to {lost.Description}";
            else _grain.FaultLog?.ChangedBetweenTurns(_grain.Kind, _grain.Identity, lost.Holder);
        }

        _watch.Update(current);
        if (problem is null) return;
        throw new InvalidOperationException(
            $"{problem} from an earlier turn, and a change to that copy is not stored. " +
            "Keep a key instead, and read the value again in every call. If the field has an object of its own that the grain stores from time " +
            "to time, store a copy of it, or mark the field [NonSerialized], which disables this check.");
    }
}
