using System.Text;
using System.Text.Json;

namespace EdgeAgent.Wasm;

/// <summary>
/// Makes outbound HTTP requests for functions, only to origins that the operator allows. Redirects are left to the function to follow, so a request
/// reaches only the allowed host.
/// </summary>
/// <param name="allowed">The allowed origins (scheme, host and port).</param>
/// <param name="mostBytes">The maximum size of a response body.</param>
public sealed class HttpFetch(IEnumerable<Uri> allowed, int mostBytes) : IDisposable
{
    static readonly HashSet<string> NotForFunctions = new(StringComparer.OrdinalIgnoreCase)
    {
        "Host", "Connection", "Content-Length", "Transfer-Encoding", "Upgrade",
    };

    readonly HashSet<string> _origins = [.. allowed.Select(uri => uri.GetLeftPart(UriPartial.Authority))];
    readonly HttpClient _http = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false })
    {
        Timeout = Timeout.InfiniteTimeSpan,
        MaxResponseContentBufferSize = mostBytes,
    };

    /// <summary>
    /// Sends the request and returns the response in the format that functions use. If there is no response, the status gives the reason: 400, 403,
    /// 502 or 504.
    /// </summary>
    public byte[] Answer(ReadOnlySpan<byte> request, TimeSpan limit)
    {
        using var ended = new CancellationTokenSource(limit);
        try
        {
            var wanted = JsonSerializer.Deserialize<Wanted>(request, JsonSerializerOptions.Web) ?? throw new JsonException("the request is null");
            if (!Uri.TryCreate(wanted.Url, UriKind.Absolute, out var url)) return Text(400, $"{wanted.Url} is not a valid URL");
            if (!_origins.Contains(url.GetLeftPart(UriPartial.Authority)))
                return Text(403, $"functions are not allowed to call {url.GetLeftPart(UriPartial.Authority)}");
            using var message = new HttpRequestMessage(new HttpMethod(wanted.Method), url);
            if (wanted.Body is { } body) message.Content = new ByteArrayContent(Encoding.UTF8.GetBytes(body));
            foreach (var (name, value) in wanted.Headers.Where(h => !NotForFunctions.Contains(h.Key)))
            {
                if (!message.Headers.TryAddWithoutValidation(name, value)) message.Content?.Headers.TryAddWithoutValidation(name, value);
            }

            using var answer = _http.Send(message, HttpCompletionOption.ResponseContentRead, ended.Token);
            return Write(answer);
        }
        catch (Exception e) when (e is JsonException or FormatException or ArgumentException)
        {
            return Text(400, e.Message);
        }
        catch (OperationCanceledException)
        {
            return Text(504, "the request timed out");
        }
        catch (HttpRequestException e)
        {
            return Text(502, e.Message);
        }
    }

    public void Dispose() => _http.Dispose();

    static byte[] Write(HttpResponseMessage answer)
    {
        var head = new StringBuilder().Append((int)answer.StatusCode).Append('\n');
        foreach (var (name, values) in answer.Headers.Concat(answer.Content.Headers))
            head.Append(name.ToLowerInvariant()).Append(": ").AppendJoin(", ", values).Append('\n');
        using var body = answer.Content.ReadAsStream();
        using var all = new MemoryStream();
        all.Write(Encoding.Latin1.GetBytes(head.Append('\n').ToString()));
        body.CopyTo(all);
        return all.ToArray();
    }

    static byte[] Text(int status, string why) => Encoding.UTF8.GetBytes($"{status}\ncontent-type: text/plain\n\n{why}");

    sealed record Wanted(string Url, string Method = "GET", string? Body = null)
    {
        public Dictionary<string, string> Headers { get; init; } = [];
    }
}
