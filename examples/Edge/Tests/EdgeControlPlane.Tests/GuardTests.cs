using ActorCluster.Simulation.Grains;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace EdgeControlPlane.Tests;

/// <summary>Tests each of the filters between the fleet and the grains in isolation.</summary>
public sealed class GuardTests
{
    [Fact]
    public async Task G08_A_token_expires_after_ninety_days()
    {
        using var grains = new GrainTest(_ => new SigningKeyGrain(), "signingkey", "tokens");
        var clock = new Clock();
        var tokens = new NodeTokens(grains, clock);
        var token = await tokens.IssueAsync("n");

        clock.Now += TimeSpan.FromDays(89);
        Assert.Equal("n", await tokens.ReadAsync(token));
        clock.Now += TimeSpan.FromDays(2);
        Assert.Null(await tokens.ReadAsync(token));
    }

    [Fact]
    public void C54_G08_A_function_that_a_node_cannot_run_is_logged_as_one_short_line()
    {
        var log = new Lines();

        log.Failures("n", [new("good", 1, FunctionStanding.Ready), new("bad", 2, FunctionStanding.Failed, "trap\n" + new string('x', 600_000))]);

        Assert.Matches(@"\Anode n cannot run bad 2: trap.{1,300}\z", Assert.Single(log));
    }

    [Theory]
    [InlineData(null)]
    [InlineData(20)]
    public async Task Requests_beyond_the_concurrency_and_queue_limits_must_retry(int? seconds)
    {
        var turnstile = new ConcurrencyLimitFilter(atOnce: 1, waiting: 1) { RetryAfter = seconds is { } pause ? TimeSpan.FromSeconds(pause) : null };
        var work = new TaskCompletionSource<object?>();
        var requests = Enumerable.Range(0, 3).Select(_ => EndpointFilterInvocationContext.Create(new DefaultHttpContext())).ToArray();
        var ends = requests.Select(request => turnstile.InvokeAsync(request, _ => new(work.Task)).AsTask()).ToArray();

        work.SetResult("done");

        Assert.Equal(["done", "done", 503], (await Task.WhenAll(ends)).Select(end => (end as IStatusCodeHttpResult)?.StatusCode ?? end));
        Assert.Equal(["", "", $"{seconds}"], requests.Select(request => request.HttpContext.Response.Headers.RetryAfter.ToString()));
    }

    [Fact]
    public async Task A_node_accepts_heartbeats_once_it_has_been_ready_and_other_requests_earlier()
    {
        var status = HealthStatus.Unhealthy;
        var all = new ServiceCollection().AddLogging();
        all.AddHealthChecks().AddCheck(Operations.NodeCheck, () => new HealthCheckResult(status));
        await using var services = all.BuildServiceProvider();
        var opening = new StartupGate(services.GetRequiredService<HealthCheckService>());

        Assert.Equal((503, 200), (await AskAsync(new ChecksTokenAttribute()), await AskAsync()));
        status = HealthStatus.Degraded;
        Assert.Equal(200, await AskAsync(new ChecksTokenAttribute()));
        status = HealthStatus.Unhealthy;
        Assert.Equal(200, await AskAsync(new ChecksTokenAttribute()));

        async Task<int> AskAsync(params object[] marks)
        {
            var http = new DefaultHttpContext { RequestServices = services };
            http.SetEndpoint(new Endpoint(null, new EndpointMetadataCollection(marks), null));
            await opening.InvokeAsync(http, _ => Task.CompletedTask);
            return http.Response.StatusCode;
        }
    }

    sealed class Clock : TimeProvider
    {
        public DateTimeOffset Now { get; set; } = DateTimeOffset.UnixEpoch.AddYears(50);

        public override DateTimeOffset GetUtcNow() => Now;
    }

    sealed class Lines : List<string>, ILogger
    {
        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel level) => true;

        public void Log<TState>(LogLevel level, EventId id, TState state, Exception? error, Func<TState, Exception?, string> text) =>
            Add(text(state, error));
    }
}
