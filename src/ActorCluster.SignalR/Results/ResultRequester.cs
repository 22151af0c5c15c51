using System.Collections.Concurrent;

namespace ActorCluster.SignalR;

/// <summary>
/// Requests results from the clients of other servers. A client may take any time, so the requester probes whether its server is still alive.
/// </summary>
sealed class ResultRequester(HubLogWriter writer, TimeSpan serverTimeout, TimeProvider time)
{
    /// <summary>The timeout is counted in committed probes, so that a failover or a pause of this server does not use it up.</summary>
    const int MaxMissedProbes = 3;

    readonly ConcurrentDictionary<string, PendingRequest> _pending = new(StringComparer.Ordinal);

    /// <returns>The client's completion message.</returns>
    /// <exception cref="IOException">No server has the connection, or the client disconnected.</exception>
    public async Task<Payload> RequestAsync(ResultRequest request, CancellationToken ct)
    {
        var pending = _pending[request.Invocation] = new PendingRequest();
        try
        {
            for (var command = new HubCommand { ResultRequest = request }; ; command = new HubCommand { ResultProbe = request.Invocation })
            {
                await writer.WriteAsync(command, ct).ConfigureAwait(false);
                Task responded = pending.Response.Task;
                await responded.WaitAsync(serverTimeout / MaxMissedProbes, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (responded.IsCompleted) break;
                ct.ThrowIfCancellationRequested();
                if (Interlocked.Increment(ref pending.MissedProbes) >= MaxMissedProbes)
                    throw new IOException($"Connection '{request.Connection}' does not exist, or its server did not respond within {serverTimeout}.");
            }

            var response = await pending.Response.Task.ConfigureAwait(false);
            return response.Completion ?? throw new IOException(response.Failure);
        }
        finally
        {
            _pending.TryRemove(request.Invocation, out _);
        }
    }

    public void OnResponse(ResultResponse response) => _pending.GetValueOrDefault(response.Invocation)?.Response.TrySetResult(response);

    /// <summary>Resets the count. The current interval, which is counted when it ends, was not missed.</summary>
    public void OnPending(string invocationId)
    {
        if (_pending.TryGetValue(invocationId, out var pending)) Volatile.Write(ref pending.MissedProbes, -1);
    }

    sealed class PendingRequest
    {
        public int MissedProbes;

        public TaskCompletionSource<ResultResponse> Response { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
