namespace ActorCluster.Serialization;

/// <summary>
/// Evaluates the computed properties of one graph on a clone of it, so that a getter with a side effect, such as <c>Next =&gt; ++_last</c>, does not
/// change the value that is being written.
/// </summary>
sealed class GetterSandbox(WalkFindings findings, bool usesPlans)
{
    /// <summary>A getter may compare a member with a static instance by reference.</summary>
    readonly ObjectCloner _cloner = new(static (value, layout) => layout.IsStaticInstance(value));

    /// <summary>The results in a graph with shared objects. The reader recognizes an object by its JSON, so that must not vary.</summary>
    readonly Dictionary<object, Dictionary<StoredMember, object?>> _results = new(ReferenceEqualityComparer.Instance);

    public object? Evaluate(ObjectContract contract, StoredMember member, object owner)
    {
        if (findings.Shared is null || owner is ValueType) return Run(contract, member, owner);
        if (!_results.TryGetValue(owner, out var results)) _results[owner] = results = [];
        return results.TryGetValue(member, out var known) ? known : results[member] = Run(contract, member, owner);
    }

    object? Run(ObjectContract contract, StoredMember member, object owner)
    {
        if (usesPlans && findings.Shared is null && !_cloner.HasClone(owner)) CopyPlainMembers(contract, owner);
        var clone = _cloner.Clone(owner)!;
        var value = member.Get!(clone);
        var layout = ObjectLayout.Of(owner);
        return layout.IsLeaf && layout.HaveSameFields(owner, clone) ? value : KeepGenerated(contract, member, owner, clone, value);
    }

    /// <summary>A plan copies far faster than the cloner. If a member shares an object with another, a second pass replaces the result.</summary>
    void CopyPlainMembers(ObjectContract contract, object owner)
    {
        foreach (var member in contract.Members)
        {
            if (member is not { Field: not null, IsStored: true, Plan: { DropsFields: false } plan }) continue;
            if (member.Get!(owner) is not { } value || value is ValueType || _cloner.HasClone(value) || !plan.SameRoot(value, value)) continue;
            if (plan.CopyRoot(value) is { } copy && copy.GetType() == value.GetType()) _cloner.Add(value, copy);
        }
    }

    object? KeepGenerated(ObjectContract contract, StoredMember member, object owner, object clone, object? value)
    {
        var filled = Array.FindAll(contract.Members, other => other.Field is not null && other.IsDefaultIn(owner) && !other.IsDefaultIn(clone));
        if (filled.Length == 0 || !IsStable(member, clone, value, filled)) return value;

        // The getter creates a stored value on first use, as "Id => _id ??= Guid.NewGuid()" does. Storing it now gives all reads the same one.
        var emptyCaches = Array.FindAll(contract.Caches, cache => cache.Field.GetValue(owner) is null);
        value = member.Get!(owner);
        foreach (var cache in emptyCaches) cache.Undo(owner);
        foreach (var other in filled) other.Field!.SetValue(clone, _cloner.Clone(other.Get!(owner)));
        if (Array.Exists(filled, other => !other.IsDefaultIn(owner)) && !member.HasConstantGetter) findings.Generated ??= contract.Describe(member);
        return _cloner.Clone(value);
    }

    /// <summary>Returns whether a second evaluation returns the same value and changes nothing more.</summary>
    static bool IsStable(StoredMember member, object clone, object? value, StoredMember[] filled)
    {
        var before = Array.ConvertAll(filled, other => other.Get!(clone));
        return FieldComparer.FindDifference(value, member.Get!(clone)) is null && before.SequenceEqual(filled.Select(other => other.Get!(clone)));
    }
}
