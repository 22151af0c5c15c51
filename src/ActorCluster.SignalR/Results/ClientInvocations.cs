using System.Collections.Concurrent;
using Microsoft.AspNetCore.SignalR.Protocol;

namespace ActorCluster.SignalR;

/// <summary>Tracks the results that this server's own clients have yet to return.</summary>
sealed class ClientInvocations
{
    readonly ConcurrentDictionary<string, Invocation> _pending = new(StringComparer.Ordinal);

    public Type? ResultTypeOf(string invocationId) => _pending.GetValueOrDefault(invocationId)?.ResultType;

    /// <summary>Sends an invocation to a client and waits for its completion.</summary>
    /// <exception cref="IOException">The client disconnected.</exception>
    public async Task<CompletionMessage> InvokeAsync(
        LocalConnection connection, string invocationId, OutgoingMessage message, Type resultType, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(ct, connection.Context.ConnectionAborted);
        var invocation = _pending[invocationId] = new Invocation(connection.Context.ConnectionId, resultType);
        try
        {
            _ = connection.SendAsync(message);
            return await invocation.Completion.Task.WaitAsync(ended.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException e) when (connection.Context.ConnectionAborted.IsCancellationRequested)
        {
            throw new IOException($"Connection '{invocation.ConnectionId}' disconnected.", e);
        }
        finally
        {
            _pending.TryRemove(invocationId, out _);
        }
    }

    /// <exception cref="InvalidOperationException">The invocation was sent to another connection.</exception>
    public void Complete(string connectionId, CompletionMessage completion)
    {
        if (!_pending.TryGetValue(completion.InvocationId!, out var invocation)) return;
        if (invocation.ConnectionId != connectionId)
            throw new InvalidOperationException($"Invocation '{completion.InvocationId}' was not sent to connection '{connectionId}'.");
        invocation.Completion.TrySetResult(completion);
    }

    sealed record Invocation(string ConnectionId, Type ResultType)
    {
        public TaskCompletionSource<CompletionMessage> Completion { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
