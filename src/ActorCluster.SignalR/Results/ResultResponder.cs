using Microsoft.AspNetCore.SignalR.Protocol;

namespace ActorCluster.SignalR;

/// <summary>Serves other servers' requests for the results of this server's clients, and drops a request whose caller stops probing.</summary>
sealed class ResultResponder(ClientInvocations invocations, HubLogWriter writer, BackplaneDiagnostics diagnostics, TimeProvider time)
{
    const string Abandoned = "The connection's server dropped the request, because it lost contact with this server.";

    readonly Lock _gate = new();
    readonly Dictionary<string, CancellationTokenSource> _expiries = new(StringComparer.Ordinal);

    public async Task ServeAsync(ResultRequest request, LocalConnection connection)
    {
        using var expiry = new CancellationTokenSource(BackplaneLimits.AbandonedResultTime, time);
        lock (_gate) _expiries[request.Invocation] = expiry;
        var response = new ResultResponse { Invocation = request.Invocation };
        var command = new HubCommand { ResultResponse = response };
        try
        {
            // Only the caller knows the result's type, so the result stays serialized.
            var completion = await invocations.InvokeAsync(connection, request.Invocation, new(request.Payloads), typeof(RawResult), expiry.Token);
            response.Completion = HubCodec.Serialize(completion, connection.Context.Protocol);
            HubLog.CheckedSize(command);
        }
        catch (Exception e)
        {
            (response.Completion, response.Failure) = (null, e is OperationCanceledException ? Abandoned : e.Message);
        }

        await RespondAsync(command);
        lock (_gate) _expiries.Remove(request.Invocation);
    }

    public void OnProbe(string invocationId)
    {
        lock (_gate)
        {
            if (!_expiries.TryGetValue(invocationId, out var expiry)) return;
            expiry.CancelAfter(BackplaneLimits.AbandonedResultTime);
        }

        _ = RespondAsync(new HubCommand { ResultPending = invocationId });
    }

    async Task RespondAsync(HubCommand command)
    {
        try
        {
            await writer.WriteAsync(command, CancellationToken.None);
        }
        catch (Exception e)
        {
            diagnostics.ResponseFailed(e); // The caller fails when its probes get no response.
        }
    }
}
