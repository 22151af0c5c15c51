using Google.Protobuf;

namespace ActorCluster.Grains.Streams;

/// <summary>The copies of stored data that the variables of an iterator refer to. They are kept whole, so that it can continue with them.</summary>
sealed class IteratorCopies
{
    /// <summary>Each copy, with one of its objects that a variable refers to.</summary>
    List<(WorkingCopy Copy, object Part)> _kept = [];

    public IEnumerable<WorkingCopy> Copies => _kept.Select(kept => kept.Copy);

    /// <summary>Checks the earlier copies at the end of a turn, and then keeps the copies that are still referred to.</summary>
    /// <param name="current">The turn's own copies, which it has saved.</param>
    /// <param name="variables">The objects that the iterator refers to, or null if there are too many to list, so that it may refer to any.</param>
    /// <param name="hasChanged">Compares an earlier copy with its bytes.</param>
    /// <returns>Whether an earlier copy has a change that is not stored.</returns>
    public bool HasLostChange(IReadOnlyList<WorkingCopy> current, IReadOnlySet<object>? variables, Func<WorkingCopy, bool> hasChanged)
    {
        var earlier = _kept;
        _kept = [];
        var isLost = false;
        foreach (var (copy, part) in earlier.ExceptBy(current, kept => kept.Copy))
        {
            var isStoredAgain = current.Any(other => other.Parts.Contains(part));
            if (isStoredAgain) continue;
            try
            {
                isLost |= hasChanged(copy) && !IsAmong(copy.Save(), current);
                KeepIfReferred(copy, variables);
            }
            catch (Exception e) when (e is NotSupportedException or InvalidOperationException)
            {
                isLost = true;
            }
        }

        foreach (var copy in current) KeepIfReferred(copy, variables);
        return isLost;
    }

    static bool IsAmong(ByteString bytes, IReadOnlyList<WorkingCopy> current) => current.Any(copy => copy.Bytes.Equals(bytes));

    void KeepIfReferred(WorkingCopy copy, IReadOnlySet<object>? variables)
    {
        if (copy.Parts.FirstOrDefault(part => variables?.Contains(part) != false) is not { } referred) return;
        copy.IsKept = true;
        _kept.Add((copy, referred));
    }
}
