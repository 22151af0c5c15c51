using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>Records a turn's changes to its grain's durable collections, and enforces their limits. It is created on first use.</summary>
sealed class CollectionsOfTurn
{
    /// <summary>The size of a change in the log, excluding its key and its value.</summary>
    const int OverheadBytes = 8;

    /// <summary>A read-only turn can scan any number of values, so it checks and releases them whenever they reach this size.</summary>
    const int ReadOnlyTrackedBytes = 8 * 1024 * 1024;

    /// <summary>A turn holds this much without a reservation, and reserves more in steps of this size.</summary>
    const int ReservationStepBytes = 256 * 1024;

    readonly UnitOfWork _work;
    readonly CollectionBasis _basis;
    readonly CollectionView _began;
    readonly Dictionary<string, CollectionOfTurn> _open = new(StringComparer.Ordinal);
    Dictionary<ByteString, ByteString?>? _changes;
    List<ByteString>? _dropped;
    Dictionary<object, UnknownProperties>? _unknown;

    /// <summary>The unknown properties of the value whose member held a reference. Null: several values held it.</summary>
    Dictionary<object, UnknownProperties?>? _holders;

    IRowReservation? _reservation;
    ulong _lastId;
    uint _collections;
    long _changedBytes;
    long _trackedBytes;

    /// <exception cref="InvalidOperationException">The grain cannot use collections.</exception>
    public CollectionsOfTurn(UnitOfWork work, CollectionBasis basis)
    {
        if (!basis.IsAvailable)
        {
            throw new InvalidOperationException(
                $"Kind '{work.Grain.Kind}' cannot use durable collections, because it stores nothing. " +
                $"Register it without {nameof(GrainKindOptions.Workers)}.");
        }

        (_work, _basis, _lastId, _collections) = (work, basis, basis.Header.LastId, basis.Header.Collections);
        View = _began = basis.Open();
    }

    /// <summary>Gets the rows, including the turn's changes.</summary>
    public CollectionView View { get; private set; }

    public bool IsReadOnly => _work.IsReadOnly;

    /// <summary>Gets whether the changes take half of what a turn may change.</summary>
    public bool IsHalfFull => _changedBytes > Limits.MaxValueBytes / 2;

    /// <summary>Gets the values that application code may hold and change in place.</summary>
    public IEnumerable<WorkingCopy> Copies => _open.Values.SelectMany(collection => collection.Copies);

    /// <summary>Gets the mutable values that the turn's own code has read or stored.</summary>
    public HashSet<object?> UsedValues => field ??= new(ReferenceEqualityComparer.Instance);

    /// <summary>Gets the number of changes so far. Call <see cref="Save"/> first to include values that were changed in place.</summary>
    public int Revision { get; private set; }

    /// <exception cref="InvalidOperationException">The collection has items of another shape.</exception>
    public CollectionOfTurn Open(string name, string shape)
    {
        if (!_open.TryGetValue(name, out var collection))
        {
            _open[name] = collection = new CollectionOfTurn(this, name, StoredInfoOf(name), shape);
        }

        return collection.Shape == shape ? collection : throw new InvalidOperationException(
            $"Collection '{name}' is a {collection.Shape}, so it cannot be used as a {shape}. Use another name, and move the items.");
    }

    /// <summary>Gets these collections, or those of the running turn if this one has ended.</summary>
    /// <exception cref="InvalidOperationException">No turn is running.</exception>
    public CollectionsOfTurn Current =>
        _work.IsSealed ? (_work.Grain.RunningWork ?? _work.Grain.StrayCode.Use(GrainMember.Collection)).Collections : this;

    /// <summary>Throws unless the turn may change collections.</summary>
    /// <param name="adds">Whether the change stores a value.</param>
    public void CheckWritable(bool adds)
    {
        if (IsReadOnly) throw new InvalidOperationException("A read-only handler cannot change a durable collection.");
        if (_work.HasEnded) throw new InvalidOperationException("A durable collection cannot be changed after the activation or the turn has ended.");
        if (adds && _work.DeletesState)
            throw new InvalidOperationException("A value cannot be stored after DeleteState, because the deletion would discard it.");
    }

    /// <summary>Returns the prefix for a collection that gets its first item.</summary>
    public ByteString Create()
    {
        if (_collections >= GrainLimits.CollectionsPerGrain)
            throw new InvalidOperationException($"A grain can have at most {GrainLimits.CollectionsPerGrain} collections that are not empty.");
        _collections++;
        return CollectionKeys.ItemsOf(_work.Grain.Epoch, ++_lastId);
    }

