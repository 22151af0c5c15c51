using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Protocol.Grains;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>Identifies the changes that a turn has made so far. Two revisions are equal if it changed nothing between them.</summary>
readonly record struct Revision(ByteString State, int OtherChanges);

/// <summary>
/// Everything that one turn changes: its state, rows, messages, reminders and notifications. All of it commits together or not at all. Each resource
/// is created when a handler first uses it. Apart from <see cref="State"/>, the members need the <see cref="WorkLock"/> while a handler runs.
/// </summary>
sealed class UnitOfWork(ReplicatedGrain grain, GrainBasis basis, bool isReadOnly = false)
{
    WorkingCopy? _state;
    SpareState? _peeked;

    /// <summary>The state that an earlier call of the transaction has left, or null.</summary>
    ByteString? _releasedState;

    CollectionsOfTurn? _collections;
    EffectsOfTurn? _effects;
    Checkpoint? _continued;
    HashSet<WorkingCopy>? _rolledBack;
    Deletion? _atDeletion;
    KeptChanges? _kept;
    ByteString? _acceptedState;
    object? _argument;
    bool _hasUnknown;
    volatile bool _hasEnded;
    volatile bool _isSealed;

    public ReplicatedGrain Grain => grain;

    public GrainBasis Basis => basis;

    public bool IsReadOnly => isReadOnly;

    /// <summary>Gets whether this is the work of <see cref="StrayCode"/>, which belongs to no turn.</summary>
    public bool IsNeverCommitted { get; init; }

    /// <summary>Gets or sets whether a getter has returned what follows from its arguments and the committed bytes alone.</summary>
    public bool HasPureReply { get; set; }

    /// <summary>Gets the state. This is safe from any thread: if several load it concurrently, all get the copy of the first.</summary>
    public WorkingCopy State => _state ?? Interlocked.CompareExchange(ref _state, LoadState(), null) ?? _state;

    /// <summary>Gets the state if a handler has used it.</summary>
    public WorkingCopy? UsedState => _state;

    /// <summary>Gets the JSON of the state's objects, which a reply can copy, or null.</summary>
    public WrittenObjects? Written => ((_state as JsonCopy)?.Original ?? _peeked)?.Written;

    public CollectionsOfTurn Collections =>
        _collections ??= new CollectionsOfTurn(this, grain.LocateCollections?.Invoke(basis.Collections) ?? basis.Collections);

    public EffectsOfTurn Effects => _effects ??= new EffectsOfTurn(grain, basis.Reminders);

    /// <summary>Gets the effects for the log entry, or null if none were recorded.</summary>
    public TurnEffects? RecordedEffects => _effects?.Recorded;

    public ReminderSet Reminders => _effects?.Reminders ?? basis.Reminders;

    public bool DeletesState => RecordedEffects?.DeleteState == true;

    /// <summary>Gets or sets whether the changes may use the reserve of a full partition or node.</summary>
    public bool UsesReserve { get; set; }

    public TurnNotifications? Notifications { get; set; }

    /// <summary>Gets or sets the tracker of the transaction blocks that its handlers run.</summary>
    public BlockSavepoints? Blocks { get; set; }

    /// <summary>Gets the claims of the methods that continue after the turn, or null.</summary>
    public List<ObjectClaim>? Claims { get; private set; }

    /// <summary>Gets the delegates of timers and background work that the turn runs or has created, or null.</summary>
    public List<CapturedObjects>? Delegates { get; private set; }

    public bool HasChangedRows => _collections?.Revision > 0;

    public bool HasChanged(ValueRow row) => _collections?.HasChanged(row.Key) == true;

    /// <summary>Gets whether the turn uses the objects of an earlier turn, or leaves its own to a later one.</summary>
    public bool SharesCopies => _continued is not null || Claims is not null;

    public bool HasCopies => _state is not null || _collections is not null;

    /// <summary>Gets the state and the collection values that application code can change in place.</summary>
    public IEnumerable<WorkingCopy> Copies => _state is null ? _collections?.Copies ?? [] : _collections?.Copies.Append(_state) ?? [_state];

    /// <summary>Gets the copies that the turn had when it rolled something back. Application code may still refer to them.</summary>
    public IReadOnlyCollection<WorkingCopy> RolledBackCopies => _rolledBack ?? (IReadOnlyCollection<WorkingCopy>)[];

    /// <summary>Gets or sets whether the turn needs a log entry even without changes, to consume its call's sequence number or key.</summary>
    public bool IsAlwaysLogged { get; set; }

