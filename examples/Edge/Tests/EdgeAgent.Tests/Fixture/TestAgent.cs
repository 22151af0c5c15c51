using Microsoft.AspNetCore.Builder;

namespace EdgeAgent.Tests.Fixture;

/// <summary>An in-process agent with short intervals in place of the default minute.</summary>
sealed class TestAgent : IAsyncDisposable
{
    readonly WebApplication _app;

    TestAgent(WebApplication app) => _app = app;

    /// <summary>Gets the client for function calls.</summary>
    public HttpClient Http { get; } = new();

    /// <summary>Gets the client for health and metrics.</summary>
    public HttpClient Operators { get; } = new();

    public static async Task<TestAgent> StartAsync(TestControlPlane plane, TestFolder folder, params string[] more)
    {
        var app = AgentApplication.Create([
            $"--Agent:ControlPlane={plane.Address}", "--Agent:Name=shibuya-1", "--Agent:Region=tokyo", $"--Agent:DataDirectory={folder.Path}",
            "--Agent:Listen=http://127.0.0.1:0", "--Agent:Operators=http://127.0.0.1:0",
            "--Agent:Heartbeat=00:00:00.020", "--Agent:Retry=00:00:00.001", "--Logging:LogLevel:Default=None", .. more,
        ]);
        await app.StartAsync();
        return new TestAgent(app) { Http = { BaseAddress = new Uri(app.Urls.First()) }, Operators = { BaseAddress = new Uri(app.Urls.Last()) } };
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        Operators.Dispose();
        await _app.StopAsync();
        await _app.DisposeAsync();
    }
}
