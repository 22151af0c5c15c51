namespace ActorCluster;

/// <summary>
/// The exception that is thrown when a grain no longer has the enumerator of a stream, for example after a failover. The items that were received
/// have no gaps. To continue, call the method again with the position of the last one.
/// </summary>
public sealed class GrainStreamLostException(string message) : Exception(message);
