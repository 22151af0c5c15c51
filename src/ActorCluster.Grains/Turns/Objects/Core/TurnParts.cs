namespace ActorCluster.Grains;

/// <summary>The objects of the copies that a turn has saved. It lists them only when a search needs them.</summary>
/// <param name="copies">The copies.</param>
/// <param name="work">The turn's work, or null outside a turn.</param>
sealed class TurnParts(IEnumerable<WorkingCopy> copies, UnitOfWork? work)
{
    readonly WorkingCopy[] _copies = [.. copies];
    Dictionary<object, WorkingCopy>? _owners;

    public static TurnParts None { get; } = new([], null);

    public bool IsEmpty => _copies.Length == 0;

    /// <summary>Returns the copy that an object is a part of, or null.</summary>
    public WorkingCopy? OwnerOf(object value)
    {
        if (_owners is not null) return _owners.GetValueOrDefault(value);
        if (!Array.Exists(_copies, copy => copy.MayContain(value))) return null;
        _owners = new(ReferenceEqualityComparer.Instance);
        foreach (var copy in _copies)
        {
            foreach (var part in copy.Parts) _owners[part] = copy;
        }

        return _owners.GetValueOrDefault(value);
    }

    /// <summary>Returns whether the turn has stored an object that equals an old one, as <c>State.Lines = [.. _lines]</c> does.</summary>
    public bool StoresEqualOf(object old, byte[] fingerprint)
    {
        if (work is null) return false;
        foreach (var copy in _copies)
        {
            var equal = CountIn(copy);
            if (equal == 0) continue;
            // An equal object that was stored before is a coincidence.
            if (copy.Collection is null ? equal > CountIn(work.Grain.Model.Read(work.Basis.State)) : work.HasChangedRows) return true;
        }

        return false;

        int CountIn(WorkingCopy copy) =>
            copy.Parts.Count(part => part.GetType() == old.GetType() && fingerprint.AsSpan().SequenceEqual(copy.Codec?.FingerprintOf(part)));
    }
}
