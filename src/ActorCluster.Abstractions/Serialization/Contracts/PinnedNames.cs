using System.Reflection;
using System.Text.Json.Serialization.Metadata;

namespace ActorCluster.Serialization;

/// <summary>Applies <see cref="WireNameAttribute"/> to properties and fields. It must agree with <c>StoredMembers</c> in the generator.</summary>
static class PinnedNames
{
    const BindingFlags Instance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>Returns the pinned name of a member, or null. In a positional record, the attribute is on the constructor's parameter.</summary>
    public static string? Of(MemberInfo member) => member.GetCustomAttribute<WireNameAttribute>()?.Name
        ?? member.DeclaringType!.GetConstructors(Instance).SelectMany(constructor => constructor.GetParameters())
            .Where(parameter => parameter.Name == member.Name).Select(parameter => parameter.GetCustomAttribute<WireNameAttribute>()?.Name)
            .FirstOrDefault(name => name is not null);

    public static void Apply(JsonTypeInfo type)
    {
        foreach (var property in type.Properties)
            if (property.AttributeProvider is MemberInfo member && Of(member) is { } name) property.Name = name;
    }
}
