using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Proto.Remote;

/// <summary>
/// The JSON options of messages. By default, System.Text.Json skips fields and leaves properties without a public setter empty, so an actor on
/// another node would silently get less than one on the sender's node.
/// </summary>
static class MessageJson
{
    public static JsonSerializerOptions From(JsonSerializerOptions? configured) => new(configured ?? JsonSerializerOptions.Default)
    {
        IncludeFields = true,
        TypeInfoResolver = (configured?.TypeInfoResolver ?? new DefaultJsonTypeInfoResolver()).WithAddedModifier(RestoreReadOnlyMembers),
    };

    static void RestoreReadOnlyMembers(JsonTypeInfo type)
    {
        // A member that is filled in place keeps the instance that its initializer has created.
        var filled = type.PreferredPropertyObjectCreationHandling ?? type.Options.PreferredObjectCreationHandling;
        foreach (var member in type.Properties.Where(member => member is { Set: null, Get: not null }))
        {
            if ((member.ObjectCreationHandling ?? filled) == System.Text.Json.Serialization.JsonObjectCreationHandling.Replace)
                member.Set = SetterOf(member.AttributeProvider);
        }
    }

    static Action<object, object?>? SetterOf(ICustomAttributeProvider? member) => member switch
    {
        FieldInfo field => field.SetValue,
        PropertyInfo { SetMethod: not null } property => property.SetValue,
        PropertyInfo property =>
            SetterOf(property.DeclaringType!.GetField($"<{property.Name}>k__BackingField", BindingFlags.Instance | BindingFlags.NonPublic)),
        _ => null,
    };
}
