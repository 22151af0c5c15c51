using System.Text;

namespace ActorCluster.Testing.Http;

/// <summary>Sends requests exactly as a test writes them.</summary>
public static class Requests
{
    /// <summary>Sends a request without normalizing its target or validating its headers.</summary>
    /// <param name="http">The client.</param>
    /// <param name="line">The method and the target, such as <c>GET /health</c>.</param>
    /// <param name="body">The body, with one character for each byte, or null.</param>
    /// <param name="headers">Headers of the form <c>Name: value</c>.</param>
    public static async Task<(int Status, string Body)> CallAsync(this HttpClient http, string line, string? body = null, params string[] headers)
    {
        var parts = line.Split(' ', 2);
        var target = http.BaseAddress!.GetLeftPart(UriPartial.Authority) + parts[1];
        var address = new Uri(target, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        using var request = new HttpRequestMessage(new HttpMethod(parts[0]), address);
        if (body is not null) request.Content = new ByteArrayContent(Encoding.Latin1.GetBytes(body));
        foreach (var header in headers.Select(header => header.Split(':', 2, StringSplitOptions.TrimEntries)))
        {
            if (!request.Headers.TryAddWithoutValidation(header[0], header[1]))
                request.Content!.Headers.TryAddWithoutValidation(header[0], header[1]);
        }

        using var response = await http.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>Asserts the status of a response and a part of its body.</summary>
    public static async Task ReturnsAsync(this Task<(int Status, string Body)> call, int status, string text = "")
    {
        var response = await call;
        Assert.True(response.Status == status && response.Body.Contains(text, StringComparison.Ordinal), $"Expected {status} {text}, got {response}");
    }
}
