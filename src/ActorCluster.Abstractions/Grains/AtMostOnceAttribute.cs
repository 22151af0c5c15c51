namespace ActorCluster;

/// <summary>
/// Declares that the runtime must never run a handler twice for one call, for example because it calls a payment API without an idempotency key. Put
/// it on the interface's method, the class's method or a handler's delegate.
/// </summary>
/// <remarks>
/// The grain's partition records the start first, which costs one more commit. If the run is lost, the call fails as <c>Unknown</c>. A message or a
/// reminder becomes a dead letter then, and also if the handler throws. The handler cannot be read-only, transactional or a stream.
/// </remarks>
[AttributeUsage(AttributeTargets.Method)]
public sealed class AtMostOnceAttribute : Attribute;
