using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Text.Json;

namespace ActorCluster.Serialization.Tests;

/// <summary>
/// Describes an object graph as text, from its fields and without any code of the serializer. Two graphs are the same if their descriptions are.
/// </summary>
static class GraphDump
{
    const BindingFlags Fields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    public static string Of(object? value) => Dump(value, []);

    static string Dump(object? value, List<object> enclosing)
    {
        switch (value)
        {
            case null: return "null";
            case DateTime time: return $"{time.Ticks} {time.Kind}";
            case DateTimeOffset time: return $"{time.Ticks} {time.Offset}";
            case TimeOnly time: return $"{time.Ticks}";
            case decimal number: return $"decimal {number.ToString("G29", CultureInfo.InvariantCulture)}";
            case JsonElement json: return json.GetRawText();
            case string or System.Text.StringBuilder or Uri or System.Net.IPAddress: return $"{value.GetType().Name} \"{value}\"";
            case IFormattable formattable: return $"{value.GetType().Name} {formattable.ToString(null, CultureInfo.InvariantCulture)}";
            case bool flag: return flag ? "true" : "false";
        }

        if (enclosing.FindIndex(outer => ReferenceEquals(outer, value)) is var level and >= 0) return $"^{level}";
        enclosing = [.. enclosing, value];
        var type = value.GetType();
        if ((type.GetProperty("UnorderedItems")?.GetValue(value) ?? value) is IEnumerable elements
            && (type.IsArray || type.Namespace?.StartsWith("System", StringComparison.Ordinal) == true))
        {
            var items = elements.Cast<object?>().Select(element => Dump(element, enclosing));
            if (type.Name.Contains("Hash", StringComparison.Ordinal) || type.Name.Contains("Bag", StringComparison.Ordinal)
                || (type.Name.Contains("Dictionary", StringComparison.Ordinal) && !type.Name.Contains("Sorted", StringComparison.Ordinal)))
            {
                items = items.Order(StringComparer.Ordinal);
            }

            var comparer = (type.GetProperty("Comparer") ?? type.GetProperty("KeyComparer"))?.GetValue(value)?.GetType().Name;
            var lengths = value is Array array ? string.Join('x', Enumerable.Range(0, array.Rank).Select(array.GetLength)) : "";
            return $"{type.Name}{lengths}({comparer})[{string.Join(", ", items)}]";
        }

        var fields = new List<string>();
        for (var declaring = type; declaring is not null; declaring = declaring.BaseType)
        {
            fields.AddRange(declaring.GetFields(Fields).Where(field => field.Name != "_version")
                .Select(field => $"{field.Name}={Dump(field.GetValue(value), enclosing)}"));
        }

        return $"{type.Name}{{{string.Join(", ", fields)}}}";
    }
}
