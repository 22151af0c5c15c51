using System.Diagnostics.Metrics;
using ActorCluster.Client.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Workflows;

/// <summary>Raises the warnings about instances that need an operator. They hold no activation, so it counts them through the index.</summary>
sealed class WorkflowMonitor(WorkflowHost host, IGrainCaller grains, IHostApplicationLifetime? lifetime = null) : BackgroundService
{
    static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);
    static readonly TimeSpan ShortestInterval = TimeSpan.FromSeconds(2);

    readonly Warning _paused = new("workflows_paused", "workflows are paused until a deployment or an operator resumes them");
    readonly Warning _long = new("workflow_history_long", "workflows have used a fifth of their history's limit, and pause if they reach it");

    public INodeWarning Paused => _paused;

    public INodeWarning LongHistories => _long;

    /// <summary>Creates each class once, so that a missing service fails the start instead of pausing instances.</summary>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        host.Options.CheckNames(host.Names);
        await using var scope = host.Services.CreateAsyncScope();
        foreach (var workflow in host.Names.SelectMany(host.VersionsOf))
        {
            workflow.Create(scope.ServiceProvider);
            foreach (var (service, _) in workflow.PerScope.Value.Where(injected => injected.KeepsData))
                host.Telemetry.ReplaysForService(workflow.Type.Class, service);
        }

        await base.StartAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var time = HostClock.Of(host.Services);
        using var meter = new Meter(WorkflowTelemetry.Name);
        meter.CreateObservableGauge("actorcluster.workflows.paused", _paused.Measure, description: "Paused instances in the cluster, by `workflow`");
        meter.CreateObservableGauge("actorcluster.workflows.runners", () => host.Runners.Used, description: "Instances whose code is in memory");
        meter.CreateObservableGauge(
            "actorcluster.workflows.queued", () => host.Queued, description: "Instances, steps and calls that await capacity");

        // An earlier call would start the node before the hosted services that were registered before it have started.
        using (var either = CancellationTokenSource.CreateLinkedTokenSource(lifetime?.ApplicationStarted ?? new(canceled: true), stoppingToken))
            await Task.Delay(Timeout.Infinite, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (true)
        {
            await Task.Delay(ShortestInterval, time, stoppingToken);
            host.Changed.Reset();
            await CountAsync(stoppingToken);
            await host.Changed.WaitAsync(Interval, time, stoppingToken);
        }
    }

    /// <summary>The warnings keep their last values while the cluster is unavailable, which has warnings of its own.</summary>
    async Task CountAsync(CancellationToken ct)
    {
        try
        {
            var paused = new Dictionary<string, long>(StringComparer.Ordinal);
            var lengthy = new Dictionary<string, long>(StringComparer.Ordinal);
            foreach (var name in host.Names)
            {
                var instances = grains.Query<InstanceState>(WorkflowType.KindOf(name));
                paused[name] = await instances.Where(state => state.Status == Status.Paused).CountAsync(ct);
                foreach (var version in host.VersionsOf(name).Select(workflow => workflow.Type.Version))
                {
                    var found = instances.Where(state => state.Status == Status.Running && state.Version == version && state.HasLongHistory);
                    lengthy[name] = lengthy.GetValueOrDefault(name) + await found.CountAsync(ct);
                }
            }

            _paused.Counts = paused;
            _long.Counts = lengthy;
        }
        catch (Exception e)
        {
            ct.ThrowIfCancellationRequested();
            host.Telemetry.CountFailed(e);
        }
    }

    sealed class Warning(string name, string problem) : INodeWarning
    {
        public IReadOnlyDictionary<string, long> Counts { get; set; } = new Dictionary<string, long>(StringComparer.Ordinal);

        public string Name => name;

        public string? Problem
        {
            get
            {
                var affected = string.Join(", ", Counts.Where(count => count.Value > 0).Select(count => $"{count.Value} of '{count.Key}'"));
                return affected.Length == 0 ? null : $"{problem}: {affected}; see actorctl workflow list";
            }
        }

        public IEnumerable<Measurement<long>> Measure() =>
            Counts.Select(count => new Measurement<long>(count.Value, new KeyValuePair<string, object?>("workflow", count.Key)));
    }
}
