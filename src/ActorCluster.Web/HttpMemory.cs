using ActorCluster.Links.Http;
using ActorCluster.Protocol;
using Microsoft.AspNetCore.Builder;

namespace ActorCluster.Web;

/// <summary>
/// Counts a request's parsed body and its response against the <see cref="MemoryBudget"/> among the request's features. Only requests for
/// users' data have that feature, so health, metrics and administration stay available while clients fill the budget.
/// </summary>
static class HttpMemory
{
    static readonly MemoryShare Uncounted = new("responses of the administrative API", long.MaxValue / 2);

    /// <summary>Returns the share that pays for the request's response.</summary>
    public static MemoryShare ShareOf(HttpContext http) =>
        http.Features.Get<MemoryBudget>() is not { } memory ? Uncounted : IsRead(http) ? memory.Responses : memory.Parsed;

    /// <summary>Returns the failure to report for a response that does not fit.</summary>
    public static Failure FailureOf(HttpContext http, Failure refusal) => IsRead(http) ? refusal : ResponseBuffer.AfterWrite(refusal);

    /// <summary>Reserves the memory for parsing a JSON body until the request ends. Returns null, or the failure to report.</summary>
    public static Failure? ReserveParsed(HttpContext http, ReadOnlySpan<byte> json) =>
        http.Features.Get<MemoryBudget>() is { } memory ? Reserve(http, memory.Parsed, JsonCost.OfPlain(json)) : null;

    /// <summary>Reserves bytes until the response has been sent. Returns null, or the failure to report.</summary>
    public static Failure? Reserve(HttpContext http, MemoryShare share, long bytes)
    {
        if (bytes <= MemoryReservation.DefaultAllowance) return null;
        var reservation = new MemoryReservation(share);
        http.Response.RegisterForDispose(reservation);
        return reservation.TryAdd(bytes);
    }

    /// <summary>Sends a value as the response body, or an error if the node has no memory to hold it while the client reads.</summary>
    public static ValueTask SendAsync(HttpContext http, ReadOnlyMemory<byte> body)
    {
        if (body.Length > MemoryReservation.DefaultAllowance && Reserve(http, ShareOf(http), body.Length) is { } refusal)
            return JsonResponse.WriteAsync(http, FailureOf(http, refusal));
        http.Response.ContentLength = body.Length;
        return ResponseBuffer.SendAsync(http.Response.BodyWriter, body);
    }

    /// <summary>
    /// Keeps the requests of an endpoint, and with them their reservations, until the client has taken a large response. A unary gRPC call does
    /// not flush, so it would end while the server still holds its response.
    /// </summary>
    public static void HoldUntilSent(EndpointBuilder endpoint)
    {
        if (endpoint.RequestDelegate is not { } next) return;
        endpoint.RequestDelegate = async http =>
        {
            await next(http).ConfigureAwait(false);
            if (http.Response.BodyWriter is { CanGetUnflushedBytes: true, UnflushedBytes: > MemoryReservation.DefaultAllowance } body)
                await body.FlushAsync(CancellationToken.None).ConfigureAwait(false);
        };
    }

    /// <summary>The legacy table API reads with POST.</summary>
    static bool IsRead(HttpContext http) =>
        HttpMethods.IsGet(http.Request.Method) || HttpMethods.IsHead(http.Request.Method) || http.Request.Path.Value is "/get-item" or "/query-items";
}
