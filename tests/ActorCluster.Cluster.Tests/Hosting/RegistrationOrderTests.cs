using System.Collections.Concurrent;
using ActorCluster.Calls;
using ActorCluster.Client;
using ActorCluster.Cluster.Tests.Observers;
using ActorCluster.Protocol;
using ActorCluster.Tables.Typed;
using ActorCluster.Workflows;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Cluster.Tests.Hosting;

/// <summary>Services that call the cluster, and are registered before the node or the client.</summary>
public sealed class RegistrationOrderTests
{
    readonly Journal _journal = new();

    [Theory]
    [InlineData("Starting", "grain")]
    [InlineData("Start", "grain")]
    [InlineData("Start", "key")]
    [InlineData("Start", "table")]
    [InlineData("Start", "joined")]
    [InlineData("Stop", "grain")]
    public async Task A_hosted_service_can_await_calls(string phase, string first)
    {
        var app = Create(services => services.AddSingleton(new Script(phase, first)).AddHostedService<Caller>());
        await using (app) await app.StartAsync();

        Assert.Contains("called", _journal);
        Assert.DoesNotContain(app.Warnings, warning => warning.Contains("RunBeforeNodeStarts", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_background_call_waits_for_an_earlier_migration_and_works_until_its_service_stops()
    {
        var app = Create(services => services.AddHostedService<Worker>().AddHostedService<Migration>());
        await using (app)
        {
            await app.StartAsync();
            await UntilAsync(() => _journal.Contains("replied"));
        }

        Assert.Equal(["calling", "migrated", "grain"], _journal.Take(3));
        Assert.Equal("last reply", _journal.Last());
    }

    [Fact]
    public async Task A_start_that_awaits_a_call_proceeds_next_to_a_background_service()
    {
        await using var app = Create(
            services => services.AddHostedService<Idle>().AddHostedService<Retrying>(), node => node.RequestTimeout = TimeSpan.FromSeconds(1));

        await app.StartAsync();

        Assert.Contains(app.Warnings, warning => warning.Contains("RunBeforeNodeStarts", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_service_that_is_no_caller_starts_before_the_node_and_stops_after_it()
    {
        var app = Create(services => services.AddHostedService<Resource>().AddSingleton(new Script("Stop", "grain")).AddHostedService<Caller>());
        await using (app) await app.StartAsync();

        Assert.Equal("opened", _journal.First());
        Assert.Contains("called", _journal);
        Assert.Contains("n1 stopped", app.Log.Select(entry => entry.Text).TakeWhile(text => text != Resource.Closed));
    }

    [Fact]
    public async Task A_call_after_the_node_has_stopped_fails_immediately()
    {
        await using var app = await TestApplication.Of(_ => { }).StartAsync();
        await app.Host.StopAsync();

        var error = await Assert.ThrowsAnyAsync<RequestFailedException>(() => app.Grains.Jar("a").Fill(1));

        Assert.Equal((ErrorCode.NodeStopping, OutcomeKind.NotExecuted), (error.Error, error.Outcome));
    }

    [Fact]
    public async Task An_early_call_starts_an_application_node()
    {
        await using var storage = await TestApplication.Of(_ => { }).StartAsync();
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        AddGrains(builder.Services).AddSingleton(new Script("Start", "key")).AddHostedService<Caller>().AddActorCluster(node =>
            (node.Storage, node.Name, node.Seeds, node.RequestTimeout) = (false, "app", [storage.Node.System.Address], WaitTimeout));
        await using var app = new TestApplication(builder, builder.Build);

        await app.StartAsync();

        Assert.Contains("called", _journal);
    }

    [Fact]
    public async Task An_early_service_can_inject_the_client()
    {
        await using var node = await Create(_ => { }).StartAsync();
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddHostedService<ClientUser>().AddActorClusterClient([node.Node.System.Address], Bulletins.Patient);
        await using (var app = new TestApplication(builder, builder.Build)) await app.Host.StartAsync();

        Assert.Equal((2, 3), (await node.Grains.Jar("client").Fill(0), await node.Node.Kv.AddAsync("client")));
    }

    [Fact]
    public async Task Tasks_run_in_order_before_the_node_even_if_an_early_call_starts_it()
    {
        await using var app = Create(services => services
            .AddSingleton(new Script("Start", "grain")).AddHostedService<Caller>()
            .RunBeforeNodeStarts((_, _) => NoteAsync("first"))
            .RunBeforeNodeStarts((_, _) => NoteAsync("second")));

        await app.StartAsync();

        Assert.Equal(["first", "second", "grain"], _journal.Take(3));

        async Task NoteAsync(string name)
        {
            await Task.Yield();
            _journal.Enqueue(name);
        }
    }

    [Fact]
    public async Task A_task_that_calls_the_cluster_fails_the_start_with_the_remedy()
    {
        await using var app = Create(
            services => services.RunBeforeNodeStarts((scope, _) => scope.GetRequiredService<IGrainCaller>().Jar("a").Fill(1)));

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => app.Host.StartAsync());

        Assert.Contains("Move the call to a hosted service", error.Message, StringComparison.Ordinal);
        Assert.Empty(_journal);
    }

    [Fact]
    public async Task A_stop_cancels_a_task_and_the_calls_that_wait_for_it()
    {
        var running = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var app = Create(services => services.RunBeforeNodeStarts((_, ct) =>
        {
            running.SetResult();
            return Task.Delay(Timeout.Infinite, ct);
        }));
        var start = app.Host.StartAsync();
        await running.Task.WaitAsync(WaitTimeout);
        var call = app.Grains.Jar("a").Fill(1);

        app.Host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => start.WaitAsync(WaitTimeout));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call.WaitAsync(WaitTimeout));
    }

    TestApplication Create(Action<IServiceCollection> add, Action<ActorClusterOptions>? configure = null) =>
        TestApplication.Of(services => add(AddGrains(services)), configure);

    IServiceCollection AddGrains(IServiceCollection services) =>
        services.AddSingleton(_journal).AddGrain<NotingJar>().AddWorkflow<Echo>().AddTable("rows", new TableShape<Row>(row => row.Id));

    public sealed class Journal : ConcurrentQueue<string>;

    public sealed record Row(string Id);

    sealed record Script(string Phase, string First);

    /// <summary>Uses every API in one phase of the host.</summary>
    sealed class Caller(Script script, IGrainCaller grains, ClusterNode node, Table<Row> rows, Journal journal) : IHostedLifecycleService
    {
        public Task StartingAsync(CancellationToken cancellationToken) => RunAsync("Starting");

        public Task StartAsync(CancellationToken cancellationToken) => RunAsync("Start");

        public Task StartedAsync(CancellationToken cancellationToken) => RunAsync("Started");

        public Task StoppingAsync(CancellationToken cancellationToken) => RunAsync("Stopping");

        public Task StopAsync(CancellationToken cancellationToken) => RunAsync("Stop");

        public Task StoppedAsync(CancellationToken cancellationToken) => RunAsync("Stopped");

        async Task RunAsync(string phase)
        {
            if (phase != script.Phase) return;
            var calls = new Dictionary<string, Func<Task>>
            {
                ["grain"] = () => grains.Jar("a").Fill(1),
                ["key"] = () => node.Kv.WriteAsync(new KeyWrite("k", new byte[1])),
                ["table"] = () => rows.PutAsync(new Row("a")),
                ["joined"] = () => node.Joined,
                ["topic"] = () => grains.PublishAsync("t", new Row("a")),
                ["workflow"] = () => grains.Workflow<Echo>("w").StartAsync(1),
            };
            foreach (var call in calls.OrderBy(call => call.Key != script.First)) await call.Value();
            journal.Enqueue("called");
        }
    }

    /// <summary>Its constructor does not show that it calls the cluster.</summary>
    sealed class Worker(IServiceProvider services, Journal journal) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            var jar = services.GetRequiredService<IGrainCaller>().Jar("a");
            var call = jar.Fill(1);
            journal.Enqueue("calling");
            await call;
            journal.Enqueue("replied");
            await Task.Delay(Timeout.Infinite, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await jar.Fill(1);
            journal.Enqueue("last reply");
        }
    }

    sealed class Idle : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.Delay(Timeout.Infinite, stoppingToken);
    }

    abstract class Service : IHostedService
    {
        public abstract Task StartAsync(CancellationToken cancellationToken);

        public virtual Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    sealed class Migration(Journal journal) : Service
    {
        public override async Task StartAsync(CancellationToken cancellationToken)
        {
            await UntilAsync(() => journal.Contains("calling"));

            // A node that the call had started would create its grain classes in this time.
            await Task.Delay(300, cancellationToken);
            journal.Enqueue("migrated");
        }
    }

    /// <summary>The short timeout of its test can end a call during the first elections.</summary>
    sealed class Retrying(IGrainCaller grains) : Service
    {
        public override Task StartAsync(CancellationToken cancellationToken) => UntilAsync(async () =>
        {
            var error = await Record.ExceptionAsync(() => grains.Jar("a").Fill(1));
            Assert.True(error is null or RequestFailedException, error?.ToString());
            return error is null;
        });
    }

    sealed class Resource(Journal journal, ILogger<Resource> log) : Service
    {
        public const string Closed = "closed";

        public override Task StartAsync(CancellationToken cancellationToken)
        {
            journal.Enqueue("opened");
            return Task.CompletedTask;
        }

        public override Task StopAsync(CancellationToken cancellationToken)
        {
            log.Log(LogLevel.Information, default, Closed, null, static (text, _) => text);
            return Task.CompletedTask;
        }
    }

    sealed class ClientUser(ActorClusterClient client, IGrainCaller grains) : Service
    {
        public override Task StartAsync(CancellationToken cancellationToken) =>
            Task.WhenAll(grains.Jar("client").Fill(1), client.Kv.AddAsync("client", 1, cancellationToken));

        public override Task StopAsync(CancellationToken cancellationToken) => StartAsync(cancellationToken);
    }
}

public sealed class NotingJar : JarBase, IJar
{
    public NotingJar(RegistrationOrderTests.Journal journal) => journal.Enqueue("grain");
}

[Workflow("echo-input")]
public sealed class Echo : Workflow<int, int>
{
    public override Task<int> RunAsync(WorkflowContext flow, int input) => Task.FromResult(input);
}
