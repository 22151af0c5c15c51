using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>The row of a collection value.</summary>
/// <param name="Key">Its key in the grain's rows.</param>
/// <param name="CanMove">Whether the key is a position, so that another turn may have moved the value.</param>
readonly record struct ValueRow(ByteString Key, bool CanMove);

/// <summary>
/// The place of the stored object that an old copy stands for. In plain C#, a change to the copy would change that place, so an equal object
/// elsewhere is no evidence that the turn has stored the change.
/// </summary>
/// <param name="Collection">The name of its collection, or null if it is a part of the state.</param>
/// <param name="Row">Its row in that collection.</param>
/// <param name="Fingerprint">Its stored data.</param>
/// <param name="Position">Its index among the parts of the state, or null if that is unknown.</param>
sealed record StoredOriginal(string? Collection, ValueRow Row, byte[]? Fingerprint, int? Position)
{
    /// <summary>Returns whether a turn has removed it, or has replaced it with an object that equals the changed copy.</summary>
    public bool IsReplaced(TurnParts current, object copy, byte[] changed)
    {
        if (Collection is null) return CountInState(current, copy) is var (before, now) && now < before;
        var rows = current.Saved.Where(saved => saved.Collection == Collection).ToList();
        if (Row.CanMove && rows.Exists(saved => saved.IsAssigned && TurnParts.CountIn(saved, copy, changed) > 0)) return true;
        return current.HasChanged(Row) && rows.TrueForAll(saved => saved.Row != Row || TurnParts.CountIn(saved, copy, changed) > 0);
    }

    /// <summary>Returns whether it may still be stored after a turn, without the change that the copy has.</summary>
    public bool Remains(TurnParts current, object copy, byte[] changed)
    {
        if (Collection is not null) return !IsReplaced(current, copy, changed);
        return RemainsUnchanged(current, copy) || MayHaveAnotherChange(current, copy, changed);
    }

    /// <summary>Among equal objects, only its position shows which one has changed.</summary>
    bool RemainsUnchanged(TurnParts current, object copy)
    {
        if (Fingerprint is null) return false;
        if (current.State is { } state && TurnParts.CountIn(state, copy, Fingerprint) == 0) return false;
        var (before, now) = CountInState(current, copy);
        if (now >= before) return before > 0;
        return current.State?.Parts.Count == current.EarlierState?.Parts.Count && IsAtPosition(current, copy, Fingerprint);
    }

    /// <summary>The turn may have changed it through <c>State</c> if the copy has not taken its place, and its type has a new value.</summary>
    bool MayHaveAnotherChange(TurnParts current, object copy, byte[] changed)
    {
        if (current.State is not { } state || Position is null || IsAtPosition(current, copy, changed)) return false;
        if (current.EarlierState is not { } earlier) return false;
        var before = TurnParts.CountValuesIn(earlier, copy);
        var now = TurnParts.CountValuesIn(state, copy);
        now.Remove(Convert.ToBase64String(changed));
        return now.Any(value => value.Value > before.GetValueOrDefault(value.Key));
    }

    bool IsAtPosition(TurnParts current, object copy, byte[] fingerprint) => Position is { } position
        && current.State?.Parts.ElementAtOrDefault(position) is { } part
        && TurnParts.IsEqual(current.State, part, copy, fingerprint);

    (int Before, int Now) CountInState(TurnParts current, object copy)
    {
        if (Fingerprint is null || current.EarlierState is not { } earlier) return default;
        var before = TurnParts.CountIn(earlier, copy, Fingerprint);
        return (before, current.State is { } state ? TurnParts.CountIn(state, copy, Fingerprint) : before);
    }
}
