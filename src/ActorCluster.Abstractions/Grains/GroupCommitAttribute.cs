namespace ActorCluster;

/// <summary>
/// Lets the calls of a busy grain share commits although a method or an incoming filter can await. On a grain class or a grain interface, it
/// applies to all methods.
/// </summary>
/// <remarks>
/// The code may then see changes of earlier calls that have not committed yet, and that a failure can still undo. The runtime holds back its
/// reply and its calls to the cluster, but not its own HTTP or database requests. A call that really suspends ends its batch and commits alone.
/// </remarks>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Interface | AttributeTargets.Method)]
public sealed class GroupCommitAttribute : Attribute;