    /// <summary>Gets or sets an error after which nothing of the turn may commit, even if a handler has caught it.</summary>
    public Exception? Fault { get; set; }

    /// <summary>Gets whether the turn accepts no more effects and no more callbacks.</summary>
    public bool HasEnded => _hasEnded;

    /// <summary>Gets whether its handlers have returned, so that a later change would be lost although the turn may be acknowledged.</summary>
    public bool IsSealed => _isSealed;

    /// <summary>Gets the changes that commit even if the turn fails, or null.</summary>
    public Revision? Kept => _kept?.Revision;

    /// <summary>Gets the state as the last event has left it. An event-sourced grain must not change it otherwise.</summary>
    public ByteString AcceptedState => _acceptedState ?? basis.State;

    /// <summary>Notes the argument of a handler that starts.</summary>
    public void Receive(object argument)
    {
        _argument = argument;
        if (_hasUnknown) NoteUnknown();
    }

    /// <summary>Notes that a value with unknown properties was read, which the argument's records may then replace.</summary>
    public void NoteUnknown()
    {
        _hasUnknown = true;
        if (!isReadOnly && Interlocked.Exchange(ref _argument, null) is { } argument) ReceivedObjects.Add(argument);
    }

    public void AcceptState() => _acceptedState = State.Save();

    public void Watch(CapturedObjects? captured)
    {
        if (captured is not null) (Delegates ??= []).Add(captured);
    }

    /// <summary>Keeps only the bytes of the saved copies, so that the next call of a transaction gets copies of its own.</summary>
    public void ReleaseCopies()
    {
        _releasedState = _state?.Bytes ?? _releasedState;
        _state = null;
        _collections?.ReleaseCopies();
        _rolledBack = null;
        Delegates = null;
    }

    public void KeepChanges()
    {
        if (Fault is not null) throw new InvalidOperationException("The turn has failed, so its changes cannot be kept.", Fault);
        _kept = new(Save(), CaptureChanges());
    }

    /// <summary>Undoes everything after <see cref="KeepChanges"/>, and returns whether anything is left to commit.</summary>
    public bool TryReturnToKept()
    {
        if (_kept is not var (revision, restore)) return false;
        Fault = null;
        restore();
        return revision != new Revision(basis.State, 0);
    }

    /// <summary>Notes that the turn will never commit. Its handlers can still read. This is safe from any thread.</summary>
    public void Abandon()
    {
        _hasEnded = true;
        _collections?.EndReservation();
    }

    public void Seal()
    {
        _isSealed = _hasEnded = true;
        _collections?.EndReservation();
    }

    public void DeleteState()
    {
        Effects.Recorded.DeleteState = true;
        _atDeletion = new(Save().State, Effects.RemindersSet);
    }

    /// <summary>Notes that an earlier segment of the turn's method has deleted the state, so that all its changes come after that.</summary>
    public void ContinueDeletion() => _atDeletion = new(basis.State, Reminders: 0);

    /// <summary>Returns whether the turn set a reminder or wrote more than a new state after its deletion, which discards that too.</summary>
    public bool WroteAfterDeletion(ByteString state)
    {
        if (_atDeletion is not var (before, reminders)) return false;
        return Effects.RemindersSet > reminders || (!state.Equals(before) && !state.IsEmpty && !State.LooksLike(ByteString.Empty));
    }

    /// <summary>Serializes what was changed in place.</summary>
    /// <exception cref="InvalidOperationException">The turn is read-only, and has changed something.</exception>
    public Revision Save()
    {
        _collections?.Save();
        var others = (_effects?.Revision ?? 0) + (_collections?.Revision ?? 0) + (Notifications?.Bytes ?? 0);
        if (!isReadOnly) return new Revision(_state?.Save() ?? _releasedState ?? basis.State, others);
        if (others == 0 && _state?.LooksUnchanged() != false) return new Revision(basis.State, 0);
        throw new InvalidOperationException("a handler that was declared read-only changed the state or sent something");
    }

    public bool HasChanged() => HasChangedSince(new Revision(basis.State, 0));

    public bool HasChangedSince(Revision revision)
    {
        try
        {
            return Save() != revision;
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            return true; // The data cannot be serialized as it is now.
        }
    }

    /// <summary>Returns a function that undoes all later changes that are not kept. References into the turn's data stay valid.</summary>
    public Action Savepoint()
    {
        var kept = _kept?.Restore;
        var restore = CaptureChanges();
        return () => (_kept is var (_, later) && later != kept ? later : restore)();
    }

