using ActorCluster.Grains.Collections;
using ActorCluster.Grains.Effects;
using ActorCluster.Grains.Observers;
using ActorCluster.Grains.Reentrancy;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains;

/// <summary>The working state that a turn shares with the reentrant calls from its own chain.</summary>
/// <param name="grain">The grain that owns the state.</param>
/// <param name="basis">The data that the turn begins from.</param>
/// <param name="isReadOnly">Whether the turn's handler is declared read-only.</param>
sealed class TurnWork(ReplicatedGrain grain, GrainBasis basis, bool isReadOnly = false)
{
    object? _state;
    SharedState? _shared;
    CollectionsOfTurn? _collections;
    (ByteString State, int Reminders)? _atDeletion;
    volatile bool _hasEnded;
    volatile bool _isSealed;

    public ReplicatedGrain Grain => grain;

    public bool IsReadOnly => isReadOnly;

    /// <summary>The data that it begins from. A turn in a batch, and a read-only call within a turn, get theirs just before they start.</summary>
    public GrainBasis Basis { get; set; } = basis;

    /// <summary>The serialized state that it begins from.</summary>
    public ByteString Applied => Basis.State;

    /// <summary>
    /// The deserialized state, which is loaded when a handler first accesses it. Read-only turns share one copy of a large committed state. Any other
    /// turn has its own copy, unless the state is pinned.
    /// </summary>
    public object State => _state ??= (_shared = isReadOnly ? SharedState.Of(grain, Applied) : null)?.Copy ?? Load();

    /// <summary>The state that a writing turn shares with suspended reentrant calls, or null. It is set before the handler starts.</summary>
    public PinnedState? Pinned { get; set; }

    /// <summary>Whether a reentrant method has thrown in this segment, although its filters may still be running.</summary>
    public bool HasThrown { get; set; }

    /// <inheritdoc cref="CollectionsOfTurn.Tracked"/>
    public IEnumerable<TrackedValue> TrackedValues => _collections?.Tracked ?? [];

    /// <summary>The key of its handler.</summary>
    public string Method { get; init; } = "";

    /// <summary>Whether other read-only turns have the same copy of the state.</summary>
    public bool SharesState => _shared is not null;

    /// <summary>Whether a handler has accessed the state.</summary>
    public bool HasUsedState => _state is not null;

    /// <summary>The durable collections, including the turn's changes.</summary>
    public CollectionsOfTurn Collections => _collections ??= new CollectionsOfTurn(this, Basis.Collections);

    /// <summary>The reminders, including the turn's changes.</summary>
    public ReminderSet Reminders => Effects is null ? Basis.Reminders : EffectRecorder.Reminders;

    /// <summary>Whether the turn's batch can verify the state later.</summary>
    public bool DefersVerification { get; set; }

    /// <summary>The state that the turn leaves, if its batch has yet to verify it.</summary>
    public IUnverifiedState? Unverified { get; private set; }

    /// <summary>The sends and reminders that commit with its state and its reply; null while there are none.</summary>
    public TurnEffects? Effects { get; set; }

    /// <summary>The calls of observers, which are sent if the turn succeeds; null while there are none.</summary>
    public TurnNotifications? Notifications { get; set; }

    /// <summary>Records further effects of the turn.</summary>
    public EffectsOfTurn EffectRecorder => field ??= new EffectsOfTurn(grain, Basis.Reminders, Effects ??= new TurnEffects());

    /// <summary>
    /// The fault of a call in the chain that failed after it had changed something. If it is set, nothing of the turn may be committed.
    /// </summary>
    public Exception? Fault { get; set; }

    /// <summary>The turn takes no more effects, and no more calls join it.</summary>
    public bool HasEnded
    {
        get => _hasEnded;
        set => _hasEnded = value;
    }

    /// <summary>Its handlers have returned, so a later change of the state would be lost although the turn may be acknowledged.</summary>
    public bool IsSealed => _isSealed;

    /// <summary>Gives the turn its own copy of the state, because its handler is about to replace the state.</summary>
    public void StopSharing()
    {
        if (_state is null || _shared is not null) (_state, _shared) = (Load(), null);
    }

    /// <summary>Takes a pinned state before the code runs, because it can change the state through a reference that it already holds.</summary>
    public void TakePinned()
    {
        if (Pinned is { IsLoaded: true }) _ = State;
    }

    /// <summary>Notes that its handlers have returned.</summary>
    public void Seal() => (_hasEnded, _isSealed) = (true, true);

    /// <summary>Notes what the turn had changed when it deleted its state.</summary>
    public void NoteDeletion() => _atDeletion = (Save(), RemindersSet);

    /// <summary>
    /// Whether the turn set a reminder or wrote more than a new state after it had deleted its state. The deletion discards that too.
    /// </summary>
    public bool WroteAfterDeletion(ByteString state) => _atDeletion is var (before, reminders)
        && (RemindersSet > reminders || (!state.Equals(before) && !state.IsEmpty && !grain.LooksTheSame(ByteString.Empty, state)));

    int RemindersSet => Effects?.Reminders.Count(change => !change.Cancel) ?? 0;

    /// <summary>Returns a checkpoint, which a part of the turn compares to detect changes if its handler throws.</summary>
    public (ByteString State, int Effects) Mark()
    {
        _collections?.Save();
        return (Save(), (Effects?.CalculateSize() ?? 0) + (_collections?.Revision ?? 0) + (Notifications?.Bytes ?? 0));
    }

    /// <summary>Returns the data that a read-only call within the turn begins from.</summary>
    public GrainBasis Snapshot() => new(Save(), Reminders, _collections?.Snapshot() ?? Basis.Collections);

    /// <summary>Adds the changes of collections to <see cref="Effects"/> after the handlers have returned.</summary>
    /// <returns>The collections that the turn leaves, or null if it has not changed them.</returns>
    public CollectionBasis? CompleteCollections()
    {
        if (Effects is { DeleteState: true }) return Basis.Collections.AfterDeletion();
        if (_collections is not null) return _collections.Complete();
        Basis.Collections.Kept?.Check(grain, [], isReadOnly);
        return null;
    }

    /// <summary>Serializes the current state.</summary>
    public ByteString Save()
    {
        ByteString bytes;
        if (_state is null) bytes = Applied;
        else if (isReadOnly) bytes = _shared?.Save(grain, Method) ?? (grain.IsAsRead(_state) ? Applied : grain.WriteState(_state));
        else if (DefersVerification && Pinned is null) (bytes, Unverified) = grain.WriteStateInBatch(_state);
        else bytes = grain.WriteState(_state);
        if (!_isSealed) return bytes;
        grain.CheckKeptReferences(_state);
        if (_state is not null) Pinned?.Saved(bytes);
        return bytes;
    }

    /// <summary>Code that outlives its turn must not take the pinned state away from a later turn.</summary>
    object Load() => Pinned is { } pinned && !_isSealed ? pinned.Take(Applied) : grain.ReadState(Applied);
}
