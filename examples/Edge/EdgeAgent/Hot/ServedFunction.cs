using Edge.Contracts;
using EdgeAgent.Limits;
using EdgeAgent.Wasm;
using Wasmtime;

namespace EdgeAgent.Hot;

/// <summary>A function version that serves requests.</summary>
/// <param name="version">The version's metadata.</param>
/// <param name="module">The module from which instances are created.</param>
/// <param name="quota">The function's usage, shared with its earlier versions.</param>
/// <param name="instances">The instance pool.</param>
/// <param name="time">The clock.</param>
public sealed class ServedFunction(FunctionVersion version, Module module, QuotaMeter quota, HotInstances instances, TimeProvider time)
{
    readonly SemaphoreSlim _places = new(instances.Limits.Most);
    readonly CircuitBreaker _breaker = new();

    public FunctionVersion Version => version;
    public Module Module => module;

    /// <summary>Called with the last failure when the function's circuit breaker opens.</summary>
    public Action<ServedFunction, string>? OnResting { get; init; }

    /// <summary>Set by <see cref="HotInstances.Retire"/>.</summary>
    public bool IsRetired { get; internal set; }

    /// <summary>Sends a health check request before the version goes live.</summary>
    /// <exception cref="FunctionException">The function did not respond, or responded with a server error.</exception>
    public void Check()
    {
        var ran = TimeSpan.Zero;
        var answer = Run(FunctionRequest.Check, ref ran);
        if (answer.Status >= 500)
            throw new FunctionException(FunctionFault.Unusable, $"the function failed its health check with status {answer.Status}");
    }

    /// <exception cref="FunctionException">The call was rejected or the function did not produce a response.</exception>
    public async Task<FunctionAnswer> CallAsync(FunctionRequest request, CancellationToken ct)
    {
        Enter();
        var ran = TimeSpan.Zero;
        try
        {
            if (!await _places.WaitAsync(version.MaxExecutionMs, ct))
                throw Refuse(FunctionFault.Busy, "all instances are busy", TimeSpan.FromSeconds(1));
            try
            {
                var answer = Run(request, ref ran);
                Report(answer.Status >= 500 ? $"it returned status {answer.Status}" : null);
                return answer;
            }
            catch (FunctionException e)
            {
                Report(e.Message);
                throw;
            }
            finally
            {
                _places.Release();
            }
        }
        finally
        {
            lock (quota) quota.Leave(ran, time.GetUtcNow());
        }
    }

    FunctionAnswer Run(FunctionRequest request, ref TimeSpan ran)
    {
        var instance = instances.Take(this);
        try
        {
            var answer = instance.Call(request.ToJson().Span);
            instances.Return(this, instance);
            return answer;
        }
        catch (FunctionException)
        {
            instances.Destroy(this, instance);
            throw;
        }
        finally
        {
            ran = instance.Ran;
        }
    }

    void Enter()
    {
        var now = time.GetUtcNow();
        lock (_breaker)
        {
            if (!_breaker.TryEnter(now))
                throw Refuse(FunctionFault.Resting, "its circuit breaker is open after too many failures", _breaker.RetryAfter(now));
        }

        lock (quota)
        {
            if (quota.TryEnter(version.Quota, now) is { } refusal) throw Refuse(FunctionFault.OverQuota, refusal.Message, refusal.RetryAfter);
        }
    }

    void Report(string? failure)
    {
        bool rests;
        lock (_breaker) rests = _breaker.Report(failure is not null, time.GetUtcNow());
        if (rests) OnResting?.Invoke(this, failure!);
    }

    FunctionException Refuse(FunctionFault fault, string why, TimeSpan retryAfter) =>
        new(fault, $"{version.FunctionId}: {why}") { RetryAfter = retryAfter };
}
