namespace ActorCluster;

/// <summary>
/// Marks an optional or nullable parameter that was appended to a method after the method was deployed. While the argument has its default
/// value, callers send exactly the call that they sent before the parameter existed. With any other value, every host that lacks the parameter
/// rejects the call. Do not change the default value of such a parameter later.
/// </summary>
[AttributeUsage(AttributeTargets.Parameter)]
public sealed class WireAddedAttribute : Attribute;
