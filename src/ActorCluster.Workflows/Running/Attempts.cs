using ActorCluster.Grains;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Workflows;

/// <summary>Starts and cancels the attempts of one execution, and keeps its services until the last of them has returned.</summary>
/// <param name="grain">The instance.</param>
/// <param name="work">The runner's context.</param>
/// <param name="started">The first entry of the run.</param>
/// <param name="notify">Is called when an attempt has ended.</param>
sealed class Attempts(WorkflowGrain grain, BackgroundWork work, Entry started, Action notify) : IDisposable
{
    /// <summary>The transactions of one instance all write its journal, so more of them would only wait for each other.</summary>
    const int MaxCalls = 4;

    readonly List<(Attempt Attempt, Task Returned)> _running = [];
    readonly RunnerMemory.Account _memory = new(grain.Host.Memory);
    AsyncServiceScope? _scope;

    /// <summary>Gets whether there are attempts, and all of them wait for the node's capacity.</summary>
    public bool AreQueued => _running.Count > 0 && _running.TrueForAll(running => running.Attempt.IsQueued);

    public Workflow CreateWorkflow(HostedWorkflow code)
    {
        _scope = grain.Host.Services.CreateAsyncScope();
        return code.Create(_scope.Value.ServiceProvider);
    }

    /// <summary>Returns whether the node needs the memory of an execution, and no attempt would be lost with it.</summary>
    public bool MustUnload(Execution execution, InstanceState state)
    {
        _memory.CoverHistory(state.Bytes);
        return !_memory.TryContinue() && execution.Open.All(operation => operation.Attempt is null or { IsDeferred: true });
    }

    public void Update(Execution execution, Progress progress)
    {
        _running.RemoveAll(running => running.Returned.IsCompleted);
        foreach (var operation in execution.Open.Where(operation => operation.Attempt is { IsDeferred: true })) operation.Attempt = null;
        var hasMemory = _memory.TryContinue();
        var calls = execution.Open.Count(operation => operation is { Kind: OperationKind.Call, Attempt: not null });
        var steps = execution.Open.Count(operation => operation is { Kind: OperationKind.Step, Attempt: not null });

        // A step normally starts before the journal knows it. It must not if its branch could still change, or if it may have crashed a node.
        var startsEarly = execution.NewPatches.Count == 0 && progress.State is { Recoveries: 0, IsCancelPending: false };
        foreach (var operation in execution.Open)
        {
            if (operation.IsCanceled) operation.Attempt?.Cancel();
            if (operation is not { Body: { } body, Attempt: null, IsCanceled: false } || !operation.IsActive(progress.NowMs)) continue;
            var isStep = operation.Kind == OperationKind.Step;
            if (!hasMemory || (operation.Scheduled is null && !(isStep && startsEarly))) continue;
            if (isStep ? ++steps > grain.Host.Options.MaxStepsPerInstance : ++calls > MaxCalls) continue;
            operation.Attempt = new Attempt(grain, work.Time, execution.RunId, operation, body, _memory);
            _running.Add((operation.Attempt, operation.Attempt.RunAsync(started, notify)));
        }
    }

    public void Dispose()
    {
        _memory.Dispose();
        _ = StopAsync();
    }

    async Task StopAsync()
    {
        try
        {
            foreach (var (attempt, _) in _running) attempt.Cancel();
            foreach (var (_, returned) in _running) await returned;
            if (_scope is { } scope) await scope.DisposeAsync();
        }
        catch (Exception e)
        {
            grain.Host.Telemetry.CleanupFailed(grain.Name, e);
        }
    }
}
