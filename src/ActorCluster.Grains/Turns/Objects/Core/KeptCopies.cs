using Google.Protobuf;

namespace ActorCluster.Grains;

/// <summary>A field of a grain or the variables of an iterator, with the objects that they refer to.</summary>
/// <param name="Name">The name for error messages.</param>
/// <param name="Objects">The objects, or null if there are too many to list, so that it may refer to any.</param>
/// <param name="Owned">The object of a read-only field. It existed before any turn, so a copy that contains it has only borrowed it.</param>
readonly record struct Referrer(string Name, IReadOnlySet<object>? Objects, object? Owned = null)
{
    /// <summary>Returns one of the parts of a copy to which it refers, or null.</summary>
    public object? FindIn(IReadOnlySet<object> parts)
    {
        if (Owned is not null && parts.Contains(Owned)) return null;
        if (Objects is null) return parts.FirstOrDefault();
        return parts.Count < Objects.Count ? parts.FirstOrDefault(Objects.Contains) : Objects.FirstOrDefault(parts.Contains);
    }
}

/// <summary>Detects changes to the copies that application code has kept from earlier turns. Such a change would never be stored.</summary>
sealed class KeptCopies
{
    List<Kept> _kept = [];

    public IEnumerable<WorkingCopy> Copies => _kept.Select(kept => kept.Copy);

    /// <summary>Checks the earlier copies at the end of a turn, and then keeps the copies that are still referred to.</summary>
    /// <param name="current">The turn's own copies, which it has saved.</param>
    /// <param name="referrers">What can keep a copy beyond the turn.</param>
    /// <param name="hasChanged">Compares an earlier copy with its bytes.</param>
    /// <returns>A copy with a lost change, or null.</returns>
    public Kept? Check(IReadOnlyList<WorkingCopy> current, List<Referrer> referrers, Func<WorkingCopy, bool> hasChanged)
    {
        var earlier = _kept;
        _kept = [];
        var own = earlier.Count > 0 ? current.ToHashSet() : [];
        Kept? lost = null;
        foreach (var kept in earlier.Where(kept => !own.Contains(kept.Copy)))
        {
            var isStoredAgain = current.Any(copy => kept.Parts.Exists(copy.Parts.Contains));
            if (isStoredAgain) continue;
            try
            {
                // The changed copy is the new baseline, so that only the turn that changed it fails.
                if (hasChanged(kept.Copy) && !IsAmong(kept.Copy.Save(), current)) lost = kept;
                KeepIfReferred(kept.Copy, referrers);
            }
            catch (Exception e) when (e is NotSupportedException or InvalidOperationException)
            {
                lost = kept;
            }
        }

        if (referrers.Count == 0) return lost;
        foreach (var copy in current) KeepIfReferred(copy, referrers);
        return lost;
    }

    /// <summary>Limits the number of matching copies. The oldest one stays, because it is usually that of <c>OnActivateAsync</c>.</summary>
    public void Trim(int atMost, Predicate<Kept> matches)
    {
        if (_kept.Count <= atMost) return;
        var surplus = _kept.FindAll(matches).Skip(1).SkipLast(atMost - 1).ToHashSet();
        _kept.RemoveAll(surplus.Contains);
    }

    static bool IsAmong(ByteString bytes, IReadOnlyList<WorkingCopy> current) => current.Any(copy => copy.Bytes.Equals(bytes));

    void KeepIfReferred(WorkingCopy copy, List<Referrer> referrers)
    {
        var parts = copy.Parts;
        Kept? kept = null;
        foreach (var referrer in referrers)
        {
            if (referrer.FindIn(parts) is not { } part) continue;
            kept ??= new Kept(copy);
            kept.Referrers.Add(referrer.Name);
            kept.Parts.Add(part);
        }

        if (kept is null) return;
        copy.IsKept = true;
        _kept.Add(kept);
    }

    public sealed class Kept(WorkingCopy copy)
    {
        public WorkingCopy Copy => copy;

        public List<string> Referrers { get; } = [];

        /// <summary>Gets the objects within the copy that are referred to.</summary>
        public List<object> Parts { get; } = [];
    }
}
