namespace ActorCluster.Workflows;

/// <summary>Applies the changes of steps and calls that releases 0.6.0 and 0.7.0 have recorded. They are a stored format.</summary>
sealed class RecordedChanges
{
    const ulong OfAbsent = 1;
    const ulong OfObject = 2;

    /// <summary>A change is in the outcomes of all parallel steps that could have made it.</summary>
    readonly HashSet<(ulong Batch, int Number)> _applied = [];

    /// <summary>Returns the variables that an outcome says have changed.</summary>
    public static IEnumerable<string> VariablesOf(Entry outcome) =>
        outcome.Changed.Union(outcome.Changes.Select(change => change.Path[0].TrimEnd('\'')));

    /// <summary>Returns what a change records about the value that it has replaced.</summary>
    static ulong HashOf(object? value)
    {
        if (value is null) return 0;
        if (value == Slot.Absent) return OfAbsent;
        return DataShape.Of(value.GetType()).IsScalar ? ItemHasher.OfValue(value) : OfObject;
    }

    /// <summary>Applies the changes of an outcome, and returns why that is impossible, or null.</summary>
    /// <param name="outcome">The outcome.</param>
    /// <param name="variables">The variables of its operation.</param>
    /// <param name="hasOverlapped">Whether other code has run since the operation began, whose changes must not be overwritten.</param>
    public string? Apply(Entry outcome, IReadOnlyList<Variable> variables, bool hasOverlapped)
    {
        try
        {
            // Every replay runs this for every step, so it avoids LINQ.
            var pending = new List<Change>(outcome.Changes.Count);
            foreach (var change in outcome.Changes)
            {
                if (Slot.VariableOf(variables, change.Path)?.IsExcluded != true && _applied.Add((change.Batch, change.Number))) pending.Add(change);
            }

            while (pending.Count > 0) ApplyFirstBatch(pending, variables, hasOverlapped);
            return null;
        }
        catch (Exception e) when (!MemoryShortage.Caused(e))
        {
            return e.Message;
        }
    }

    /// <summary>Applies and removes the changes of one batch. All its paths describe the objects as they were before it.</summary>
    static void ApplyFirstBatch(List<Change> pending, IReadOnlyList<Variable> variables, bool hasOverlapped)
    {
        var (batch, assignments) = (pending[0].Batch, new List<Action>(pending.Count));
        foreach (var change in pending)
        {
            if (change.Batch == batch) assignments.Add(Prepare(change, variables, hasOverlapped));
        }

        foreach (var assign in assignments) assign();
        pending.RemoveAll(change => change.Batch == batch);
    }

    static Action Prepare(Change change, IReadOnlyList<Variable> variables, bool hasOverlapped)
    {
        var slot = Slot.Find(variables, change.Path) ?? throw Missing(change.Path);
        var before = HashOf(slot.Value);
        var hasOtherLength = slot.Key is int && (before == OfAbsent || change.Before == OfAbsent);
        if (before != change.Before && (hasOverlapped || hasOtherLength))
            throw new InvalidDataException($"Other code has also changed {Describe(change.Path)}.");

        var value = change.Value.Length > 0 ? Payload.Of(slot.Type).Read(change.Value) : Slot.Absent;
        foreach (var alias in change.Aliases)
        {
            var target = Slot.Find(variables, alias.Target)?.Value;
            if (target is null || target == Slot.Absent) throw Missing(alias.Target);
            if (alias.Path.Count == 0) value = target;
            else (new Slot(new[] { value }, 0).Find(alias.Path) ?? throw Missing(change.Path.Concat(alias.Path))).Set(target);
        }

        return () => slot.Set(value);
    }

    static InvalidDataException Missing(IEnumerable<string> path) => new($"Its code no longer has {Describe(path)}.");

    /// <summary>A key may be a secret, and the reason of a pause is logged.</summary>
    static string Describe(IEnumerable<string> path) => path.First() + string.Concat(path.Skip(1).Select(name => name[0] == '.' ? name : "[]"));
}
