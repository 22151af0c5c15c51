namespace ActorCluster.Workflows;

/// <summary>The operations that the code has begun after the cancellation of its instance, and that have therefore not run.</summary>
sealed class SkippedOperations
{
    /// <summary>The rest of an error's message is left for the exception of an instance that has failed.</summary>
    const int MaxLength = 800;

    readonly OrderedDictionary<string, int> _counts = new(StringComparer.Ordinal);

    public int Count { get; private set; }

    public void Add(Operation operation)
    {
        var name = operation.ToString();
        _counts[name] = _counts.GetValueOrDefault(name) + 1;
        Count++;
    }

    /// <summary>Names the operations in the last entry of the instance.</summary>
    public Entry AddTo(Entry end)
    {
        if (Count == 0) return end;
        var length = 0;
        var names = _counts.Select(one => one.Value == 1 ? $"the {one.Key}" : $"the {one.Key} ({one.Value} times)")
            .TakeWhile(name => (length += name.Length + 2) <= MaxLength)
            .ToList();
        if (names.Count < _counts.Count) names.Add($"and {_counts.Count - names.Count} others");
        var message = WorkflowError.Of($"The cancellation has skipped {string.Join(", ", names)}. {end.Error?.Message}".TrimEnd()).Message;
        end.Error ??= new Error();
        end.Error.Message = message;
        return end;
    }
}
