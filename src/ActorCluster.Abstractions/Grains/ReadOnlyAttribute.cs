namespace ActorCluster;

/// <summary>
/// Marks a grain method that never changes the state. It runs on the last committed state, and may run while another method is awaiting. If it
/// changes the state anyway, the call fails. The attribute restricts only the method's own grain: the writes of other grains that it calls commit,
/// also in a transaction.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class ReadOnlyAttribute : Attribute;
