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

    /// <summary>For each name whose values a deployment has changed, a recorded text. It names the values that both builds may have.</summary>
    readonly Dictionary<string, string> _samples = new(StringComparer.Ordinal);

    /// <summary>Those of these names for which a recorded text differs from the replay's, or is missing.</summary>
    readonly HashSet<string> _unconfirmed = new(StringComparer.Ordinal);

    string _input = "";
    string _longestResult = "";
    string _lastResult = "";

    /// <summary>Gets the name of several operations whose entries do not show whether the replay has kept their order, or null.</summary>
    public string? Unverified { get; private set; }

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
        if (!_samples.TryGetValue(operation.Name, out var sample)) return null;
        var text = TextLike(sample, operation);

        // Only texts that match, and that differ between the operations, confirm their order.
        if (_unconfirmed.Contains(operation.Name) || text == sample) Unverified = operation.Name;
        var isDisplaced = _displaced.Contains((operation.Name, operation.ItemHash)) || _displaced.Contains((operation.Name, StableHash.Of(text)));
        return isDisplaced ? Reordered(operation) : null;
    }

    /// <summary>Returns why a replayed operation is not the recorded one, or null.</summary>
    public string? Compare(Operation operation, Entry scheduled)
    {
        if (scheduled.ItemHash == operation.ItemHash) return null;
        if (scheduled.ItemHash != 0 && scheduled.CodeHash == operation.CodeHash)
        {
            var recorded = scheduled.Item.Length > 0 ? $" ({scheduled.Item})" : "";
            return $"operation {operation.Number} of the history is the {operation}{recorded}, but the same code begins it with other values. Sort "
                + "a collection before you loop over it, and read clocks, settings and random values in steps";
        }

        if (operation.ItemHash == 0) return null;
        var text = TextLike(scheduled.Item, operation);

        if (text.Length == 0 || text != scheduled.Item) _unconfirmed.Add(operation.Name);
        var isConfirmed = !_unconfirmed.Contains(operation.Name) && text != _samples.GetValueOrDefault(operation.Name);
        if (!isConfirmed && operation.Occurrence > 1) Unverified = operation.Name;
        _samples[operation.Name] = scheduled.Item;
        if (scheduled.ItemHash == 0) return null;

        // A deployment that captures more values changes every hash, but not the values that the text names.
        var isExchanged = IsExchanged(operation.Name, scheduled.ItemHash, operation.ItemHash)
            || (NamesString(scheduled.Item, operation) && IsExchanged(operation.Name, StableHash.Of(scheduled.Item), StableHash.Of(text)));
        return isExchanged ? Reordered(operation) : null;
    }

    /// <summary>Returns a short text for operators. A variable may hold a secret, so the text has only what the history shows anyway.</summary>
    public string Describe(Operation operation) => TextOf(operation, (_, value, text) => value is int or Enum || IsVisible(text));

    /// <summary>Returns the text of those values of an operation that a recorded text names.</summary>
    static string TextLike(string recorded, Operation operation) => TextOf(operation, (name, _, _) => Names(recorded, name));

    /// <summary>Numbers alone identify no item, because a deployment may count differently.</summary>
    static bool NamesString(string recorded, Operation operation) =>
        TextOf(operation, (name, value, _) => value is string && Names(recorded, name)).Length > 0;

    static bool Names(string recorded, string name) => $", {recorded}".Contains($", {name} = ", StringComparison.Ordinal);

    static string TextOf(Operation operation, Func<string, object, string, bool> includes)
    {
        var texts = new List<string>();
        foreach (var variable in ValuesOf(operation))
        {
            foreach (var (name, value) in PartsOf(variable.Name, variable.Value))
            {
                var text = DataShape.TextOf(value);
                if (text.Length is > 0 and <= MaxValueLength && includes(name, value, text)) texts.Add($"{name} = {WorkflowError.Of(text).Message}");
                if (texts.Count == MaxValues) return string.Join(", ", texts);
            }
        }

        return string.Join(", ", texts);
    }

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

    bool IsExchanged(string name, ulong recorded, ulong replayed)
    {
        if (recorded == replayed) return false;
        _displaced.Add((name, recorded));
        _substitutes.Add((name, replayed));
        return _displaced.Contains((name, replayed)) || _substitutes.Contains((name, recorded));
    }

    bool IsVisible(string text) => _lastResult.Contains(text, StringComparison.Ordinal)
        || _input.Contains(text, StringComparison.Ordinal)
        || _longestResult.Contains(text, StringComparison.Ordinal);
}
