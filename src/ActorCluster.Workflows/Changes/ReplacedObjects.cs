namespace ActorCluster.Workflows;

/// <summary>
/// The objects whose changes releases 0.6.0 and 0.7.0 could not record, and that the code has replaced with the step's result. Another reference
/// to such an object lacks the change.
/// </summary>
sealed class ReplacedObjects(WorkflowData data)
{
    readonly Dictionary<object, (string Step, string Variable)> _objects = new(ReferenceEqualityComparer.Instance);

    /// <summary>Returns the changed variables on which later code can depend, because the step's result has not replaced them.</summary>
    /// <param name="step">The step, whose result the code has seen.</param>
    /// <param name="changed">The variables that it has changed, with their values from before the code saw the result.</param>
    public List<Variable> FindKept(Operation step, List<(Variable Variable, object? Value)> changed)
    {
        if (changed.Count == 0) return [];
        var replaced = new HashSet<object>(ReferenceEqualityComparer.Instance);
        foreach (var (variable, value) in changed.Where(old => !IsKept(old)))
        {
            if (value is null or ValueType or string || !replaced.Add(value)) continue;
            _objects[value] = (step.ToString(), variable.Name);
        }

        // The owner of a replaced object is only another reference to it.
        return [.. changed.Where(old => IsKept(old) && !replaced.Overlaps(ObjectsOf([old.Value]))).Select(old => old.Variable)];

        static bool IsKept((Variable Variable, object? Value) old) => Variable.IsSame(old.Variable.Value, old.Value);
    }

    /// <summary>Returns why a new operation must not run, if it has captured one of the objects, and otherwise null.</summary>
    public string? Check(Operation begun)
    {
        if (_objects.Count == 0) return null;
        var captured = begun.Variables.Where(variable => variable.IsNamed).Select(variable => variable.Value).Append(begun.Argument);
        if (ObjectsOf(captured).FirstOrDefault(_objects.ContainsKey) is not { } outdated) return null;
        var (step, variable) = _objects[outdated];
        return $"the {begun} uses the earlier object of '{variable}', which lacks the change that the {step} has made. Use that step's result";
    }

    IEnumerable<object> ObjectsOf(IEnumerable<object?> values)
    {
        var hasher = data.NewHasher();
        foreach (var value in values) hasher.Of(value);
        foreach (var found in hasher.Objects) yield return found;
    }
}
