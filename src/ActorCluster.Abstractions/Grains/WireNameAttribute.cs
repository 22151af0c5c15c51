namespace ActorCluster;

/// <summary>
/// Pins the name that calls use for a grain interface, a method or a parameter, so that the C# name can change:
/// <c>Task Add(string sku, [WireName("count")] int quantity)</c>. Calls stay the same in both directions of a rolling deployment.
/// On a class, a struct or an enum, it pins the name that the type has in the kind of a generic grain and in topic events.
/// On a property or a field, it pins the name in stored data and in calls. Unlike <c>[JsonPropertyName]</c>, it does not affect other serializers.
/// </summary>
/// <param name="name">
/// The name in calls, usually the previous C# name. The name of an interface can include a namespace, and it also determines the default kind.
/// </param>
[AttributeUsage(
    AttributeTargets.Interface | AttributeTargets.Method | AttributeTargets.Parameter
        | AttributeTargets.Class | AttributeTargets.Struct | AttributeTargets.Enum | AttributeTargets.Property | AttributeTargets.Field,
    Inherited = false)]
public sealed class WireNameAttribute(string name) : Attribute
{
    /// <summary>Gets the name that calls use.</summary>
    public string Name { get; } = name;
}
