using System.Collections;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;

namespace Proto.Remote;

/// <summary>Adds the fields that no public member restores to the JSON of a message, each as <c>_name</c>.</summary>
static class PrivateFields
{
    const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    static readonly Type[] ProcessLocal = [typeof(Lock), typeof(SemaphoreSlim), typeof(ReaderWriterLockSlim), typeof(ILogger)];

    /// <param name="type">The contract of a class or a struct.</param>
    /// <param name="restored">Its members that the receiver sets or passes to a constructor.</param>
    public static void AddTo(JsonTypeInfo type, List<JsonPropertyInfo> restored)
    {
        foreach (var field in DataOf(type.Type).Where(field => !IsLeftToContract(field, type)))
        {
            var property = MessageJson.PropertyOf(field);
            var namesake = restored.Find(member => member.AttributeProvider is MemberInfo source && HasName(field, source.Name));
            if (IsFramework(field.DeclaringType!))
            {
                // The private fields of .NET differ between its versions, and a peer must not be able to break their invariants.
                if (namesake is null) type.OnSerializing = _ => throw NeedsConverter(type.Type);
            }
            else if (namesake is null || property is not null || Type.GetTypeCode(field.FieldType) != TypeCode.Object)
            {
                Add(type, field, namesake?.Get);
            }
        }
    }

    /// <summary>Returns the fields of a type and its bases, except those that are ignored or that each process creates for itself.</summary>
    public static IEnumerable<FieldInfo> DataOf(Type type)
    {
        var ignored = Hierarchy(type).SelectMany(level => level.GetProperties(Declared)).Where(IsIgnored).ToList();
        return Hierarchy(type).SelectMany(level => level.GetFields(Declared))
            .Where(field => !IsIgnored(field) && !ignored.Exists(property => HasName(field, property.Name)) && !IsProcessLocal(field));
    }

    /// <summary>Returns a setter that gives a collection the comparer of the one that it replaces, because JSON has no comparers.</summary>
    public static Action<object, object?> SetterOf(FieldInfo field) => (owner, value) =>
    {
        if (value is IEnumerable and not string && field.GetValue(owner) is { } initial && IsFramework(initial.GetType())
            && initial.GetType().GetProperty("Comparer") is { } comparer
            && initial.GetType().GetConstructor([value.GetType(), comparer.PropertyType]) is { } copy)
        {
            value = copy.Invoke([value, comparer.GetValue(initial)]);
        }

        field.SetValue(owner, value);
    };

    public static bool HasName(FieldInfo field, string name) => Stem(field).Equals(name, StringComparison.OrdinalIgnoreCase);

    public static bool IsFramework(Type type) => type.Namespace?.Split('.')[0] == "System";

    public static bool IsLock(object? value) => value?.GetType() == typeof(object);

    static void Add(JsonTypeInfo type, FieldInfo field, Func<object, object?>? namesake)
    {
        var name = "_" + Stem(field);
        while (type.Properties.Any(other => other.Name.Equals(name, StringComparison.OrdinalIgnoreCase))) name = "_" + name;
        var member = type.CreateJsonPropertyInfo(typeof(object), name);
        (member.Get, member.Set, member.CustomConverter) = (field.GetValue, SetterOf(field), new FieldJson(field));
        member.ShouldSerialize = (owner, value) => !IsLock(value) && (namesake is null || !Equals(namesake(owner), value));
        member.Order = int.MaxValue; // A field is set after the properties, whose setters may change it.
        type.Properties.Add(member);
    }

    /// <summary>Returns whether the contract has the field or its auto-property, or the application has removed that from it.</summary>
    static bool IsLeftToContract(FieldInfo field, JsonTypeInfo type)
    {
        var source = (MemberInfo?)MessageJson.PropertyOf(field) ?? field;
        var named = type.Properties.Where(member => (member.AttributeProvider as MemberInfo)?.Name == source.Name).ToList();
        return named.Count == 0
            ? source is FieldInfo { IsPublic: true } or PropertyInfo { GetMethod.IsPublic: true }
            : named.Exists(member => member.Get is not null && ((MemberInfo)member.AttributeProvider!).DeclaringType == source.DeclaringType);
    }

    static bool IsProcessLocal(FieldInfo field)
    {
        var (owner, type) = (field.DeclaringType!, field.FieldType);
        if (Array.Exists(ProcessLocal, type.IsAssignableTo) || owner.GetEvent(field.Name, Declared) is not null) return true;

        // The hash code of a string differs between processes.
        if (type == typeof(int) || type == typeof(int?))
            return field.Name.Contains("hash", StringComparison.OrdinalIgnoreCase) && owner.GetMethod(nameof(GetHashCode), Declared, []) is not null;

        // The receiver runs the only constructor too, and nothing else can have assigned the field.
        var isCode = type.IsAssignableTo(typeof(Delegate)) || type == typeof(Regex)
            || (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(Lazy<>));
        return isCode && field.IsInitOnly && owner.GetConstructors().Length <= 1;
    }

    static bool IsIgnored(MemberInfo member) => member.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition == JsonIgnoreCondition.Always
        || member.IsDefined(typeof(NonSerializedAttribute));

    static string Stem(FieldInfo field) =>
        MessageJson.SourceName(field) is ['m', '_', .. var rest] ? rest : MessageJson.SourceName(field).Trim('_', '@');

    static IEnumerable<Type> Hierarchy(Type? type) => type is null ? [] : Hierarchy(type.BaseType).Prepend(type);

    static NotSupportedException NeedsConverter(Type type) =>
        new($"The properties of {type} do not restore its value. Give the member a [JsonConverter] or another type.");

    /// <summary>The path in an error of System.Text.Json omits a member that was added to a contract, so this names the field.</summary>
    sealed class FieldJson(FieldInfo field) : JsonConverter<object>
    {
        const string Remedy = "If the receiver does not need it, mark it [JsonIgnore].";

        public override object? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            try
            {
                return System.Text.Json.JsonSerializer.Deserialize(ref reader, field.FieldType, options);
            }
            catch (Exception e) when (IsUnnamed(e))
            {
                throw Named(e);
            }
        }

        public override void Write(Utf8JsonWriter writer, object value, JsonSerializerOptions options)
        {
            try
            {
                if (field.FieldType == typeof(object)) MessageChecks.CheckUntyped(value, options);
                System.Text.Json.JsonSerializer.Serialize(writer, value, field.FieldType, options);
            }
            catch (Exception e) when (IsUnnamed(e))
            {
                throw Named(e);
            }
        }

        /// <summary>Only the innermost field is named, because a cycle passes the same fields many times.</summary>
        static bool IsUnnamed(Exception error) => error is not OutOfMemoryException && !error.Message.Contains(Remedy, StringComparison.Ordinal);

        InvalidOperationException Named(Exception error) =>
            new($"JSON cannot carry the field {field.DeclaringType}.{MessageJson.SourceName(field)}. {Remedy} {error.Message}", error);
    }
}
