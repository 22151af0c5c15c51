namespace Proto.Remote;

/// <summary>The state of a system's connection to another system's address.</summary>
enum EndpointState
{
    /// <summary>The connection was lost. The next message opens a new one.</summary>
    Connecting,

    /// <summary>The connection is established.</summary>
    Connected,

    /// <summary>
    /// A connection attempt failed, and the messages that were waiting for it became dead letters. The next message starts a new attempt.
    /// </summary>
    Unreachable,
}

/// <summary>
/// Published on the event stream when the connection to another system changes state. Only remotes that are configured with
/// <see cref="RemoteConfigAdditions.WithConnections"/> publish it.
/// </summary>
/// <param name="Address">The peer's address.</param>
/// <param name="ActorSystemId">The peer's system id, or null if the peer has not reported it.</param>
/// <param name="State">The new state.</param>
/// <param name="Reason">A human-readable reason.</param>
record EndpointStateChanged(string Address, string? ActorSystemId, EndpointState State, string Reason);
