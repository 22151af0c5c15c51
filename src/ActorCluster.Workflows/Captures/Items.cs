using System.Reflection;
using ActorCluster.Protocol;

namespace ActorCluster.Workflows;

/// <summary>
/// Identifies each operation by the values that it uses, so that a replay cannot give it the outcome of another one with the same name.
/// The same build must use the same values. A deployment may change them, but not exchange them between operations.
/// </summary>
/// <param name="build">Identifies the application's code.</param>
sealed class Items(ulong build)
{
    const int MaxValues = 3;
    const int MaxValueLength = 40;

    /// <summary>The recorded items that the replay has not used in their places, and those that it has used instead.</summary>
    readonly HashSet<(string Name, ulong Item)> _displaced = [];
    readonly HashSet<(string Name, ulong Item)> _substitutes = [];

    string _input = "";
    string _longestResult = "";
    string _lastResult = "";

    /// <summary>Notes a value that readers of the history can see.</summary>
    public void NoteVisible(Entry entry)
    {
        if (entry.Type == EntryType.Started) _input = entry.Value;
        else _lastResult = entry.Value;
        if (_lastResult.Length > _longestResult.Length) _longestResult = _lastResult;
    }

    /// <summary>Sets the item of an operation that the code has begun, and returns why it must not run, or null.</summary>
    public string? Identify(Operation operation, DataHasher hasher)
    {
        foreach (var (name, value) in ValuesOf(operation))
        {
            if (hasher.Of(value) is > 0 and var hash) operation.ItemHash += DataHasher.Combine(StableHash.Of(name), hash);
        }

        operation.CodeHash = (uint)DataHasher.Combine(build, SiteOf(operation.Body?.Code.Method));
        return _displaced.Contains((operation.Name, operation.ItemHash)) ? Reordered(operation) : null;
    }

    /// <summary>Returns why a replayed operation is not the recorded one, or null.</summary>
    public string? Compare(Operation operation, Entry scheduled)
    {
        if (scheduled.ItemHash == 0 || scheduled.ItemHash == operation.ItemHash) return null;
        if (scheduled.CodeHash == operation.CodeHash)
        {
            var recorded = scheduled.Item.Length > 0 ? $" ({scheduled.Item})" : "";
            return $"operation {operation.Number} of the history is the {operation}{recorded}, but the same code begins it with other values. Sort "
                + "a collection before you loop over it, and read clocks, settings and random values in steps";
        }

        if (operation.ItemHash == 0) return null;
        _displaced.Add((operation.Name, scheduled.ItemHash));
        _substitutes.Add((operation.Name, operation.ItemHash));
        var isExchanged = _displaced.Contains((operation.Name, operation.ItemHash)) || _substitutes.Contains((operation.Name, scheduled.ItemHash));
        return isExchanged ? Reordered(operation) : null;
    }

    /// <summary>Returns a short text for operators. A variable may hold a secret, so the text has only what the history shows anyway.</summary>
    public string Describe(Operation operation) => string.Join(", ", ValuesOf(operation)
        .SelectMany(named => PartsOf(named.Name, named.Value))
        .Select(part => (part.Name, Text: DataShape.TextOf(part.Value), IsCount: part.Value is int or Enum))
        .Where(part => part.Text.Length is > 0 and <= MaxValueLength && (part.IsCount || IsVisible(part.Text)))
        .Take(MaxValues)
        .Select(part => $"{part.Name} = {WorkflowError.Of(part.Text).Message}"));

    static IEnumerable<(string Name, object? Value)> ValuesOf(Operation operation) => operation.Kind == OperationKind.Child
        ? [("input", operation.Argument)]
        : operation.Variables.Select(variable => (variable.Name, variable.Value));

    static IEnumerable<(string Name, object Value)> PartsOf(string name, object? value)
    {
        if (value is null) return [];
        var shape = DataShape.Of(value.GetType());
        if (shape.Kind == DataKind.Value) return [(name, value)];
        if (shape.IsLikeService) return [];
        return shape.Fields.OrderBy(field => field.MetadataToken)
            .Select(field => new Variable(value, field))
            .Where(field => field.Value is { } part && DataShape.Of(part.GetType()).Kind == DataKind.Value)
            .Select(field => ($"{name}.{field.Name}", field.Value!));
    }

    /// <summary>A dynamic method has no token.</summary>
    static ulong SiteOf(MethodInfo? method) => method?.DeclaringType is null ? 0 : (ulong)method.MetadataToken;

    static string Reordered(Operation operation) =>
        $"the code begins operation {operation.Number}, the {operation}, in another order than the history, which would mix up their outcomes";

    bool IsVisible(string text) => _lastResult.Contains(text, StringComparison.Ordinal)
        || _input.Contains(text, StringComparison.Ordinal)
        || _longestResult.Contains(text, StringComparison.Ordinal);
}
