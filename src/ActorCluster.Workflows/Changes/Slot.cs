using System.Collections;
using System.Globalization;
using System.Reflection;

namespace ActorCluster.Workflows;

/// <summary>A location that holds one value. A path of their names finds the same location in another execution.</summary>
/// <param name="Owner">The object or the collection.</param>
/// <param name="Key">A <see cref="FieldInfo"/>, an index, or the <see cref="EntryKey"/> of a dictionary.</param>
readonly record struct Slot(object Owner, object Key)
{
    /// <summary>The value of an element that a collection does not have.</summary>
    public static readonly object Absent = new();

    public Type Type => Key switch
    {
        FieldInfo member => member.FieldType,
        EntryKey => Layout.Element!.GenericTypeArguments[1],
        _ => Layout.Element!,
    };

    public object? Value => Key switch
    {
        FieldInfo member => member.GetValue(Owner),
        EntryKey entry => ((IDictionary)Owner).Contains(entry.Value) ? ((IDictionary)Owner)[entry.Value] : Absent,
        int index when Owner is IList list => index < list.Count ? list[index] : Absent,
        _ => ((IEnumerable)Owner).Cast<object?>().Skip((int)Key).FirstOrDefault(Absent),
    };

    WatchedType Layout => WatchedType.Of(Owner);

    /// <summary>Returns the name of a variable. Those of different scopes can have the same name in the source code.</summary>
    static string NameOf(Variable variable, IReadOnlyList<Variable> all)
    {
        var name = variable.Name;
        for (var index = 0; index < all.Count && !ReferenceEquals(all[index], variable); index++)
            if (all[index].Name == variable.Name) name += '\'';
        return name;
    }

    /// <summary>Returns the slot at a path that begins with a variable, or null if there is none.</summary>
    public static Slot? Find(IReadOnlyList<Variable> variables, IReadOnlyList<string> path) =>
        VariableOf(variables, path) is { } variable ? new Slot(variable.Owner, variable.Field).Find(path, start: 1) : null;

    /// <summary>Returns the variable with which a path begins, or null if there is none.</summary>
    public static Variable? VariableOf(IReadOnlyList<Variable> variables, IReadOnlyList<string> path)
    {
        for (var index = 0; index < variables.Count; index++)
            if (NameOf(variables[index], variables) == path[0]) return variables[index];
        return null;
    }

    /// <summary>Returns the slot at a path that begins at this one's value, or null if there is none.</summary>
    public Slot? Find(IReadOnlyList<string> path, int start = 0) => start == path.Count ? this : Find(path[start])?.Find(path, start + 1);

    /// <summary>Assigns, adds or removes a value. A list grows only at its end.</summary>
    public void Set(object? value)
    {
        var removes = value == Absent;
        if (Key is FieldInfo field) field.SetValue(Owner, value);
        else if (Key is EntryKey removed && removes) ((IDictionary)Owner).Remove(removed.Value);
        else if (Key is EntryKey entry) ((IDictionary)Owner)[entry.Value] = value;
        else if (Owner is not IList list) typeof(ICollection<>).MakeGenericType(Type).GetMethod("Add")!.Invoke(Owner, [value]);
        else if (removes) list.RemoveAt((int)Key);
        else if ((int)Key == list.Count) list.Add(value);
        else list[(int)Key] = value;
    }

    static Payload KeysOf(object dictionary) => Payload.Of(WatchedType.Of(dictionary).Element!.GenericTypeArguments[0]);

    Slot? Find(string name)
    {
        if (Value is not { } owner) return null;
        var layout = WatchedType.Of(owner);
        object? key = name[0] switch
        {
            '.' => layout.FieldNamed(name[1..]),
            '=' => layout.HasKeys ? new EntryKey(KeysOf(owner).Read(name[1..])!) : null,
            _ => layout.HasStableOrder ? int.Parse(name, CultureInfo.InvariantCulture) : null,
        };
        return key is null ? null : new Slot(owner, key);
    }
}

/// <summary>Distinguishes the key of a dictionary from an index.</summary>
sealed record EntryKey(object Value);
