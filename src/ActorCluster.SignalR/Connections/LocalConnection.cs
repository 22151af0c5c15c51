using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.SignalR;

namespace ActorCluster.SignalR;

/// <summary>
/// Writes messages to one client in order, and buffers them so that a slow client delays no other.
/// Invariant: a connection that has missed a message receives no later one.
/// </summary>
sealed class LocalConnection(HubConnectionContext context, int maxBytes, BackplaneDiagnostics diagnostics)
{
    readonly Lock _gate = new();
    Task _lastWrite = Task.CompletedTask;
    long _bytes;
    bool _isClosed;

    public HubConnectionContext Context => context;

    public string? User { get; } = context.UserIdentifier;

    /// <summary>Gets the connection's groups, which <see cref="LocalConnections"/> guards.</summary>
    public HashSet<string> Groups { get; } = new(StringComparer.Ordinal);

    /// <summary>Queues a message. The task completes when it has been written, or when the connection has closed.</summary>
    public Task SendAsync(OutgoingMessage message)
    {
        var size = message.SizeIn(context.Protocol.Name);
        lock (_gate)
        {
            if (_isClosed) return Task.CompletedTask;
            if (size is not null && Interlocked.Add(ref _bytes, size.Value) - size <= maxBytes)
                return _lastWrite = WriteAsync(_lastWrite, message.Serialized, size.Value);
            Close(size is null ? CloseReason.Protocol : CloseReason.SlowClient);
            return Task.CompletedTask;
        }
    }

    public void Close(CloseReason reason)
    {
        lock (_gate)
        {
            if (_isClosed) return;
            _isClosed = true;
        }

        diagnostics.Closed(context.ConnectionId, reason);
        // Unlike Abort, this request allows the client to reconnect automatically.
        if (context.Features.Get<IConnectionLifetimeNotificationFeature>() is { } lifetime) lifetime.RequestClose();
        else context.Abort();
    }

    /// <summary>If a write fails, SignalR logs the error and aborts the connection instead of throwing.</summary>
    async Task WriteAsync(Task previous, SerializedHubMessage message, int size)
    {
        await previous.ConfigureAwait(false);
        await context.WriteAsync(message).ConfigureAwait(false);
        Interlocked.Add(ref _bytes, -size);
    }
}
