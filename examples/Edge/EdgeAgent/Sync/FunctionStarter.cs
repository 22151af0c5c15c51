using Edge.Contracts;
using EdgeAgent.Cache;
using EdgeAgent.Hot;
using EdgeAgent.Limits;
using EdgeAgent.Serving;
using EdgeAgent.Wasm;

namespace EdgeAgent.Sync;

/// <summary>Prepares function versions to go live.</summary>
public sealed class FunctionStarter(
    ControlPlaneClient controlPlane, ArtifactCache cache, ModuleStore modules, HotInstances instances, QuotaMeters quotas, AgentMetrics metrics,
    Backoff backoff, TimeProvider time)
{
    const int MostAttempts = 5;

    /// <summary>Downloads a version's module from the control plane unless it is already cached.</summary>
    /// <exception cref="ControlPlaneException">The download failed.</exception>
    /// <exception cref="InvalidDataException">The module does not match its hash and was not stored.</exception>
    public async Task FetchAsync(FunctionVersion version, CancellationToken ct)
    {
        var isHere = cache.Read(version) is not null;
        metrics.LookedUp(isHere);
        if (isHere) return;
        var began = time.GetTimestamp();
        var module = await DownloadAsync(version, ct);
        metrics.Downloaded(time.GetElapsedTime(began));
        cache.Write(version, module);
    }

    /// <summary>Loads a cached version and creates one idle instance for the first request.</summary>
    /// <param name="version">The version to start.</param>
    /// <param name="onResting">Called with the last failure when the function's circuit breaker opens.</param>
    /// <exception cref="FunctionException">The version cannot run.</exception>
    public ServedFunction Start(FunctionVersion version, Action<ServedFunction, string> onResting)
    {
        var module = modules.Load(version)
            ?? throw new FunctionException(FunctionFault.Missing, $"{version.FunctionId} {version.Version} is not on this node");
        var function = new ServedFunction(version, module, quotas.Of(version.FunctionId), instances, time) { OnResting = onResting };
        instances.Return(function, instances.Take(function));
        return function;
    }

    async Task<byte[]> DownloadAsync(FunctionVersion version, CancellationToken ct)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await controlPlane.DownloadAsync(version, ct);
            }
            catch (ControlPlaneException e) when (e.Error.Retryable && attempt < MostAttempts)
            {
                await Task.Delay(backoff.Wait(attempt, Random.Shared.NextDouble()), time, ct);
            }
        }
    }
}
