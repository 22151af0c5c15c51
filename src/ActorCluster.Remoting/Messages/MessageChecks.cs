using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Proto.Remote;

/// <summary>
/// Rejects the values in a message that would arrive as something else. It throws <see cref="NotSupportedException"/>, to which System.Text.Json
/// appends the path of the member. A receiver loads no type that a peer names, so JSON carries only the derived types that a base type lists.
/// </summary>
static class MessageChecks
{
    /// <summary>System.Text.Json reads these in reverse order.</summary>
    static readonly Type[] Stacks = [typeof(Stack<>), typeof(ConcurrentStack<>), typeof(ImmutableStack<>), typeof(IImmutableStack<>)];

    /// <summary>The properties of a collection that follow from its items.</summary>
    static readonly string[] Bookkeeping = ["Count", "Length", "Capacity", "IsReadOnly", "Comparer", "SyncRoot"];

    static readonly ConcurrentDictionary<Type, FieldInfo[]> MembersOfCollections = new();

    /// <param name="type">The contract of an object or a collection.</param>
    /// <param name="restored">Its members that the receiver sets or passes to a constructor.</param>
    public static void AddTo(JsonTypeInfo type, List<JsonPropertyInfo> restored)
    {
        if (type.PolymorphismOptions is { } polymorphism)
        {
            // A type without a discriminator would be read as its base. The fallback leads every type that is not listed to the check.
            foreach (var unnamed in polymorphism.DerivedTypes.Where(derived => derived.TypeDiscriminator is null).ToList())
                polymorphism.DerivedTypes.Remove(unnamed);
            if (polymorphism.UnknownDerivedTypeHandling == JsonUnknownDerivedTypeHandling.FailSerialization)
                polymorphism.UnknownDerivedTypeHandling = JsonUnknownDerivedTypeHandling.FallBackToBaseType;
            if (polymorphism.DerivedTypes.Count == 0) type.PolymorphismOptions = null;
        }

        Action<object> check = type.Kind == JsonTypeInfoKind.Object ? value => CheckObject(value, type.Type) : value => CheckCollection(value, type);
        type.OnSerializing = check + type.OnSerializing;
        foreach (var member in restored.Where(member => member.PropertyType == typeof(object) && member.CustomConverter is null))
        {
            var get = member.Get!;
            member.Get = owner => CheckUntyped(get(owner), type.Options);
        }
    }

    /// <summary>Returns a value that is declared as <see cref="object"/>, if it is JSON or the application has a converter for it.</summary>
    public static object? CheckUntyped(object? value, JsonSerializerOptions options) =>
        value is null or JsonElement or JsonNode || options.Converters.Any(converter => converter.CanConvert(typeof(object)))
            ? value
            : throw new NotSupportedException(
                $"A {value.GetType()} that is declared as object would arrive as a JsonElement. Declare it as its own type, or as JsonElement.");

    static void CheckObject(object value, Type declared)
    {
        if (value.GetType() == declared) return;
        throw new NotSupportedException(
            $"A {value.GetType()} that is declared as {declared} would lose its type and its own members. "
            + $"Declare it as its own type, or add [JsonDerivedType(typeof({value.GetType().Name}), \"{value.GetType().Name}\")] to {declared}.");
    }

    static void CheckCollection(object value, JsonTypeInfo type)
    {
        foreach (var field in MembersOfCollections.GetOrAdd(value.GetType(), MembersOf))
        {
            if (PrivateFields.IsLock(field.GetValue(value))) continue;
            throw new NotSupportedException(
                $"JSON carries only the items of the collection {value.GetType()}, and would lose its member {MessageJson.SourceName(field)}. "
                + "Use a class that has the items in a property, or mark the member [JsonIgnore].");
        }

        if (IsStack(type.Type)) throw new NotSupportedException($"A {type.Type} would arrive in reverse order. Use a list or an array.");
        if (type.ElementType != typeof(object) || value is not IEnumerable items) return;
        foreach (var item in items)
            CheckUntyped(type.Kind == JsonTypeInfoKind.Dictionary ? item.GetType().GetProperty("Value")!.GetValue(item) : item, type.Options);
    }

    static bool IsStack(Type? type) => type is not null
        && (type == typeof(Stack) || (type.IsGenericType && Stacks.Contains(type.GetGenericTypeDefinition())) || IsStack(type.BaseType));

    /// <summary>Returns the fields of a collection that hold something other than its items.</summary>
    static FieldInfo[] MembersOf(Type collection)
    {
        if (collection.IsDefined(typeof(CompilerGeneratedAttribute))) return [];
        var fields = PrivateFields.DataOf(collection).ToLookup(field => PrivateFields.IsFramework(field.DeclaringType!));
        if (fields[true].Any()) return [.. fields[false]];

        // This class stores its items itself, so only what it exposes can be distinguished from its storage.
        var exposed = collection.GetProperties().Select(property => property.Name).Except(Bookkeeping).ToList();
        var members = fields[false].Where(field => field.IsPublic || exposed.Exists(name => PrivateFields.HasName(field, name)));
        var storage = fields[false].FirstOrDefault(field => field.FieldType != typeof(string) && field.FieldType.IsAssignableTo(typeof(IEnumerable)));
        return [.. members.Where(field => field != storage)];
    }
}
