using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace ActorCluster.Workflows.Tests;

/// <summary>Runs workflows on a real node, with real threads and a service container.</summary>
[CollectionDefinition(nameof(HostingTests), DisableParallelization = true)] // The listeners of spans and meters belong to the process.
[Collection(nameof(HostingTests))]
public sealed class HostingTests
{
    readonly LogLines _log = new();

    [Fact]
    public async Task A_blocking_step_delays_no_request_and_keeps_its_services_until_it_returns()
    {
        using var release = new ManualResetEventSlim();
        var began = new TaskCompletionSource<CancellationToken>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var host = await StartAsync((flow, _) => flow.Step("block", step =>
        {
            began.SetResult(step.CancellationToken);
            release.Wait(WaitTimeout);
            _log.Enqueue("returned");
            return Task.FromResult("");
        }));
        Assert.Contains(_log, line => line.Contains("Connection, which is not a singleton", StringComparison.Ordinal));
        _log.Clear();
        await RunOf(host).StartAsync("");
        var token = await began.Task.WaitAsync(WaitTimeout);

        await RunOf(host).TerminateAsync();
        await UntilAsync(() => token.IsCancellationRequested);
        release.Set();

        await UntilAsync(() => _log.Contains("disposed"));
        Assert.Equal(["returned", "disposed"], _log.Where(line => line is "returned" or "disposed"));
        await host.StopAsync(Soon);
    }

    [Fact]
    public async Task Code_that_escapes_to_the_thread_pool_shows_in_health_and_logs_and_a_replay_logs_nothing()
    {
        var isFixed = false;
        using var host = await StartAsync(async (flow, _) =>
        {
            flow.Logger.LogWarning("began");
            await flow.Delay(TimeSpan.Zero).ConfigureAwait(continueOnCapturedContext: isFixed);
            return (await flow.WaitForSignal<Approved>()).By;
        }, new() { MaxHistoryEntries = 20 });
        var node = host.Services.GetRequiredService<ClusterNode>();
        await RunOf(host).StartAsync("");
        await UntilAsync(() => Warns("are paused") && _log.Any(line => line.Contains("hosted/a: WorkflowPaused", StringComparison.Ordinal)));

        isFixed = true;
        await RunOf(host).ResumeAsync();

        await UntilAsync(() => !Warns("are paused") && Warns("pause if they reach it: 1 of 'hosted'"));
        Assert.Single(_log, "began");
        await host.StopAsync(Soon);

        bool Warns(string text) => node.Warnings.Any(warning => warning.Contains(text, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_paused_instance_shows_in_health_although_the_clock_of_the_application_is_frozen()
    {
        using var host = await StartAsync((_, _) => new TaskCompletionSource<string>().Task, time: new FakeTimeProvider());
        var node = host.Services.GetRequiredService<ClusterNode>();

        await RunOf(host).StartAsync("");

        await UntilAsync(() => node.Warnings.Any(warning => warning.Contains("are paused", StringComparison.Ordinal)));
        await host.StopAsync(Soon);
    }

    [Fact]
    public async Task A_step_continues_the_trace_of_the_start_and_is_measured()
    {
        using var spans = new ActivityListener
        {
            ShouldListenTo = source => source.Name.StartsWith("ActorCluster.", StringComparison.Ordinal),
            Sample = (ref options) => options.Parent == default ? ActivitySamplingResult.None : ActivitySamplingResult.AllDataAndRecorded,
        };
        ActivitySource.AddActivityListener(spans);
        var measured = new ConcurrentBag<string>();
        var instruments = new ConcurrentBag<Instrument>();
        using var meters = new MeterListener { InstrumentPublished = Listen };
        meters.SetMeasurementEventCallback<long>((instrument, _, tags, _) => measured.Add($"{instrument.Name} {tags[0].Value}"));
        meters.SetMeasurementEventCallback<double>((instrument, _, tags, _) => measured.Add($"{instrument.Name} {tags[0].Value}"));
        meters.Start();
        using var host = await StartAsync((flow, _) => flow.Step("trace", _ => Task.FromResult($"{Activity.Current?.TraceId}")));
        using var request = new Activity("request").Start();

        await RunOf(host).StartAsync("");

        Assert.Equal($"{request.TraceId}", await RunOf(host).GetResultAsync(Soon));
        string[] names = ["started", "ended", "attempt.duration"];
        await UntilAsync(() => names.All(name => measured.Contains($"actorcluster.workflows.{name} hosted")));
        await host.StopAsync(Soon);
        Assert.Contains(0.001, Assert.Single(instruments.OfType<Histogram<double>>()).Advice?.HistogramBucketBoundaries ?? []);

        void Listen(Instrument instrument, MeterListener listener)
        {
            if (instrument.Meter.Name != "ActorCluster.Workflows") return;
            instruments.Add(instrument);
            listener.EnableMeasurementEvents(instrument);
        }
    }

    [Theory]
    [InlineData(false, "Unable to resolve service for type 'ActorCluster.Workflows.Tests.Script'")]
    [InlineData(true, "are both version 1 of the workflow 'main'")]
    public async Task A_missing_service_or_a_duplicate_version_fails_the_start(bool scans, string expected)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorCluster(_ => { }).UseTestNode().AddWorkflow<Scripted>();
        if (scans) builder.Services.AddWorkflows();
        using var host = builder.Build();

        var error = await Assert.ThrowsAnyAsync<Exception>(() => host.StartAsync(Soon));

        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
    }

    static IWorkflowHandle<Hosted> RunOf(IHost host) => host.Services.GetRequiredService<IGrainCaller>().Workflow<Hosted>("a");

    async Task<IHost> StartAsync(Script code, WorkflowOptions? options = null, TimeProvider? time = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(_log);
        builder.Services.AddWorkflow<Hosted>().AddActorCluster(node => node.RequestTimeout = TimeSpan.FromSeconds(60)).UseTestNode();
        builder.Services.AddScoped(_ => new Connection(code, _log)).AddSingleton(Microsoft.Extensions.Options.Options.Create(options ?? new()));
        if (time is not null) builder.Services.AddSingleton(time);
        var host = builder.Build();
        await host.StartAsync(Soon);
        return host;
    }

    [Workflow("hosted")]
    sealed class Hosted(Connection connection) : Scripted(connection.Code);

    sealed record Connection(Script Code, LogLines Log) : IDisposable
    {
        public void Dispose() => Log.Enqueue("disposed");
    }
}
