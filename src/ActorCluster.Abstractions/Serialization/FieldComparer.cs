using System.Collections;
using System.Reflection;

namespace ActorCluster.Serialization;

/// <summary>
/// Compares values field by field. It verifies values whose JSON is produced by code other than the codecs, such as a custom converter.
/// </summary>
sealed class FieldComparer
{
    const int MaxDepth = 256;

    readonly HashSet<object> _enclosing = new(ReferenceEqualityComparer.Instance);

    /// <summary>The number of enclosing objects that have one of the <see cref="LibraryContracts"/>.</summary>
    int _libraryLevels;

    /// <summary>Returns the path of the first difference, such as <c>.Price.Currency</c>, or null if the values are the same.</summary>
    public static string? FindDifference(object? original, object? copy) => new FieldComparer().Compare(original, copy);

    /// <summary>Returns the path of the first difference in the specified fields, or null.</summary>
    public static string? FindDifference(IEnumerable<FieldInfo> fields, object original, object copy) =>
        new FieldComparer().Compare(fields, original, copy);

    /// <summary>Returns whether two collections have the same elements in any order. Null counts as empty.</summary>
    public static bool HaveSameElements(IEnumerable? original, IEnumerable? copy) =>
        new FieldComparer().Compare([.. original?.Cast<object?>() ?? []], [.. copy?.Cast<object?>() ?? []], unordered: true) is null;

    /// <summary>Returns the path of one of the <see cref="RebuiltFields"/> that a copy of the same class lacks, or null.</summary>
    public static string? FindUnrestored(object original, object copy)
    {
        foreach (var field in RebuiltFields.Of(original.GetType()))
            if (!RebuiltFields.IsRestored(field.GetValue(original), field.GetValue(copy))) return $".{CompilerNames.SourceName(field)}";
        return null;
    }

    string? Compare(object? original, object? copy)
    {
        if (original is null || copy is null) return original == copy ? null : "";
        var type = original.GetType();
        var isFramework = TypeRules.IsFramework(type);
        if (ReferenceEquals(original, copy) || (type.IsValueType && original.Equals(copy))) return null;
        if (_libraryLevels > 0 && copy is System.Text.Json.JsonElement && type != copy.GetType()) return null;
        if (type.IsPrimitive || type.IsEnum || original is string) return original.Equals(copy) ? null : "";
        if (original is System.Text.RegularExpressions.Regex) return RebuiltFields.IsRestored(original, copy) ? null : "";
        if (original is System.Text.Json.JsonElement or System.Text.Json.Nodes.JsonNode) return original.ToString() == copy.ToString() ? null : "";
        // Following the links of each node would compare its whole list again.
        if (TypeRules.Is(type, typeof(LinkedListNode<>)) && type.GetProperty("Value") is { } held)
            return Compare(held.GetValue(original), held.GetValue(copy));
        if (_enclosing.Count >= MaxDepth || !_enclosing.Add(original)) return null;
        var difference = original is IEnumerable elements && copy is IEnumerable copies && (isFramework || type.IsArray || type != copy.GetType())
            ? Compare([.. elements.Cast<object?>()], [.. copies.Cast<object?>()], TypeRules.IsUnordered(type))
            : type != copy.GetType() ? ""
            : !CompilerNames.IsRecord(type) && original.Equals(copy) ? null
            : LibraryContracts.PropertiesOf(type) is { } properties ? Compare(properties, original, copy)
            : Compare(MemberDiscovery.DataFields(type), original, copy) ?? FindUnrestored(original, copy);
        _enclosing.Remove(original);
        return difference;
    }

    string? Compare(IEnumerable<FieldInfo> fields, object original, object copy)
    {
        foreach (var field in fields)
        {
            if (Compare(field.GetValue(original), field.GetValue(copy)) is { } difference) return $".{CompilerNames.SourceName(field)}{difference}";
        }

        return null;
    }

    string? Compare(PropertyInfo[] properties, object original, object copy)
    {
        _libraryLevels++;
        var differing = Array.Find(properties, property => Compare(property.GetValue(original), property.GetValue(copy)) is not null);
        _libraryLevels--;
        return differing is null ? null : $".{differing.Name}";
    }

    string? Compare(List<object?> elements, List<object?> copies, bool unordered)
    {
        if (elements.Count != copies.Count) return ".Count";
        for (var i = 0; i < elements.Count; i++)
        {
            if (Compare(elements[i], copies[i]) is not { } difference) continue;
            var element = elements[i];
            var match = unordered ? copies.FindIndex(i, copy => Compare(element, copy) is null) : -1;
            if (match < 0) return $"[{i}]{difference}";
            (copies[i], copies[match]) = (copies[match], copies[i]);
        }

        return null;
    }
}
