namespace ActorCluster.Raft.Snapshots;

/// <summary>
/// Transfers snapshots between nodes, separately from all other messages. A snapshot can saturate its connection for minutes and would delay any
/// heartbeat queued behind it.
/// </summary>
interface ISnapshotTransport
{
    /// <summary>Opens a stream to the node at a cluster address (host:port).</summary>
    /// <exception cref="IOException">The node is unreachable or does not accept snapshots.</exception>
    Task<SnapshotStream> OpenAsync(string address, CancellationToken ct);

    /// <summary>
    /// Registers <paramref name="receive"/> as the handler for streams that other nodes open. The handler's token is canceled when the connection
    /// ends.
    /// </summary>
    void Serve(Func<SnapshotStream, CancellationToken, Task> receive);
}

/// <summary>A bidirectional byte stream. A connection failure is reported as an <see cref="IOException"/>.</summary>
abstract class SnapshotStream : IAsyncDisposable
{
    /// <summary>Gets the stream for reading from the peer.</summary>
    public abstract Stream Input { get; }

    /// <summary>Gets the stream for writing to the peer.</summary>
    public abstract Stream Output { get; }

    /// <summary>Closes the stream. Data that the peer has not read yet may be lost.</summary>
    public abstract ValueTask DisposeAsync();
}
