using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Links;
using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using Microsoft.Extensions.Logging.Abstractions;
using Proto.Remote.GrpcNet;

namespace ActorCluster.Cli.Grains;

/// <summary>Calls a cluster's HTTP API through any reachable node.</summary>
/// <param name="client">Lists the nodes.</param>
/// <param name="tls">The caller's TLS files, if the cluster uses TLS.</param>
/// <param name="token">The caller's token or the cluster's secret, if the nodes require one.</param>
/// <param name="via">Replacement addresses for nodes whose advertised address is not reachable from here.</param>
/// <param name="timeout">The timeout of each request.</param>
sealed class NodeHttp(ActorClusterClient client, TlsFiles? tls, string? token, Dictionary<string, string> via, TimeSpan timeout)
{
    readonly Presentation _presented = Presentation.Of(token);

    /// <summary>Sends a request to each node in turn until one accepts the connection.</summary>
    /// <param name="path">The escaped request path.</param>
    /// <param name="body">The JSON to POST, or null for a GET request.</param>
    /// <param name="idempotencyKey">The idempotency key, which makes retries safe, or null for none.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <returns>The response body.</returns>
    /// <exception cref="ClusterRequestException">No node could be reached, or the node returned an error.</exception>
    public async Task<string> SendAsync(string path, byte[]? body, string? idempotencyKey, CancellationToken ct)
    {
        var members = await client.Admin.MembersAsync(ct);
        var troubles = new List<string>();
        using var credentials = tls is null ? null : TlsCredentials.Open(tls, TimeProvider.System, NullLogger.Instance);
        var security = credentials?.Options ?? _presented.Tls;
        foreach (var node in members.Members_.Where(m => m.State == MemberState.Up && m.HttpAddress.Length > 0).OrderByDescending(
            m => m.Uid == members.AnsweredByUid))
        {
            var isHttps = security is not null && (await client.Admin.VitalsAsync(node.Address, ct)).Https;
            var options = new LinkOptions
            {
                Tls = isHttps ? security!.ForCalls(TimeProvider.System) : null,
                PeerName = isHttps ? security!.PeerName : null,
                Via = address => via.GetValueOrDefault(address, address),
            };
            try
            {
                return await SendAsync(node.HttpAddress, options, path, body, idempotencyKey, ct);
            }
            catch (HttpRequestException e) when (e.HttpRequestError is HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError
                or HttpRequestError.SecureConnectionError)
            {
                troubles.Add($"{node.HttpAddress}: {e.Message}"); // the request was not sent
            }
        }

        throw new NotExecutedException(ErrorCode.DeadlineExceeded, troubles.Count == 0
            ? "no node serves HTTP, which grain calls require; set Http on a node"
            : $"no node could be reached by HTTP (use --via to specify other addresses): {string.Join("; ", troubles)}");
    }

    async Task<string> SendAsync(string address, LinkOptions options, string path, byte[]? body, string? idempotencyKey, CancellationToken ct)
    {
        using var http = new HttpClient(Dialer.HandlerFor(address, options)) { Timeout = timeout };
        // An identity may be "..", so the path must not be canonicalized.
        var place = new Uri(
            Dialer.UriOf(address, options).GetLeftPart(UriPartial.Authority) + path,
            new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, place);
        if (body is not null) request.Content = new ByteArrayContent(body) { Headers = { { "Content-Type", "application/json" } } };
        if (_presented.Token is { } sent) request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", sent);
        if (idempotencyKey is not null) request.Headers.TryAddWithoutValidation("Idempotency-Key", idempotencyKey);
        request.Headers.Add("X-Deadline-Ms", Math.Ceiling(timeout.TotalMilliseconds).ToString(CultureInfo.InvariantCulture));
        try
        {
            using var answer = await http.SendAsync(request, ct);
            if (IsFromOtherRoute(answer))
                throw new NotExecutedException(
                    ErrorCode.InvalidArgument, $"{address} does not serve {path}; use --http-path to specify the path prefix of the HTTP API");
            var text = await answer.Content.ReadAsStringAsync(ct);
            return answer.IsSuccessStatusCode ? text : throw Refused((int)answer.StatusCode, text);
        }
        catch (Exception e) when (!ct.IsCancellationRequested
            && e is OperationCanceledException
                or HttpRequestException { HttpRequestError: HttpRequestError.ResponseEnded or HttpRequestError.HttpProtocolError })
        {
            throw new OutcomeUnknownException(ErrorCode.DeadlineExceeded, $"{address} accepted the request but did not respond: {e.Message}", e);
        }
    }

    /// <summary>Recognizes an application's response to an unknown path: an error that is not JSON, or its fallback page.</summary>
    static bool IsFromOtherRoute(HttpResponseMessage response) => (response.StatusCode, response.Content.Headers.ContentType?.MediaType)
        is (HttpStatusCode.NotFound or HttpStatusCode.MethodNotAllowed, null or "text/plain" or "text/html") or (HttpStatusCode.OK, "text/html");

    /// <summary>
    /// Converts an error response to an exception. The body is problem details (docs/reference/http-api.md), or anything from a proxy.
    /// </summary>
    internal static ClusterRequestException Refused(int status, string body)
    {
        try
        {
            using var problem = JsonDocument.Parse(body);
            var (code, message) = (problem.RootElement.GetProperty("code").GetString(), problem.RootElement.GetProperty("message").GetString() ?? "");
            var known = Enum.TryParse<ErrorCode>(code, out var error) ? error : ErrorCode.Internal;
            return problem.RootElement.GetProperty("outcome").GetString() == "Unknown"
                ? new OutcomeUnknownException(known, message)
                : new NotExecutedException(known, message);
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            return new OutcomeUnknownException(
                ErrorCode.Internal, string.Create(CultureInfo.InvariantCulture, $"HTTP status {status} with a response that is not from a node"), e);
        }
    }
}
