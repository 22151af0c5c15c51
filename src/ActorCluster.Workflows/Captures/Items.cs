using System.Text.Json;
using ActorCluster.Protocol;

namespace ActorCluster.Workflows;

/// <summary>
/// Identifies each operation by the values that it uses, so that a replay cannot give it the outcome of another one with the same name.
/// A deployment or a setting may change the values, but not exchange them between operations.
/// </summary>
sealed class Items
{
    const int MaxValues = 3;
    const int MaxValueLength = 40;

    /// <summary>The recorded items that the replay has not used in their places, and those that it has used instead.</summary>
    readonly HashSet<(string Name, ulong Item)> _displaced = [];
    readonly HashSet<(string Name, ulong Item)> _substitutes = [];

    /// <summary>For each name whose values have changed, a recorded text. It names the values that both executions may have.</summary>
    readonly Dictionary<string, string> _samples = new(StringComparer.Ordinal);

    /// <summary>Those of these names for which a recorded text differs from the replay's, or is missing.</summary>
    readonly HashSet<string> _unconfirmed = new(StringComparer.Ordinal);

    /// <summary>For each name, the item that all its operations have, or null if they differ. Equal operations have no order.</summary>
    readonly Dictionary<string, ulong?> _commonItems = new(StringComparer.Ordinal);

    /// <summary>The names of several operations whose texts do not show whether the replay has kept their order.</summary>
    readonly HashSet<string> _unverified = new(StringComparer.Ordinal);

    /// <summary>
    /// The differences between recorded and replayed items, each with its first recorded item, or null if another item has it too. An item is a sum
    /// over the variables, so one difference in two items comes from a value that they share, and not from their order.
    /// </summary>
    readonly Dictionary<(string Name, ulong Difference), ulong?> _differences = [];

    string _input = "";
    string _longestResult = "";
    string _lastResult = "";
    bool _hasDisplacedReleasedItem;

    /// <summary>Gets the name of an operation that the replay has begun with other values, or null.</summary>
    public string? Different { get; private set; }

    /// <summary>Gets the name of several operations whose entries do not show whether the replay has kept their order, or null.</summary>
    public string? Unverified => _unverified.Count == 0
        ? null
        : _differences.FirstOrDefault(one => one.Value is not null && _unverified.Contains(one.Key.Name)).Key.Name;

    /// <summary>Notes that an operator has accepted the order of the operations so far.</summary>
    public void ConfirmOrder() => _differences.Clear();

    public static string Unconfirmed(string name) => $"The operations '{name}' now capture other values than the history has, so the replay cannot "
        + "verify that each gets its own outcome";

    /// <summary>Notes a value that readers of the history can see.</summary>
    public void NoteVisible(Entry entry)
    {
        if (entry.Type == EntryType.Started) _input = entry.Value;
        else _lastResult = entry.Value;
        if (_lastResult.Length > _longestResult.Length) _longestResult = _lastResult;
    }

    /// <summary>Sets the item of an operation that the code has begun, and returns why it must not run, or null.</summary>
    public string? Identify(Operation operation, ForeignObjects foreign)
    {
        var hasher = new ItemHasher(foreign);
        operation.ItemHash = HashOf(operation, value => hasher.Of(value));
        if (!_commonItems.TryAdd(operation.Name, operation.ItemHash) && _commonItems[operation.Name] != operation.ItemHash)
            _commonItems[operation.Name] = null;
        if (!_samples.TryGetValue(operation.Name, out var sample)) return null;
        var text = TextLike(sample, operation);

        // Only texts that match, and that differ between the operations, confirm their order.
        if (_unconfirmed.Contains(operation.Name) || text == sample) NoteUnverified(operation);
        var isDisplaced = _displaced.Contains((operation.Name, operation.ItemHash))
            || _displaced.Contains((operation.Name, HashWithoutNumbers(text, operation)))
            || (_hasDisplacedReleasedItem && _displaced.Contains((operation.Name, ReleasedHashOf(operation, foreign))));
        return isDisplaced ? Reordered(operation) : null;
    }

