namespace ActorCluster.Workflows;

/// <summary>Applies the recorded changes of steps and calls to an execution that has not run them.</summary>
sealed class RecordedChanges
{
    const ulong OfAbsent = 1;
    const ulong OfObject = 2;

    /// <summary>A change is in the outcomes of all parallel steps that could have made it.</summary>
    readonly HashSet<(ulong Batch, int Number)> _applied = [];

    /// <summary>Returns what a change records about the value that it has replaced.</summary>
    public static ulong HashOf(object? value)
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
            foreach (var batch in outcome.Changes.Where(change => _applied.Add((change.Batch, change.Number))).GroupBy(change => change.Batch))
            {
                // All paths of a batch describe the objects as they were before it.
                var assignments = batch.Select(change => Prepare(change, variables, hasOverlapped)).ToList();
                foreach (var assign in assignments) assign();
            }

            return null;
        }
        catch (Exception e) when (!MemoryShortage.Caused(e))
        {
            return e.Message;
        }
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