    public void NoteEmptied() => _collections -= Math.Min(1, _collections);

    /// <summary>Sets a row, or removes it if the value is null.</summary>
    public void Change(ByteString key, ByteString? value)
    {
        _changes ??= [];
        _changedBytes += (value?.Length ?? 0) + (_changes.TryGetValue(key, out var before) ? -(before?.Length ?? 0) : OverheadBytes + key.Length);
        if (_changedBytes > Limits.MaxValueBytes)
            throw Fail($"A turn can change at most {Limits.MaxValueBytes} bytes of its collections. Divide the work among several turns.");
        _changes[key] = value;
        View = View.With(new PendingRow(key, value, _basis.Header.Sequence + 1));
        Revision++;
    }

    /// <summary>Returns whether the turn has written or removed a row.</summary>
    public bool HasChanged(ByteString key) =>
        _changes?.ContainsKey(key) == true || _dropped?.Exists(prefix => key.Span.StartsWith(prefix.Span)) == true;

    /// <summary>Removes all rows with a prefix. The view keeps them, because the prefix is never read again.</summary>
    public void Drop(ByteString prefix)
    {
        (_dropped ??= []).Add(prefix);
        Revision++;
    }

    /// <summary>Reserves memory for a value that is checked for changes at the end of the turn.</summary>
    public void Reserve(int bytes)
    {
        // Such work has no end at which it could return a reservation.
        if (_work.IsNeverCommitted && _trackedBytes >= ReservationStepBytes) ReleaseCopies();
        var hasMemory = HasMemory();
        if (IsReadOnly && (!hasMemory || _trackedBytes >= ReadOnlyTrackedBytes))
        {
            foreach (var collection in _open.Values) collection.ReleaseValues();
            _trackedBytes = 0;
        }
        else if (!hasMemory)
        {
            throw _work.Fault = new RetryLaterException(
                "the running turns of the node hold too many values of their collections; retry later, or scan in a read-only method", []);
        }

        _trackedBytes += bytes;
        if (_trackedBytes <= GrainLimits.TrackedBytesPerTurn) return;
        throw Fail(
            $"A turn that may write can use at most {GrainLimits.TrackedBytesPerTurn} bytes of values from its collections, because it must " +
            "check them for changes. Read a smaller range, or use a read-only method.");
    }

    /// <summary>Returns the turn's memory to the node. This is safe from any thread.</summary>
    public void EndReservation() => _reservation?.Dispose();

    /// <summary>Captures the saved values that match a condition.</summary>
    public List<CapturedValue> Capture(Func<object?, bool> matches, Func<WorkingCopy, WorkingCopy.Snapshot> capture) =>
        [.. _open.Values.SelectMany(collection => collection.Capture(matches, capture))];

    /// <summary>Stops tracking the saved values, so that the next use of one reads a new copy.</summary>
    public void ReleaseCopies()
    {
        foreach (var collection in _open.Values) collection.ReleaseCopies();
        UsedValues.Clear();
        _trackedBytes = 0;
    }

    /// <summary>Returns the bytes that replace a value which was stored without a generated member. A writing turn also stores them.</summary>
    /// <param name="row">The stored value.</param>
    /// <param name="generated">The value as this turn has read it.</param>
    /// <param name="member">The member's name.</param>
    public ByteString Complete(IncompleteRow row, ByteString generated, string member)
    {
        var completed = _work.Grain.CompleteValue(row, generated, member);
        // The rest of the turn's limit is left for its own changes. Another turn stores what does not fit.
        var fits = _changedBytes + completed.Length < Limits.MaxValueBytes / 4;
        if (fits && !IsReadOnly && !_work.HasEnded && !_work.DeletesState) Change(row.Row, completed);
        return completed;
    }

    /// <summary>Makes a value of an earlier turn the object of its row. It counts toward this turn's limit.</summary>
    public void Continue(CapturedValue value)
    {
        var copy = value.Snapshot.Copy;
        NoteUnknown(new Decoded(copy.Value, copy.Unknown));
        _trackedBytes += CollectionOfTurn.OverheadBytes + copy.Bytes.Length;
        Open(value.Collection, value.Shape).Continue(value);
    }

