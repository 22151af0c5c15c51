using ActorCluster.Grains.Features.Applications;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActorCluster.Hosting;

/// <summary>
/// Runs the health checks of an application node's application, whose result is an input of the node's fitness. It runs those with the tag
/// <c>ready</c>, or all if none has that tag.
/// </summary>
sealed partial class ApplicationReadiness : BackgroundService
{
    const string ReadyTag = "ready";

    static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    readonly IServiceProvider _services;
    readonly HashSet<HealthCheckRegistration> _checks;
    volatile string? _whyUnready;

    public ApplicationReadiness(IServiceProvider services, IOptions<ActorClusterOptions> options)
    {
        _services = services;
        var registered = options.Value.Storage ? [] : services.GetRequiredService<IOptions<HealthCheckServiceOptions>>().Value.Registrations;

        // The node's own check depends on its fitness.
        var own = registered.Where(check => check.Factory != NodeHealthCheck.Factory).ToList();
        _checks = [.. registered.Any(IsTagged) ? own.Where(IsTagged) : own];
        _whyUnready = _checks.Count > 0 ? HostImpairment.Starting.Reason : null;

        static bool IsTagged(HealthCheckRegistration check) => check.Tags.Contains(ReadyTag);
    }

    /// <summary>Gets why the application is not ready, or null. It names only the checks, because their descriptions may have secrets.</summary>
    public string? WhyUnready => _whyUnready;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var time = NodeApi.TimeOf(_services);
        while (_checks.Count > 0 && !stoppingToken.IsCancellationRequested)
        {
            using var timeout = new CancellationTokenSource(Timeout, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stoppingToken);
            var round = CheckAsync(either.Token);
            await ((Task)round).WaitAsync(either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stoppingToken.IsCancellationRequested) return;
            _whyUnready = round.IsCompletedSuccessfully
                ? await round.ConfigureAwait(false)
                : $"its health checks take longer than {Timeout.TotalSeconds} s";

            // A check that ignores its token must not pile up.
            await ((Task)round).WaitAsync(stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(Interval, time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    async Task<string?> CheckAsync(CancellationToken ct)
    {
        try
        {
            var report = await _services.GetRequiredService<HealthCheckService>().CheckHealthAsync(_checks.Contains, ct).ConfigureAwait(false);
            var failed = report.Entries.Where(entry => entry.Value.Status == HealthStatus.Unhealthy).Select(entry => $"'{entry.Key}'").ToList();
            return failed.Count == 0 ? null : $"it fails the health check {string.Join(", ", failed)}";
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            // The service catches the exceptions of checks, but not those of their constructors.
            LogFailed(_services.GetRequiredService<ILogger<ClusterNode>>(), e);
            return $"its health checks throw {e.GetType().Name}";
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The application's health checks cannot run, so the node counts as not ready")]
    static partial void LogFailed(ILogger logger, Exception error);
}
