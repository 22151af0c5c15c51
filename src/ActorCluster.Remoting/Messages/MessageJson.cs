using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Proto.Remote;

/// <summary>
/// The JSON options of messages. By default, System.Text.Json skips fields, leaves properties without a public setter empty, and writes a value as
/// its declared type, so an actor on another node would silently get less than one on the sender's node. With these options, a message arrives
/// whole, or writing it throws. They only add properties to the default JSON, and a reader ignores those that it does not know.
/// </summary>
static class MessageJson
{
    const BindingFlags Instance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    public static JsonSerializerOptions From(JsonSerializerOptions? configured)
    {
        // A generated context does not know the types of private fields.
        var resolver = JsonTypeInfoResolver.Combine(configured?.TypeInfoResolver, new DefaultJsonTypeInfoResolver());
        var plain = new JsonSerializerOptions(configured ?? JsonSerializerOptions.Default) { IncludeFields = true, TypeInfoResolver = resolver };
        return new(plain) { TypeInfoResolver = resolver.WithAddedModifier(type => Complete(type, plain)), Converters = { new ByteStringJson() } };
    }

    /// <summary>Returns the auto-property whose value a field holds, or null.</summary>
    public static PropertyInfo? PropertyOf(FieldInfo field) =>
        Array.Find(field.DeclaringType!.GetProperties(Instance | BindingFlags.DeclaredOnly), property => field.Name == BackingName(property));

    /// <summary>Returns the name that a field has in source code. The compiler names those of properties and captured parameters.</summary>
    public static string SourceName(FieldInfo field) => field.Name is ['<', .. var rest] ? rest[..rest.LastIndexOf('>')] : field.Name;

    static void Complete(JsonTypeInfo type, JsonSerializerOptions plain)
    {
        if (type.Kind == JsonTypeInfoKind.None || Nullable.GetUnderlyingType(type.Type) is not null) return;
        var isProtobuf = ProtobufMembers.TryComplete(type);
        foreach (var member in type.Properties.Where(member => member is { Set: null, Get: not null } && !IsFilledInPlace(member, type)))
        {
            member.Set = SetterOf(member.AttributeProvider);

            // The receiver computes such a property again, so it does not matter what its JSON lacks.
            if (!IsRestored(member, type) && member.NumberHandling is null && Type.GetTypeCode(member.PropertyType) == TypeCode.Object)
                member.CustomConverter ??= new Computed(member.PropertyType, plain);
        }

        var restored = type.Properties.Where(member => member.Get is not null && IsRestored(member, type)).ToList();
        if (type.Kind == JsonTypeInfoKind.Object && !isProtobuf) PrivateFields.AddTo(type, restored);
        MessageChecks.AddTo(type, restored);
    }

    static bool IsRestored(JsonPropertyInfo member, JsonTypeInfo type) =>
        member.Set is not null || member.AssociatedParameter is not null || IsFilledInPlace(member, type);

    /// <summary>Such a member keeps the instance that its initializer has created.</summary>
    static bool IsFilledInPlace(JsonPropertyInfo member, JsonTypeInfo type) =>
        (member.ObjectCreationHandling ?? type.PreferredPropertyObjectCreationHandling ?? type.Options.PreferredObjectCreationHandling)
        == JsonObjectCreationHandling.Populate;

    static Action<object, object?>? SetterOf(ICustomAttributeProvider? member) => member switch
    {
        FieldInfo field => PrivateFields.SetterOf(field),
        PropertyInfo { SetMethod: not null } property => property.SetValue,
        PropertyInfo property => SetterOf(property.DeclaringType!.GetField(BackingName(property), Instance)),
        _ => null,
    };

    static string BackingName(PropertyInfo property) => $"<{property.Name}>k__BackingField";

    sealed class Computed(Type type, JsonSerializerOptions plain) : JsonConverter<object>
    {
        public override bool CanConvert(Type typeToConvert) => typeToConvert == type;

        public override object? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            System.Text.Json.JsonSerializer.Deserialize(ref reader, type, plain);

        public override void Write(Utf8JsonWriter writer, object value, JsonSerializerOptions options) =>
            System.Text.Json.JsonSerializer.Serialize(writer, value, type, plain);
    }
}
