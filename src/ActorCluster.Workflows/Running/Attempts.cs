using ActorCluster.Grains;

namespace ActorCluster.Workflows;

/// <summary>Starts and cancels the attempts of one runner. They continue when the runner replaces its execution with a replay.</summary>
/// <param name="grain">The instance.</param>
/// <param name="work">The runner's context.</param>
/// <param name="code">The workflow's class.</param>
/// <param name="started">The first entry of the run.</param>
/// <param name="notify">Is called when an attempt has ended.</param>
sealed class Attempts(WorkflowGrain grain, BackgroundWork work, HostedWorkflow code, Entry started, Action notify) : IDisposable
{
    /// <summary>The transactions of one instance all write its journal, so more of them would only wait for each other.</summary>
    const int MaxCalls = 4;

    readonly List<(Attempt Attempt, Task Returned)> _running = [];
    readonly RunnerMemory.Account _memory = new(grain.Host.Memory);

    /// <summary>The attempts of the previous execution, by operation, until the replay has caught up.</summary>
    readonly Dictionary<int, IAttempt> _transferred = [];
    ExecutionScope _scope = new(grain, code);

    /// <summary>Exists from the start of a step until no step lacks a committed outcome.</summary>
    IDisposable? _shutdownDelay;

    /// <summary>Gets whether there are attempts, and all of them wait for the node's capacity.</summary>
    public bool AreQueued => _running.Count > 0 && _running.TrueForAll(running => running.Attempt.IsQueued);

    /// <summary>Gets the factory for the next execution, whose attempts keep its services alive.</summary>
    public Func<Workflow> CreateWorkflow => _scope.CreateWorkflow;

    /// <summary>Gets whether an attempt cannot start, because another one has used the services of this execution.</summary>
    public bool AwaitsScope { get; private set; }

    /// <summary>
    /// Returns whether the next attempt needs a new execution, whose constructor gets new services. It begins before the code sees an outcome, so
    /// that the next step runs with the values with which it was scheduled.
    /// </summary>
    public bool NeedNewScope(Progress progress) => AwaitsScope || (_scope.IsUsed && progress.Entries.Exists(entry => entry.IsOutcome));

    /// <summary>Takes the attempts of an execution that is dropped. The next one gets new services.</summary>
    public void TakeFrom(Execution execution)
    {
        foreach (var operation in execution.Open)
        {
            if (operation.Attempt is { } attempt) _transferred[operation.Number] = attempt;
        }

        _ = _scope.ReleaseAsync();
        _scope = new ExecutionScope(grain, code);
        AwaitsScope = false;
    }

    /// <summary>Returns whether the node needs the memory of an execution, and no attempt would be lost with it.</summary>
    public bool MustUnload(Execution execution, Progress progress)
    {
        _memory.CoverHistory(progress.State.Bytes * execution.Copies);
        if (_memory.TryContinue()) return false;
        var attempts = execution.Open.Select(operation => operation.Attempt).Concat(_transferred.Values);
        return attempts.All(attempt => attempt?.IsLost(progress.NowMs) != false);
    }

    public void Update(Execution execution, Progress progress)
    {
        // An attempt whose result is not committed yet may have to report it to the next activation.
        _running.RemoveAll(running => running.Returned.IsCompleted && !execution.Open.Exists(operation => operation.Attempt == running.Attempt));
        grain.Claims.Inherit(execution.Open, grain.HasTakenOver, progress.NowMs);
        foreach (var operation in execution.Open)
        {
            if (_transferred.GetValueOrDefault(operation.Number) is { } kept && kept.Number == operation.AttemptNumber) operation.Attempt = kept;
            if (operation.Attempt?.IsLost(progress.NowMs) == true) operation.Attempt = null;
            if (operation.IsCanceled) operation.Attempt?.Cancel();
        }

        _transferred.Clear();
        var added = _memory.TryContinue() ? Add(execution, progress.NowMs) : [];

        DelayShutdown(execution.Open.Exists(operation => operation is { Kind: OperationKind.Step, Attempt: Attempt }));

        // An attempt can report as soon as it runs.
        grain.Claims.Set(execution.Open);
        foreach (var attempt in added)
        {
            _running.Add((attempt, attempt.RunAsync(started, notify)));
            _scope.KeepUntil(_running[^1].Returned);
        }
    }

    /// <summary>Keeps the attempts from waiting for code that is stuck, or that an exception has left.</summary>
    public void ReleaseWatches() => _running.ForEach(running => running.Attempt.ReleaseWatch());

    public void Dispose()
    {
        ReleaseWatches();
        _memory.Dispose();
        grain.Claims.Set([]);
        var hasLostActivation = work.CancellationToken.IsCancellationRequested;
        List<Task> reports = [];
        foreach (var attempt in _running.Select(running => running.Attempt))
        {
            if (hasLostActivation && attempt.CanOutliveActivation) reports.Add(attempt.ReportUntilDoneAsync());
            else attempt.Cancel();
        }

        _ = EndDelayAfterAsync(reports);
        _ = _scope.ReleaseAsync();
    }

    async Task EndDelayAfterAsync(List<Task> reports)
    {
        await Task.WhenAll(reports);
        DelayShutdown(isNeeded: false);
    }

    void DelayShutdown(bool isNeeded)
    {
        if (!isNeeded) _shutdownDelay?.Dispose();
        _shutdownDelay = isNeeded ? _shutdownDelay ?? work.DelayShutdown() : null;
    }

    /// <summary>An attempt starts only after the journal knows its operation, so that no change of code can hide it.</summary>
    List<Attempt> Add(Execution execution, long nowMs)
    {
        var added = new List<Attempt>();
        var calls = execution.Open.Count(operation => operation is { Kind: OperationKind.Call, Attempt: not null });
        var steps = execution.Open.Count(operation => operation is { Kind: OperationKind.Step, Attempt: not null });
        foreach (var operation in execution.Open)
        {
            if (operation is not { Scheduled: not null, Attempt: null, IsCanceled: false } || !operation.IsActive(nowMs)) continue;
            if (operation.HasUnrecordedItem || (operation.Kind == OperationKind.Step && work.IsShuttingDown)) continue;
            if (operation.Kind == OperationKind.Step ? ++steps > grain.Host.Options.MaxStepsPerInstance : ++calls > MaxCalls) continue;
            if (AwaitsScope || execution.Watch(operation) is not { } watch) break;
            var usesScope = code.NeedsScopePerStep && watch.HasServices;
            if (usesScope && !_scope.TryUse())
            {
                execution.Captured.End(watch);
                AwaitsScope = true;
                break;
            }

            var contexts = usesScope && !watch.Discards ? _scope.NewContexts() : null;
            added.Add(new Attempt(grain, work, execution.RunId, operation, _memory, watch, contexts));
            operation.Attempt = added[^1];
        }

        return added;
    }
}
