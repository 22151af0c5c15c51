namespace ActorCluster.Grains;

/// <summary>
/// Lets an <see cref="InMemoryGrain"/> reply without confirming with a majority that its activation is still the only one. Calls are faster, but a
/// node that was paused or disconnected can reply from an activation that has been replaced, until the node notices that.
/// </summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class SkipQuorumCheckAttribute : Attribute;
