using System.Globalization;
using System.Net;
using System.Net.Http.Json;
using System.Threading.Channels;
using Edge.Contracts;
using EdgeAgent.Tests.Fixture;
using MQTTnet.Protocol;

namespace EdgeAgent.Tests;

/// <summary>Tests a complete agent with a control plane and running functions.</summary>
public sealed class AgentTests : IAsyncLifetime
{
    readonly TestFolder _folder = new();
    TestControlPlane _plane = null!;
    TestAgent _agent = null!;

    public async Task InitializeAsync()
    {
        _plane = await TestControlPlane.StartAsync();
        _agent = await TestAgent.StartAsync(_plane, _folder);
    }

    public async Task DisposeAsync()
    {
        await _agent.DisposeAsync();
        await _plane.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task A_deployed_function_responds_and_its_next_version_takes_over()
    {
        await DeployAsync("hello", version: 1);
        Assert.Equal("Hello from the edge!\n", await _agent.Http.GetStringAsync("/hello/x"));
        await DeployAsync("hello-2", version: 2);
        Assert.Equal("Hello again, from version 2!\n", await _agent.Http.GetStringAsync("/hello/x"));

        _plane.Remove("hello");
        Assert.True((await _plane.NextAckAsync()).Success);
        Assert.Equal((HttpStatusCode.NotFound, "NOT_FOUND"), await AskAsync(HttpMethod.Get));
    }

    [Fact]
    public async Task A_registration_is_retried_as_the_same_node()
    {
        using var folder = new TestFolder();
        await using var plane = await TestControlPlane.StartAsync();
        plane.LosesRegistration = true;
        await using var agent = await TestAgent.StartAsync(plane, folder);
        var module = Wat.Sample("hello");
        plane.Deploy(Wat.Describe(module), module);
        Assert.True((await plane.NextAckAsync()).Success);
        Assert.Equal((2, 1), (plane.Registrations, plane.Keys.Count));
    }

    [Fact]
    public async Task The_agent_fails_over_to_the_next_control_plane_node()
    {
        await DeployAsync("hello", version: 1);
        await using var next = await TestControlPlane.StartAsync();
        using var folder = new TestFolder();
        await using var agent = await TestAgent.StartAsync(_plane, folder, $"--Agent:ControlPlane={_plane.Address},{next.Address}");
        Assert.True((await _plane.NextAckAsync()).Success);
        // This comes before the first node is lost, because an empty second node would instruct the agent to run nothing.
        foreach (var (sample, version) in new[] { ("hello", 1), ("hello-2", 2) })
        {
            var module = Wat.Sample(sample);
            next.Deploy(Wat.Describe(module, version: version), module);
        }

        await _plane.GoAwayAsync();

        Assert.True((await next.NextAckAsync()).Success);
        Assert.Equal("Hello again, from version 2!\n", await agent.Http.GetStringAsync("/hello/x"));
    }

    [Fact]
    public async Task No_request_fails_while_versions_take_over()
    {
        await DeployAsync("hello", version: 1);
        using var ended = new CancellationTokenSource();
        var clients = Enumerable.Range(0, 4).Select(_ => Task.Run(async () =>
        {
            var answers = 0;
            for (; !ended.IsCancellationRequested; answers++)
                Assert.StartsWith("Hello", await _agent.Http.GetStringAsync("/hello/x"), StringComparison.Ordinal);
            return answers;
        })).ToList();
        for (var version = 2; version <= 10; version++) await DeployAsync(version % 2 == 0 ? "hello-2" : "hello", version);
        await ended.CancelAsync();
        Assert.All(await Task.WhenAll(clients), answers => Assert.NotEqual(0, answers));
        Assert.InRange(await InstancesAsync(), 1, 4);
    }

    [Fact]
    public async Task The_agent_keeps_serving_without_its_control_plane_even_after_a_restart()
    {
        await DeployAsync("hello", version: 1);
        await _plane.GoAwayAsync();
        Assert.Equal("Hello from the edge!\n", await _agent.Http.GetStringAsync("/hello/x"));
        await _agent.DisposeAsync();
        _agent = await TestAgent.StartAsync(_plane, _folder);
        Assert.Equal("Hello from the edge!\n", await _agent.Http.GetStringAsync("/hello/x"));

        await _plane.ComeBackAsync();
        await DeployAsync("hello-2", version: 2);
        Assert.Equal("Hello again, from version 2!\n", await _agent.Http.GetStringAsync("/hello/x"));
        Assert.Equal((1, 2), (_plane.Registrations, _plane.Downloads));
    }

    [Fact]
    public async Task A_version_that_fails_its_check_never_takes_over()
    {
        await DeployAsync("hello", version: 1);
        var result = await DeployAsync("broken", version: 2, isGood: false);
        Assert.Equal((2, FunctionStanding.Failed), result.Functions!.Select(f => (f.Version, f.State)).Single());
        Assert.Contains("Unreachable", result.ErrorMessage, StringComparison.Ordinal);
        Assert.Equal("Hello from the edge!\n", await _agent.Http.GetStringAsync("/hello/x"));
    }

    [Fact]
    public async Task A_version_that_fails_soon_after_activation_is_rolled_back()
    {
        await DeployAsync("hello", version: 1);
        await DeployAsync("fragile", version: 2);
        for (var i = 0; i < Limits.CircuitBreaker.FewestFailures; i++)
            Assert.Equal((HttpStatusCode.InternalServerError, "FUNCTION_FAILED"), await AskAsync(HttpMethod.Post));
        Assert.Contains("Unreachable", (await _plane.SeeAsync("hello", 2, FunctionStanding.Failed)).Error, StringComparison.Ordinal);
        Assert.Equal("Hello from the edge!\n", await _agent.Http.GetStringAsync("/hello/x"));
        Assert.Contains("edge_rollbacks_total 1", await _agent.Operators.GetStringAsync("/metrics"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_first_version_that_fails_does_not_end_the_download_of_a_better_one()
    {
        await DeployAsync("fragile", version: 1);
        var (asked, failed) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), new TaskCompletionSource());
        _plane.Hold = http => http.Request.Path.Value!.EndsWith("/download", StringComparison.Ordinal) && asked.TrySetResult()
            ? failed.Task
            : Task.CompletedTask;
        var better = DeployAsync("hello", version: 2);
        await asked.Task.WaitAsync(TimeSpan.FromSeconds(20));
        for (var i = 0; i < Limits.CircuitBreaker.FewestFailures; i++) await AskAsync(HttpMethod.Post);
        failed.SetResult();
        Assert.True((await better).Success);
    }

    [Fact]
    public async Task A_module_with_a_wrong_hash_is_rejected_and_leaves_nothing()
    {
        var module = Wat.Sample("hello");
        _plane.Deploy(Wat.Describe(module) with { Hash = new string('0', 64) }, module);
        var result = await _plane.NextAckAsync();
        Assert.False(result.Success);
        Assert.Contains("SHA-256", result.ErrorMessage, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Path.Combine(_folder.Path, "functions", "hello")));
    }

    [Fact]
    public async Task An_interrupted_download_is_retried()
    {
        var downloads = 0;
        _plane.Fault = http =>
        {
            if (!http.Request.Path.Value!.EndsWith("/download", StringComparison.Ordinal) || ++downloads > 3) return false;
            if (downloads == 1) http.Abort();
            http.Response.StatusCode = 503;
            return true;
        };
        await DeployAsync("hello", version: 1);
        Assert.Equal(4, downloads);
    }

    [Fact]
    public async Task After_a_lost_acknowledgement_the_next_plan_request_reports_the_node_state()
    {
        var (plans, lost) = (Channel.CreateUnbounded<string>(), false);
        _plane.Fault = http =>
        {
            if (http.Request.Path.Value!.EndsWith("/sync", StringComparison.Ordinal)) plans.Writer.TryWrite(lost ? "after" : "before");
            if (lost || !http.Request.Path.Value.EndsWith("/ack", StringComparison.Ordinal)) return false;
            lost = true;
            http.Abort();
            return true;
        };
        var module = Wat.Sample("hello");
        _plane.Deploy(Wat.Describe(module), module);
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        while (await plans.Reader.ReadAsync(patience.Token) != "after")
        {
        }

        Assert.Equal("Hello from the edge!\n", await _agent.Http.GetStringAsync("/hello/x"));
    }

    [Fact]
    public async Task Migrations_are_undone_when_something_after_them_fails()
    {
        var database = new Data.EdgeDatabase(Path.Combine(_folder.Path, "edge.db"));
        _plane.Add(new Schema(1, "CREATE TABLE visits (id INTEGER)", "DROP TABLE visits"));
        Assert.True((await _plane.NextAckAsync()).Success);

        var broken = Wat.Sample("broken");
        _plane.Deploy(Wat.Describe(broken), broken, new Schema(2, "CREATE TABLE carts (id INTEGER)", "DROP TABLE carts"));
        Assert.False((await _plane.NextAckAsync()).Success);
        Assert.Equal(1, database.Version);

        _plane.Remove("hello");
        Assert.True((await _plane.NextAckAsync()).Success);
        Assert.Equal(2, database.Version);
        _plane.Add(new Schema(3, "CREATE TABLE carts (id INTEGER)", ""));
        Assert.Contains("table carts already exists", (await _plane.NextAckAsync()).ErrorMessage, StringComparison.Ordinal);
        Assert.Equal(2, database.Version);
    }

    [Fact]
    public async Task Each_rejection_has_its_status_code()
    {
        _plane.Add(new Route { Path = "/read", FunctionId = "missing", Methods = ["GET"] });
        var endless = Wat.Sample("endless");
        _plane.Deploy(Wat.Describe(endless, "endless", milliseconds: 1000), endless);
        Assert.True((await _plane.NextAckAsync()).Success);
        Assert.Equal((HttpStatusCode.GatewayTimeout, "FUNCTION_TIMEOUT"), await AskAsync(HttpMethod.Post, "/endless/x"));
        Assert.Equal((HttpStatusCode.NotFound, "NOT_FOUND"), await AskAsync(HttpMethod.Get, "/nothing"));
        Assert.Equal((HttpStatusCode.MethodNotAllowed, "METHOD_NOT_ALLOWED"), await AskAsync(HttpMethod.Post, "/read"));
        Assert.Equal((HttpStatusCode.ServiceUnavailable, "FUNCTION_UNAVAILABLE"), await AskAsync(HttpMethod.Get, "/read"));
    }

    [Fact]
    public async Task Metrics_count_each_call_and_the_token_is_for_its_user_only()
    {
        await DeployAsync("hello", version: 1);
        for (var i = 0; i < 100; i++) await _agent.Http.GetStringAsync("/hello/x");
        var metrics = await _agent.Operators.GetStringAsync("/metrics");
        Assert.Contains("wasm_invoke_count_total{function_id=\"hello\"} 100\n", metrics, StringComparison.Ordinal);
        Assert.Contains("wasm_invoke_latency_seconds_count{function_id=\"hello\"} 100\n", metrics, StringComparison.Ordinal);
        Assert.Contains("wasm_cache_misses_total 1\n", metrics, StringComparison.Ordinal);
        Assert.Contains("wasm_hot_instances 1\n", metrics, StringComparison.Ordinal);
        Assert.Contains("\"state\":\"ready\"", await _agent.Operators.GetStringAsync("/health"), StringComparison.Ordinal);
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Path.Combine(_folder.Path, "node.json")));
    }

    [Fact]
    public async Task A_notice_triggers_an_immediate_sync()
    {
        await using var broker = await TestBroker.StartAsync();
        await _agent.DisposeAsync();
        using var beats = new SemaphoreSlim(0);
        _plane.Fault = http =>
        {
            if (http.Request.Path.Value!.EndsWith("/heartbeat", StringComparison.Ordinal)) beats.Release();
            return false;
        };
        _agent = await TestAgent.StartAsync(_plane, _folder, "--Agent:Heartbeat=01:00:00", $"--Agent:Mqtt={broker.Address}");
        // One at startup, one on connecting to the broker, and then none for an hour.
        for (var i = 0; i < 2; i++) Assert.True(await beats.WaitAsync(TimeSpan.FromSeconds(20)));

        var module = Wat.Sample("hello");
        _plane.Deploy(Wat.Describe(module), module);
        await broker.PublishAsync("edge/deployments/n1");
        Assert.True((await _plane.NextAckAsync()).Success);
    }

    [Theory]
    [InlineData("connection")]
    [InlineData("subscription")]
    public async Task A_rejection_by_the_broker_shows_in_health_until_a_retry_succeeds(string rejected)
    {
        await using var broker = await TestBroker.StartAsync();
        var isAllowed = false;
        broker.Server.ValidatingConnectionAsync += e =>
        {
            if (e.Password != "p@ss:word" || (rejected == "connection" && !Volatile.Read(ref isAllowed)))
                e.ReasonCode = MqttConnectReasonCode.NotAuthorized;
            return Task.CompletedTask;
        };
        broker.Server.InterceptingSubscriptionAsync += e =>
        {
            if (!Volatile.Read(ref isAllowed)) (e.ProcessSubscription, e.Response.ReasonCode) = (false, MqttSubscribeReasonCode.NotAuthorized);
            return Task.CompletedTask;
        };
        await _agent.DisposeAsync();
        _agent = await TestAgent.StartAsync(_plane, _folder, $"--Agent:Mqtt=mqtt://edge:p%40ss:word@{broker.Address.Authority}");

        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (!(await HealthAsync()).Contains("NotAuthorized", StringComparison.Ordinal)) await Task.Delay(10, patience.Token);
        Assert.Contains(rejected, await HealthAsync(), StringComparison.Ordinal);
        Volatile.Write(ref isAllowed, true);
        while ((await HealthAsync()).Contains("notices_error", StringComparison.Ordinal)) await Task.Delay(10, patience.Token);

        Task<string> HealthAsync() => _agent.Operators.GetStringAsync("/health", patience.Token);
    }

    async Task<int> InstancesAsync()
    {
        const string name = "\nwasm_hot_instances ";
        var metrics = await _agent.Operators.GetStringAsync("/metrics");
        return int.Parse(metrics[(metrics.IndexOf(name, StringComparison.Ordinal) + name.Length)..].Split('\n')[0], CultureInfo.InvariantCulture);
    }

    async Task<SyncResult> DeployAsync(string sample, int version, bool isGood = true)
    {
        var module = Wat.Sample(sample);
        _plane.Deploy(Wat.Describe(module, version: version), module);
        var result = await _plane.NextAckAsync();
        Assert.Equal(isGood, result.Success);
        return result;
    }

    async Task<(HttpStatusCode, string)> AskAsync(HttpMethod method, string path = "/hello/x")
    {
        using var response = await _agent.Http.SendAsync(new HttpRequestMessage(method, path));
        return (response.StatusCode, (await response.Content.ReadFromJsonAsync<ErrorBody>(EdgeJson.Options))!.Error.Code);
    }
}
