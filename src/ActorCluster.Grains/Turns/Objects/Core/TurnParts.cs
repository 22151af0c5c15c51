using ActorCluster.Serialization;

namespace ActorCluster.Grains.Turns;

/// <summary>The objects of the copies that a turn has saved. It lists them only when a search needs them.</summary>
/// <param name="copies">The copies.</param>
/// <param name="work">The turn's work, or null outside a turn.</param>
sealed class TurnParts(IEnumerable<WorkingCopy> copies, UnitOfWork? work)
{
    /// <summary>Up to this number of copies, asking each is cheaper than listing the parts of all.</summary>
    const int FewCopies = 4;

    readonly WorkingCopy[] _copies = [.. copies];
    IReadOnlySet<object>?[]? _parts;
    long? _bytes;
    Dictionary<object, WorkingCopy>? _owners;
    Dictionary<object, WorkingCopy>? _oldOwners;
    Dictionary<object, int>? _positions;

    public static TurnParts None { get; } = new([], null);

    public IReadOnlyList<WorkingCopy> Saved => _copies;

    /// <summary>Gets the saved state, or null if the turn has not used it.</summary>
    public WorkingCopy? State => field ??= Array.Find(_copies, copy => copy.Collection is null);

    /// <summary>Gets a copy of the state from before the turn, or null outside a turn.</summary>
    public WorkingCopy? EarlierState => field ??= work?.Grain.Model.Read(work.Basis.State);

    /// <summary>Gets the size of the saved copies.</summary>
    public long Bytes => _copies.Length == 0 ? 0 : _bytes ??= _copies.Sum(copy => (long)copy.Bytes.Length);

    /// <summary>Gets the copies that the turn does not store, but that application code may have kept too.</summary>
    WorkingCopy[] Old { get; init; } = [];

    /// <summary>Returns the saved copies of a turn, with those that it has rolled back.</summary>
    public static TurnParts Of(UnitOfWork work) => new(work.Copies, work) { Old = [.. work.RolledBackCopies] };

    /// <summary>Returns the copies of a turn that has failed, and so has saved none.</summary>
    public static TurnParts OfFailed(UnitOfWork work) => new([], null) { Old = [.. work.Copies.Union(work.RolledBackCopies)] };

    /// <summary>Returns the saved or old copy that an object is a part of, or null.</summary>
    public WorkingCopy? OriginOf(object value)
    {
        if (OwnerOf(value) is { } owner) return owner;
        return Old.Length == 0 ? null : (_oldOwners ??= OwnersOf(Old, UnsavedPartsOf)).GetValueOrDefault(value);
    }

    /// <summary>Returns the saved copy that an object is a part of, or null.</summary>
    public WorkingCopy? OwnerOf(object value)
    {
        if (_owners is not null) return _owners.GetValueOrDefault(value);
        for (var i = _copies.Length - 1; i >= 0; i--)
        {
            if (!_copies[i].MayContain(value)) continue;
            if (_copies.Length > FewCopies) return (_owners = OwnersOf(_copies, static copy => copy.Parts)).GetValueOrDefault(value);
            _parts ??= new IReadOnlySet<object>?[_copies.Length];
            if ((_parts[i] ??= _copies[i].Parts).Contains(value)) return _copies[i];
        }

        return null;
    }

    /// <summary>Returns whether the turn has stored an object that equals an old one, as <c>State.Lines = [.. _lines]</c> does.</summary>
    public bool StoresEqualOf(object old, byte[] fingerprint)
    {
        if (work is null) return false;
        foreach (var copy in _copies)
        {
            var equal = CountIn(copy, old, fingerprint);
            if (equal == 0) continue;
            // An equal object that was stored before is a coincidence.
            if (copy.Collection is null ? equal > CountIn(EarlierState!, old, fingerprint) : work.HasChangedRows) return true;
        }

        return false;
    }

    public bool HasChanged(ValueRow row) => work?.HasChanged(row) == true;

    /// <summary>Returns the index of an object among the parts of the saved state, or null.</summary>
    public int? PositionOf(object value)
    {
        if (State is not { } state) return null;
        if (_positions is null)
        {
            var parts = state.Parts;
            _positions = new(parts.Count, ReferenceEqualityComparer.Instance);
            foreach (var part in parts) _positions[part] = _positions.Count;
        }

        return _positions.TryGetValue(value, out var position) ? position : null;
    }

    /// <summary>Returns the number of parts of a copy that have the type of an old object, and a fingerprint.</summary>
    public static int CountIn(WorkingCopy copy, object old, byte[] fingerprint) => copy.Parts.Count(part => IsEqual(copy, part, old, fingerprint));

    /// <summary>Returns how many parts of a copy with the type of an old object have each fingerprint, which is in Base64.</summary>
    public static Dictionary<string, int> CountValuesIn(WorkingCopy copy, object old) => copy.Parts
        .Where(part => part.GetType() == old.GetType())
        .CountBy(part => Convert.ToBase64String(copy.Codec?.FingerprintOf(part) ?? []))
        .ToDictionary();

    public static bool IsEqual(WorkingCopy copy, object part, object old, byte[] fingerprint) =>
        part.GetType() == old.GetType() && fingerprint.AsSpan().SequenceEqual(copy.Codec?.FingerprintOf(part));

    static Dictionary<object, WorkingCopy> OwnersOf(WorkingCopy[] copies, Func<WorkingCopy, IEnumerable<object>> partsOf)
    {
        var owners = new Dictionary<object, WorkingCopy>(ReferenceEqualityComparer.Instance);
        foreach (var copy in copies)
        {
            foreach (var part in partsOf(copy)) owners[part] = copy;
        }

        return owners;
    }

    /// <summary>The serializer cannot list these, because a failed turn may have left the value invalid.</summary>
    static IEnumerable<object> UnsavedPartsOf(WorkingCopy copy) =>
        new ObjectGraph(copy.Value, static (_, layout) => layout is { IsData: true, IsImmutable: false }).Objects
            .Where(part => part is not (ValueType or Array { Length: 0 }) && copy.MayContain(part) && !ObjectLayout.Of(part).IsStaticInstance(part));
}
