namespace ActorCluster;

/// <summary>
/// Lets other calls to a grain run while a method awaits. On a grain class or a grain interface, it applies to all methods.
/// </summary>
/// <remarks>
/// The grain still runs one piece of code at a time, but the method is no longer atomic: each segment between two awaits commits separately, and
/// an exception undoes only the current segment. A call that has committed a segment never runs again. If its activation is lost before it
/// returns, it fails with <see cref="Protocol.ErrorCode.Interrupted"/>. Calls in a transaction do not interleave. Sent messages and reminders
/// stay atomic: they let other calls run only until their first change, and only if reentrant calls are already in progress.
/// </remarks>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Interface | AttributeTargets.Method)]
public sealed class ReentrantAttribute : Attribute;
