using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>The copies of stored data that the variables of an iterator refer to. They are kept whole, so that it can continue with them.</summary>
sealed class IteratorCopies
{
    /// <summary>Variables that are too large to search count as referring to the copies of this many first and last turns.</summary>
    const int AssumedTurns = 4;

    /// <summary>Each copy, with one of its objects that a variable refers to, and the number of its turn.</summary>
    List<(WorkingCopy Copy, object Part, long Turn)> _kept = [];

    /// <summary>The number of turns that have had copies.</summary>
    long _turns;

    public IEnumerable<WorkingCopy> Copies => _kept.Select(kept => kept.Copy);

    /// <summary>Checks the earlier copies at the end of a turn, and then keeps the copies that are still referred to.</summary>
    /// <param name="current">The turn's own copies, which it has saved.</param>
    /// <param name="variables">The objects that the iterator refers to.</param>
    /// <param name="isComplete">Whether it refers to no others.</param>
    /// <param name="hasChanged">Compares an earlier copy with its bytes.</param>
    /// <returns>Whether an earlier copy has a change that is not stored.</returns>
    public bool HasLostChange(IReadOnlyList<WorkingCopy> current, ReachedObjects variables, bool isComplete, Func<WorkingCopy, bool> hasChanged)
    {
        if (current.Count > 0) _turns++;
        var earlier = _kept;
        _kept = [];
        var isLost = false;
        foreach (var (copy, part, turn) in earlier.ExceptBy(current, kept => kept.Copy))
        {
            var isStoredAgain = current.Any(other => other.Parts.Contains(part));
            if (isStoredAgain) continue;
            try
            {
                isLost |= hasChanged(copy) && !IsAmong(copy.Save(), current);
                KeepIfReferred(copy, turn);
            }
            catch (Exception e) when (e is NotSupportedException or InvalidOperationException)
            {
                isLost = true;
            }
        }

        foreach (var copy in current) KeepIfReferred(copy, _turns);
        return isLost;

        void KeepIfReferred(WorkingCopy copy, long turn)
        {
            var isAssumed = !isComplete && (turn <= AssumedTurns || turn > _turns - AssumedTurns);
            if (copy.Parts.FirstOrDefault(part => isAssumed || variables.Contains(part)) is not { } referred) return;
            copy.IsKept = true;
            _kept.Add((copy, referred, turn));
        }
    }

    static bool IsAmong(ByteString bytes, IReadOnlyList<WorkingCopy> current) => current.Any(copy => copy.Bytes.Equals(bytes));
}