    /// <summary>Returns why a replayed operation is not the recorded one, or null.</summary>
    public string? Compare(Operation operation, Entry scheduled, ForeignObjects foreign)
    {
        operation.HasUnrecordedItem = false;
        if (scheduled.ItemHash == operation.ItemHash || operation.ItemHash == 0) return null;
        var isReleased = scheduled.CodeHash != 0;
        var hash = isReleased ? ReleasedHashOf(operation, foreign) : operation.ItemHash;
        if (scheduled.ItemHash == hash) return null;
        _hasDisplacedReleasedItem |= isReleased;
        var text = TextLike(scheduled.Item, operation);

        if (text.Length == 0 || text != scheduled.Item) _unconfirmed.Add(operation.Name);
        var isConfirmed = !_unconfirmed.Contains(operation.Name) && text != _samples.GetValueOrDefault(operation.Name);
        if (!isConfirmed && operation.Occurrence > 1) NoteUnverified(operation);
        _samples[operation.Name] = scheduled.Item;
        if (scheduled.ItemHash == 0) return null;
        Different = operation.Name;
        var difference = (operation.Name, scheduled.ItemHash - hash);
        if (!_differences.TryAdd(difference, scheduled.ItemHash) && _differences[difference] != scheduled.ItemHash) _differences[difference] = null;
        operation.HasUnrecordedItem = true;

        // An index or an added variable changes every hash, but not the other values that the text names.
        var isExchanged = IsExchanged(operation.Name, scheduled.ItemHash, hash)
            || IsExchanged(operation.Name, HashWithoutNumbers(scheduled.Item, operation), HashWithoutNumbers(text, operation));
        return isExchanged ? Reordered(operation) : null;
    }

    /// <summary>Returns a short text for operators. A variable may hold a secret, so the text has only what the history shows anyway.</summary>
    public string Describe(Operation operation) => TextOf(operation, (_, value, text) => value is int or Enum || IsVisible(text));

    /// <summary>Returns the text of those values of an operation that a recorded text names.</summary>
    static string TextLike(string recorded, Operation operation) =>
        recorded.Length == 0 ? "" : TextOf(operation, (name, _, _) => Names(recorded, name));

    static ulong HashOf(Operation operation, Func<object?, ulong> hashOf)
    {
        var item = 0UL;
        foreach (var (name, value) in ValuesOf(operation))
        {
            if (hashOf(value) is > 0 and var hash) item += DataHasher.Combine(StableHash.Of(name), hash);
        }

        return item;
    }

    static ulong ReleasedHashOf(Operation operation, ForeignObjects foreign)
    {
        var hasher = new DataHasher(foreign, isOfRelease: true);
        return HashOf(operation, value => hasher.Of(value));
    }

    /// <summary>Numbers identify no item, because they may count the operations. Returns 0 if a text has nothing else.</summary>
    static ulong HashWithoutNumbers(string text, Operation operation)
    {
        if (text.Length == 0) return 0;
        var others = ValuesOf(operation).SelectMany(one => PartsOf(one.Name, one.Value)).Where(part => part.Value is not (string or Guid)).ToList();
        var rest = string.Join(", ", text.Split(", ").Where(shown => !others.Exists(part => Names(shown, part.Name))));
        return rest.Length == 0 ? 0 : StableHash.Of(rest);
    }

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

    static IEnumerable<(string Name, object? Value)> ValuesOf(Operation operation)
    {
        if (operation.Kind == OperationKind.Child) yield return ("input", operation.Argument);
        for (var index = 0; index < operation.Variables.Count; index++)
        {
            var variable = operation.Variables[index];
            if (variable.IsNamed && !variable.IsInitial) yield return (variable.Name, variable.Value);
        }
    }

    static IEnumerable<(string Name, object Value)> PartsOf(string name, object? value)
    {
        if (value is null) yield break;
        if (IsShort(value)) yield return (name, value);
        foreach (var (field, member) in DataShape.Of(value.GetType()).DescribedFields)
            if (field.GetValue(value) is { } part && IsShort(part)) yield return ($"{name}.{member}", part);
    }

    static bool IsShort(object value) => DataShape.Of(value.GetType()).IsScalar && value is not JsonElement;

    static string Reordered(Operation operation) =>
        $"the code begins operation {operation.Number}, the {operation}, in another order than the history, which would mix up their outcomes. "
        + "Sort a collection before you loop over it";

    void NoteUnverified(Operation operation)
    {
        if (_commonItems.GetValueOrDefault(operation.Name) is null) _unverified.Add(operation.Name);
    }

    bool IsExchanged(string name, ulong recorded, ulong replayed)
    {
        if (recorded == replayed || recorded == 0 || replayed == 0) return false;
        _displaced.Add((name, recorded));
        _substitutes.Add((name, replayed));
        return _displaced.Contains((name, replayed)) || _substitutes.Contains((name, recorded));
    }

    bool IsVisible(string text) => _lastResult.Contains(text, StringComparison.Ordinal)
        || _input.Contains(text, StringComparison.Ordinal)
        || _longestResult.Contains(text, StringComparison.Ordinal);
}
