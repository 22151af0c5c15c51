namespace EdgeAgent.Sync;

/// <summary>Sends each request to the control plane node that last responded. After a failure, the next request goes to the next node.</summary>
/// <param name="addresses">The addresses of all nodes. Requests must be addressed to the first one.</param>
/// <param name="inner">The handler that sends the requests.</param>
public sealed class AnyAddress(IReadOnlyList<Uri> addresses, HttpMessageHandler inner) : DelegatingHandler(inner)
{
    int _now;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken ct)
    {
        var now = Volatile.Read(ref _now);
        request.RequestUri = new Uri(addresses[now], addresses[0].MakeRelativeUri(request.RequestUri!));
        var hasAnswered = false;
        try
        {
            var response = await base.SendAsync(request, ct);
            hasAnswered = (int)response.StatusCode < StatusCodes.Status500InternalServerError;
            return response;
        }
        finally
        {
            // A concurrent request may already have advanced to the next address.
            if (!hasAnswered) Interlocked.CompareExchange(ref _now, (now + 1) % addresses.Count, now);
        }
    }
}