    Action CaptureChanges()
    {
        Save();
        var state = _state?.CaptureInTurn();
        var tryRestoreRows = _collections?.Savepoint();
        var restoreEffects = Effects.Savepoint();
        var restoreNotifications = Notifications?.Savepoint();
        var atDeletion = _atDeletion;
        var acceptedState = _acceptedState;
        return () =>
        {
            (_rolledBack ??= []).UnionWith(Copies);
            _state = state?.Copy;
            _atDeletion = atDeletion;
            _acceptedState = acceptedState;
            if (tryRestoreRows is null) _collections = null;
            if (restoreNotifications is null) Notifications = null;
            restoreEffects();
            restoreNotifications?.Invoke();
            if (state?.TryRestore() == false || tryRestoreRows?.Invoke() == false) Fault = CannotUndo();
        };
    }

    /// <summary>Undoes all changes of a segment of a reentrant method.</summary>
    public void RollBack()
    {
        if (TryReturnToKept()) return;
        (_rolledBack ??= []).UnionWith(Copies);
        _state = null;
        _acceptedState = null;
        _collections = null;
        var tick = RecordedEffects?.Tick;
        _effects = null;
        if (tick is not null) Effects.Settle(tick);
        _atDeletion = null;
        Notifications = null;
        if (_continued is not null && !(_continued.TryRestore() && TryContinueWith(_continued))) Fault = CannotUndo();
    }

    /// <summary>Returns the work of a read-only call within the turn, which has its own copy of the turn's changes so far.</summary>
    public UnitOfWork ReadOnlyView() =>
        new(grain, new GrainBasis(Save().State, Reminders, _collections?.Snapshot() ?? basis.Collections), isReadOnly: true);

    /// <summary>Keeps the state, and the values that a method has used, valid for that method's next turn.</summary>
    public void KeepFor(ObjectClaim claim)
    {
        if (!HasCopies && !(claim.IsShared && ClassFields.Of(grain).HasSignals)) return;
        claim.Values.UnionWith(_collections?.UsedValues ?? []);
        (Claims ??= []).Add(claim);
    }

    /// <summary>Prepares the end of a turn whose handler continues later. Only its last turn consumes its tick, number or key.</summary>
    public void Yield(ObjectClaim claim)
    {
        IsAlwaysLogged = false;
        RecordedEffects?.Tick = null;
        KeepFor(claim);
    }

    /// <summary>Captures the state and the specified values after the turn has saved them.</summary>
    public Checkpoint Checkpoint(GrainBasis result, HashSet<object?> values) =>
        new(result, _state?.Capture(), _collections?.Capture(values.Contains, static copy => copy.Capture()) ?? []);

    /// <summary>Uses the objects of an earlier turn instead of new copies.</summary>
    public bool TryContinueWith(Checkpoint earlier)
    {
        if (HasCopies || !earlier.Matches(basis)) return false;
        if (earlier.Values.Count > 0 && !basis.Collections.CanOpen) return false;
        _continued = earlier;
        _state = earlier.State?.Copy;
        foreach (var value in earlier.Values) Collections.Continue(value);
        return true;
    }

    /// <summary>Adds the changed rows to the effects, and returns the collections that the turn leaves, or null if they are unchanged.</summary>
    public CollectionBasis? WriteCollections() => DeletesState ? basis.Collections.AfterDeletion() : _collections?.Write();

    /// <summary>Returns the state for code that cannot change it, or null if that code needs <see cref="State"/> too.</summary>
    public SpareState? PeekState()
    {
        // A filter or an earlier call of the turn may have changed the state.
        if (_state is not null || _releasedState is not null) return null;
        grain.KeepLive(basis.State);
        return _peeked = grain.Model.Peek(basis.State);
    }

    WorkingCopy LoadState()
    {
        var state = ReadState();
        if (state.Unknown is not null) NoteUnknown();
        return state;
    }

    WorkingCopy ReadState()
    {
        if (_releasedState is { } released) return grain.Model.Read(released);
        var live = grain.KeepLive(basis.State);
        if (live is null || !isReadOnly || grain.Model.CopiesCheaply(basis.State)) return grain.Model.Read(basis.State);
        return live.Borrow(grain.Model, basis.State);
    }

    static InvalidOperationException CannotUndo() =>
        new("A change cannot be rolled back, because it is inside a framework type with a custom converter. Replace that value instead.");

    sealed record Deletion(ByteString State, int Reminders);

    sealed record KeptChanges(Revision Revision, Action Restore);
}