    /// <summary>Returns a function that undoes all changes after the last <see cref="Save"/>, and returns false if a part of them remains.</summary>
    public Func<bool> Savepoint()
    {
        var view = View;
        var changes = _changes?.ToArray();
        var dropped = _dropped?.ToArray();
        var counters = (_collections, _changedBytes, Revision);
        var values = Capture(static _ => true, static copy => copy.CaptureInTurn());
        var versions = _open.Values.ToDictionary(collection => collection, collection => collection.Version);
        return () =>
        {
            View = view;
            _changes = changes?.ToDictionary();
            _dropped = dropped?.ToList();
            (_collections, _changedBytes, Revision) = counters;
            _trackedBytes = 0;
            foreach (var collection in _open.Values) collection.Reset(StoredInfoOf(collection.Name), versions.GetValueOrDefault(collection));
            values.ForEach(Continue);
            return values.TrueForAll(value => value.Snapshot.TryRestore());
        };
    }

    /// <summary>Remembers the unknown properties of a value that was read, so that they follow it to another key or collection.</summary>
    public void NoteUnknown(Decoded read)
    {
        if (IsReadOnly || read is not { Value: { } value, Unknown: { } unknown }) return;
        _work.NoteUnknown();
        (_unknown ??= new(ReferenceEqualityComparer.Instance))[value] = unknown;
        _holders ??= new(ReferenceEqualityComparer.Instance);
        foreach (var member in unknown.Root.Members ?? [])
            if (UnknownProperties.IsEvidence(member)) _holders[member] = _holders.ContainsKey(member) ? null : unknown;
    }

    /// <summary>Returns the unknown properties of a value to store: its own, its original's, or else the replaced value's.</summary>
    public UnknownProperties? UnknownOf(object? value, ValueCodec codec, UnknownProperties? replaced)
    {
        if (value is null || _unknown is null) return replaced;
        if (_unknown.TryGetValue(value, out var own)) return own;
        // A "with" expression copies references. Each string that was read is a separate instance, so a shared one identifies the original.
        var originals = codec.MembersOf(value).Select(member => member is null ? null : _holders!.GetValueOrDefault(member))
            .Where(original => original?.Root.Value?.GetType() == value.GetType()).ToList();
        return originals.Count == 0 || originals.Contains(replaced) ? replaced : originals[0];
    }

    /// <summary>Records the values that were changed in place.</summary>
    public void Save()
    {
        foreach (var collection in _open.Values) collection.Save();
    }

    /// <summary>Returns the basis of a read-only call within the turn.</summary>
    public CollectionBasis Snapshot() => _basis.FixedAt(_work.Grain.Address, View);

    /// <summary>Adds the changes to the turn's effects after its handlers have returned.</summary>
    /// <returns>The basis of the next turn, or null if nothing has changed.</returns>
    public CollectionBasis? Write() => _changes is null && _dropped is null ? null : Record(_work.Effects.Recorded);

    /// <summary>Returns whether the node has memory for the values so far, and for one more.</summary>
    bool HasMemory()
    {
        if (_trackedBytes < ReservationStepBytes + (_reservation?.Bytes ?? 0)) return true;
        if (_work.HasEnded) return !IsReadOnly;
        _reservation ??= _work.Grain.Scope.ReserveRows?.Invoke();
        return _reservation?.TryGrowTo(_trackedBytes) != false;
    }

    CollectionInfo? StoredInfoOf(string name) =>
        View.Find(CollectionKeys.InfoOf(name)) is { } bytes ? CollectionInfo.Parser.ParseFrom(bytes.Span) : null;

    CollectionBasis Record(TurnEffects effects)
    {
        foreach (var (key, value) in _changes ?? [])
            effects.Rows.Add(value is null ? new CollectionRow { Key = key } : new CollectionRow { Key = key, Value = value });
        foreach (var prefix in _dropped ?? []) effects.Rows.Add(new CollectionRow { Key = prefix, DropsPrefix = true });
        var header = new CollectionsHeader
        {
            Epoch = _work.Grain.Epoch.ToMessage(),
            Sequence = _basis.Header.Sequence + 1,
            LastId = _lastId,
            Collections = _collections,
        };
        effects.RowsHeader = header.Serialize();
        return _basis.After(_work.Grain.Address, _began, View, header, effects.RowsHeader);
    }

    /// <summary>An operation may have stopped halfway, so the turn fails even if its handler catches the exception.</summary>
    public Exception Fail(string message) => _work.Fault = new InvalidOperationException(message);
}
