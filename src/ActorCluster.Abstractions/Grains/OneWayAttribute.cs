namespace ActorCluster;

/// <summary>
/// Marks a method of a grain interface whose caller does not wait for it. The call takes effect at most once, in any order with other calls. If it
/// fails, the calling process logs and counts the failure. The method returns <c>Task</c>, <c>ValueTask</c> or <c>void</c>.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class OneWayAttribute : Attribute;
