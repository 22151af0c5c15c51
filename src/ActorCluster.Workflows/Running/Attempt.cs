using System.Diagnostics;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Workflows;

/// <summary>Runs one attempt of a step or a call, concurrently with its runner.</summary>
sealed class Attempt(WorkflowGrain grain, TimeProvider time, string runId, Operation operation, OperationBody body, RunnerMemory.Account memory)
{
    /// <summary>A retry after an unknown outcome is safe, because only one transaction can settle a call.</summary>
    public static readonly StepOptions CallRetries = new() { MaxAttempts = int.MaxValue, RetryWhen = MaySucceedLater };

    readonly CancellationTokenSource _cancellation = new();
    readonly Entry _outcome = new(operation.NewEntry(EntryType.OperationCompleted)) { Attempt = (operation.Retry?.Attempt ?? 0) + 1 };
    readonly Ticket _ticket = new() { RunId = runId, Position = operation.Scheduled?.Position ?? 0 };
    volatile Entry? _result;
    volatile bool _isDeferred;
    volatile bool _isQueued = true;

    /// <summary>Gets the entry that the runner must append. It stays null for a call that succeeds, whose transaction has appended it.</summary>
    public Entry? Result => _result;

    /// <summary>Gets whether the code has not run, because the node had no memory for a result. Such an attempt does not count.</summary>
    public bool IsDeferred => _isDeferred;

    /// <summary>Gets whether it has not got its slots.</summary>
    public bool IsQueued => _isQueued;

    long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Completes when the application's code has returned, which is after <paramref name="notify"/> if it has timed out.</summary>
    public async Task RunAsync(Entry started, Action notify)
    {
        IDisposable? callSlot = null;
        IDisposable? slot = null;
        Activity? span = null;
        Task<object?>? running = null;
        try
        {
            if (operation.Kind == OperationKind.Call) callSlot = await grain.Host.Calls.AcquireAsync(grain.Name, operation.Name, _cancellation.Token);
            slot = await grain.Host.Steps.AcquireAsync(_cancellation.Token);
            _isQueued = false;
            _outcome.AttemptMs = NowMs;
            foreach (var pair in started.Context) RequestContext.Set(pair.Key, pair.Value);
            span = WorkflowTelemetry.StartAttempt(grain, _outcome, started.TraceParent);
            running = InvokeAsync();
            var result = await WithTimeoutAsync(running);
            if (operation.Kind == OperationKind.Step && !IsDeferred) _result = Completed(result);
        }
        catch (Exception e)
        {
            // A result that cannot be stored would be the same again.
            _result = Failed(e, mayRetry: running is not { IsCompletedSuccessfully: true } || e is TimeoutException);
        }

        memory.AddResult(_result?.Value.Length ?? 0);
        notify();
        if (slot is not null) WorkflowTelemetry.EndAttempt(grain, _result ?? _outcome, IsDeferred, span, NowMs);
        if (running is not null) await Task.WhenAny(running);
        slot?.Dispose();
        callSlot?.Dispose();
    }

    /// <summary>Without a context, the step's continuations are posted to theirs, instead of running inside the caller.</summary>
    public void Cancel()
    {
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            _cancellation.Cancel();
        }
        catch (AggregateException e)
        {
            grain.Host.Telemetry.CleanupFailed(grain.Name, e);
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    static bool MaySucceedLater(Exception error) => RequestFailedException.Find(error) switch
    {
        { IsTransient: true } or GrainCallException { Failure.AwaitsDeployment: true } => true,
        { Error: ErrorCode.UnknownKind or ErrorCode.Conflict or ErrorCode.SessionExpired or ErrorCode.ActivationFailed } => true,
        _ => false,
    };

    async Task<object?> InvokeAsync()
    {
        await Task.Yield(); // Code that blocks must not hold up the runner.
        _cancellation.Token.ThrowIfCancellationRequested();
        _isDeferred = !memory.TryContinue();
        if (IsDeferred) return null;
        var context = new StepContext(StableIds.Of(runId, operation.Name, operation.Occurrence).ToString(), _outcome.Attempt, _cancellation.Token);
        var grains = grain.Grains;
        if (operation.Kind == OperationKind.Step) return await body.RunAsync(context, grains);
        return await grains.RunTransactionAsync(async () =>
        {
            _cancellation.Token.ThrowIfCancellationRequested();
            var settle = new SettleOperation { Ticket = _ticket, Outcome = Completed(await body.RunAsync(context, grains)) };
            return await grains.CallAsync(WorkflowMethods.Of<SettleOperation, Empty>(), grain.Kind, grain.Identity, settle);
        });
    }

    async Task<object?> WithTimeoutAsync(Task<object?> running)
    {
        if (body.Options.Timeout is not { } timeout) return await running;
        try
        {
            return await running.WaitAsync(timeout, time);
        }
        catch (TimeoutException) when (!running.IsCompleted)
        {
            Cancel();
            throw new TimeoutException($"The attempt did not return within {timeout}.");
        }
    }

    Entry Completed(object? result) => new(_outcome) { Value = body.Result is { } type ? Payload.Of(type).WriteValue(result, "result") : "" };

    Entry Failed(Exception error, bool mayRetry)
    {
        var options = body.Options;
        try
        {
            mayRetry = mayRetry && _outcome.Attempt < options.MaxAttempts && options.RetryWhen?.Invoke(error) != false;
        }
        catch (Exception e)
        {
            return Failed(new AggregateException("RetryWhen has thrown.", e, error), mayRetry: false);
        }

        return new Entry(_outcome)
        {
            Type = mayRetry ? EntryType.AttemptFailed : EntryType.OperationFailed,
            DueMs = mayRetry ? NowMs + options.DelayMsAfter(_outcome.Attempt) : 0,
            Error = WorkflowError.Of(error),
        };
    }
}
