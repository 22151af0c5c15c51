using System.Collections;
using System.Collections.Immutable;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;

namespace ActorCluster.Engine.Tests.Shapes;

/// <summary>Describes and changes a state through reflection on its fields. It shares no code with the serializer.</summary>
/// <param name="reported">The fields that a compiler warning reports as not stored, in the form <c>Type.field</c>.</param>
sealed class FieldOracle(IReadOnlySet<string> reported)
{
    const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>Returns a text that is equal for two states if they have the same values, and the same objects occur twice in them.</summary>
    public string Describe(object state) => Describe(state, []);

    /// <summary>Assigns a field of a random object, as a method or configuration binding could, or adds to a list.</summary>
    public void Change(object state, Random random)
    {
        var objects = new List<object>();
        Describe(state, objects);
        var target = objects[random.Next(objects.Count)];
        var fields = FieldsOf(target.GetType()).ToList();
        if (fields.Count > 0 && (target is not IList || random.Next(2) == 0))
        {
            var field = fields[random.Next(fields.Count)];
            field.SetValue(target, target is IList ? new List<long> { 1 } : ValueOf(field.FieldType, objects, random));
        }
        else if (target is byte[] bytes) bytes[0]++;
        else if (target is IList { IsReadOnly: false } list) list.Add(ValueOf(ElementOf(list.GetType()), objects, random));
    }

    string Describe(object? value, List<object> visited)
    {
        if (value is null or string or long or byte) return $"{value?.GetType().Name}:{value}";
        var type = value.GetType();
        if (type == typeof(object)) return "lock";
        if (visited.FindIndex(other => other == value) is var number and >= 0) return $"#{number}";
        if (!type.IsValueType) visited.Add(value);
        // The private list of a collection class is never shared.
        var fields = FieldsOf(type).Select(field => $"{field.Name}={Describe(field.GetValue(value), value is IList ? [] : visited)}");
        var elements = (value as IEnumerable ?? Array.Empty<object>()).Cast<object?>().Select(element => Describe(element, visited));
        return $"{type.Name}({string.Join(", ", fields.Concat(elements))})";
    }

    object? ValueOf(Type type, List<object> objects, Random random)
    {
        if (type == typeof(long) || (type == typeof(object) && random.Next(2) == 0)) return (long)random.Next(2, 1000);
        if (type == typeof(string) || type == typeof(object)) return $"text{random.Next(1000)}";
        var existing = objects.FindAll(other => other.GetType() == type);
        if (existing.Count > 0 && random.Next(2) == 0) return existing[random.Next(existing.Count)];
        if (type == typeof(byte[])) return new[] { (byte)random.Next(256) };
        if (type.Name == typeof(ImmutableList<>).Name)
        {
            var empty = type.GetField(nameof(ImmutableList<>.Empty))!.GetValue(null);
            return type.GetMethod(nameof(ImmutableList<>.Add))!.Invoke(empty, [ValueOf(ElementOf(type), objects, random)]);
        }

        // A copy of a record shares the members of its original, as after a "with" expression.
        var copied = existing.Count > 0 ? type.GetMethod("<Clone>$")?.Invoke(existing[0], []) : null;
        return copied ?? Activator.CreateInstance(type);
    }

    IEnumerable<FieldInfo> FieldsOf(Type type) => type.Namespace is not null
        ? []
        : type.GetFields(Declared).Where(field => !HasIgnoreAttribute(field) && !reported.Contains($"{type.Name}.{field.Name}"));

    static bool HasIgnoreAttribute(FieldInfo field)
    {
        var isBacking = field.IsDefined(typeof(CompilerGeneratedAttribute));
        MemberInfo declaration = isBacking ? field.DeclaringType!.GetProperty(field.Name[1..field.Name.IndexOf('>')])! : field;
        return declaration.IsDefined(typeof(JsonIgnoreAttribute));
    }

    static Type ElementOf(Type list) => list.IsGenericType ? list.GenericTypeArguments[0] : typeof(long);
}
