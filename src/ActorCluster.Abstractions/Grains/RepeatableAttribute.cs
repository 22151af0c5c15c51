namespace ActorCluster;

/// <summary>Declares on a method of a grain interface that executing it twice is harmless, including all calls that it makes.</summary>
/// <remarks>
/// A handler that runs again after a failover may then call it with other values, such as the current time. Without this attribute, that call is
/// rejected if the first one has taken effect. A call with the same values gets its first reply in either case. When the method
/// itself runs again, its own calls and its writes of keys and tables may have other values too.
/// </remarks>
[AttributeUsage(AttributeTargets.Method)]
public sealed class RepeatableAttribute : Attribute;
