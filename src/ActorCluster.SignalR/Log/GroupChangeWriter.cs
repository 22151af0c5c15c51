using System.Collections.Concurrent;
using ActorCluster.Protocol;

namespace ActorCluster.SignalR;

/// <summary>
/// Commits group changes, and retries those of this server's connections through an outage. Hubs usually join groups in <c>OnConnectedAsync</c>, and
/// if that method throws, SignalR forbids the client to reconnect.
/// </summary>
sealed class GroupChangeWriter(HubLogWriter writer, LocalConnections connections)
{
    /// <summary>Identifies the latest change of each membership. The retry of an earlier one would undo it.</summary>
    readonly ConcurrentDictionary<(string Connection, string Group), object> _latest = new();

    public Task WriteAsync(HubCommand command, CancellationToken ct) => connections.Find(command.GroupChange.Connection) is { } local
        ? RetryAsync(command, local.Context.ConnectionAborted, ct)
        : writer.WriteAsync(command, ct);

    async Task RetryAsync(HubCommand command, CancellationToken closed, CancellationToken ct)
    {
        var membership = (command.GroupChange.Connection, command.GroupChange.Group);
        var change = _latest[membership] = new object();
        try
        {
            while (!closed.IsCancellationRequested)
            {
                try
                {
                    await writer.WriteAsync(command, ct).ConfigureAwait(false);
                    return;
                }
                catch (OperationCanceledException) when (closed.IsCancellationRequested)
                {
                    return; // A closed connection is in no group.
                }
                catch (Exception e) when (e is RequestFailedException { IsTransient: true } or IOException)
                {
                    await HubLog.DelayRetryAsync(ct).ConfigureAwait(false);
                    if (_latest.GetValueOrDefault(membership) != change) throw;
                }
            }
        }
        finally
        {
            _latest.TryRemove(KeyValuePair.Create(membership, change));
        }
    }
}
