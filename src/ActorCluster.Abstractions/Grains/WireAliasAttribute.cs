namespace ActorCluster;

/// <summary>
/// Makes hosts accept another name for a grain interface, a method or a parameter, such as the name that older callers and stored reminders use.
/// Callers do not send an alias; <see cref="WireNameAttribute"/> sets the name that they send.
/// On a class or a struct, it applies to the type of a topic event. On a private field, it names the stored property from which the
/// field is read if the data lacks its own name.
/// </summary>
/// <param name="name">The additional name.</param>
[AttributeUsage(
    AttributeTargets.Interface | AttributeTargets.Method | AttributeTargets.Parameter | AttributeTargets.Class | AttributeTargets.Struct
        | AttributeTargets.Field,
    AllowMultiple = true, Inherited = false)]
public sealed class WireAliasAttribute(string name) : Attribute
{
    /// <summary>Gets the additional name that hosts accept.</summary>
    public string Name { get; } = name;
}
