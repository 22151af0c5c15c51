using Google.Protobuf;

namespace ActorCluster.Grains.Reentrancy;

/// <summary>
/// The one deserialized state that all writing turns share while reentrant calls are in progress, because those calls may hold references into it
/// across an await. Only the activation's context uses it.
/// Invariant: when a turn takes the state, it equals the bytes that the turn begins from.
/// </summary>
sealed class PinnedState(ReplicatedGrain grain)
{
    object? _copy;

    /// <summary>The bytes that the last turn left, or null if it failed before it saved them.</summary>
    ByteString? _saved;

    (object Copy, ObjectImage Image)? _undo;

    public bool IsLoaded => _copy is not null;

    /// <summary>Gets how often the state was replaced by a new copy, which invalidates all references into it.</summary>
    public int Generation { get; private set; }

    /// <summary>Returns the state for the next turn, after undoing the changes of a turn that did not succeed.</summary>
    public object Take(ByteString applied)
    {
        if (_copy is not null && !applied.Equals(_saved) && (_copy = TryUndo(applied)) is null) Generation++;
        _saved = null;
        _undo = _copy is null ? null : (_copy, new ObjectImage(grain.PartsOf(_copy)));
        return _copy = _copy is null ? grain.ReadState(applied) : grain.Rebase(_copy, applied);
    }

    /// <summary>Records the result of the turn that took the state. The next turn begins from it only if that turn succeeds.</summary>
    public void Saved(ByteString state) => _saved = state;

    object? TryUndo(ByteString applied)
    {
        if (_undo is not var (before, image)) return null;
        try
        {
            image.Restore();
            var restored = grain.Rebase(before, applied);
            return grain.WriteState(restored).Equals(applied) ? restored : null;
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            return null; // A part of the change remains. The calls that may refer to it are interrupted.
        }
    }
}
