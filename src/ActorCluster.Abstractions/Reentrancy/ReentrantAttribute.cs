namespace ActorCluster;

/// <summary>
/// Lets other calls to a grain run while a method awaits. On a grain class or a grain interface, it applies to all methods.
/// </summary>
/// <remarks>
/// The grain still runs one piece of code at a time, but the method is no longer atomic: each segment between two awaits commits separately, and
/// an exception undoes only the current segment. A call that has committed a segment never runs again. If its activation is lost before it
/// returns, it fails with <see cref="Protocol.ErrorCode.Interrupted"/>. Sent messages, reminders and calls in a transaction remain atomic turns.
/// </remarks>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Interface | AttributeTargets.Method)]
public sealed class ReentrantAttribute : Attribute;
