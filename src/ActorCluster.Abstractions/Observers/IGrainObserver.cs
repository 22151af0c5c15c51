namespace ActorCluster;

/// <summary>
/// Marks an interface through which grains notify an object in a client or on a node. Its methods return <c>void</c>, <see cref="Task"/> or
/// <see cref="ValueTask"/>. Call <c>CreateObjectReference</c> to get a reference that can be passed to a grain.
/// </summary>
public interface IGrainObserver;
