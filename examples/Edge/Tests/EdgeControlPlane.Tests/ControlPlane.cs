using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;

namespace EdgeControlPlane.Tests;

[CollectionDefinition(nameof(ControlPlane))]
public sealed class ControlPlaneCollection : ICollectionFixture<ControlPlane>;

/// <summary>The whole control plane on one node, started as its program starts, with its data in memory.</summary>
public sealed class ControlPlane : IAsyncLifetime
{
    public const string OperatorKey = "the key of these tests";

    /// <summary>Settings that only some tests need.</summary>
    public string[] Settings { get; init; } = [];

    public HttpClient Http { get; } = new() { BaseAddress = new Uri($"http://127.0.0.1:{Ports.Take()}") };

    public async Task InitializeAsync()
    {
        var node = Ports.TakeAddress();
        string[] args =
        [
            $"--Urls={Http.BaseAddress}", $"--Access:OperatorKey={OperatorKey}", "--ActorCluster:Name=n1", "--ActorCluster:Expect=1",
            $"--ActorCluster:Listen={node}", $"--ActorCluster:Seeds={node}", "--ActorCluster:DataDirectory=memory:",
            "--ActorCluster:RequestTimeout=30s",
            .. Settings,
        ];
        var program = Task.Run(() => typeof(NodeEndpoints).Assembly.EntryPoint!.Invoke(null, [args]));
        while (!program.IsCompleted)
        {
            try
            {
                (await Http.GetAsync("/ready")).EnsureSuccessStatusCode();
                return;
            }
            catch (HttpRequestException)
            {
                await Task.Delay(50);
            }
        }

        await program;
    }

    public Task DisposeAsync()
    {
        Http.Dispose();
        return Task.CompletedTask;
    }

    /// <summary>Sends a request with a token and reads the response. The default is the operator's token.</summary>
    public async Task<T> SendAsync<T>(
        HttpMethod method, string path, object? body = null, string? token = null, HttpStatusCode expected = HttpStatusCode.OK)
    {
        using var answer = await SendAsync(method, path, body, token);
        Assert.True(answer.StatusCode == expected, $"{method} {path}: {answer.StatusCode} {await answer.Content.ReadAsStringAsync()}");
        return (await answer.Content.ReadFromJsonAsync<T>(EdgeJson.Options))!;
    }

    public Task<T> GetAsync<T>(string path) => SendAsync<T>(HttpMethod.Get, path);

    public Task<T> CreateAsync<T>(string path, object body) => SendAsync<T>(HttpMethod.Post, path, body, expected: HttpStatusCode.Created);

    public async Task<HttpResponseMessage> SendAsync(HttpMethod method, string path, object? body = null, string? token = null)
    {
        using var request = new HttpRequestMessage(method, path)
        {
            Content = body switch
            {
                null => null,
                HttpContent content => content,
                _ => JsonContent.Create(body, body.GetType(), options: EdgeJson.Options),
            },
        };
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token ?? OperatorKey);
        return await Http.SendAsync(request);
    }

    /// <summary>The node list is updated asynchronously from the grains, and deployments count their targets from it.</summary>
    public Task UntilListedAsync(string region, int count = 1) =>
        UntilAsync(async () => (await GetAsync<Page<NodeInfo>>($"/api/v1/nodes?region={region}")).Data.Count == count);

    /// <summary>A body with an idempotency key.</summary>
    public static HttpContent Named(string key, object body)
    {
        HttpContent content = body is byte[] bytes ? new ByteArrayContent(bytes) : JsonContent.Create(body, options: EdgeJson.Options);
        content.Headers.Add("Idempotency-Key", key);
        return content;
    }

    public static StringContent Json(string text) => new(text, null, "application/json");
}
