using System.Diagnostics;
using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Workflows;

/// <summary>Runs one attempt of a step or a call, concurrently with its runner.</summary>
sealed partial class Attempt(
    WorkflowGrain grain, BackgroundWork work, string runId, Operation operation, RunnerMemory.Account memory, CaptureWatch watch,
    EntityContexts? contexts) : IAttempt
{
    /// <summary>A retry after an unknown outcome is safe, because only one transaction can settle a call.</summary>
    public static readonly StepOptions CallRetries = new() { MaxAttempts = int.MaxValue, RetryWhen = MaySucceedLater };

    readonly CancellationTokenSource _cancellation = new();
    readonly Entry _outcome = OutcomeOf(operation);
    readonly Ticket _ticket = new() { RunId = runId, Position = operation.Scheduled!.Position };
    readonly IGrainCaller _grains = grain.Grains;
    readonly Lazy<AsyncServiceScope> _scope = new(grain.Host.Services.CreateAsyncScope);
    volatile Entry? _result;
    volatile bool _isDeferred;
    volatile bool _isQueued = true;
    volatile Exception? _unstorable;

    /// <summary>Gets the operation of the execution whose variables the code uses.</summary>
    public Operation Operation => operation;

    public int Number => _outcome.Attempt;

    public Entry? Result => _result;

    /// <summary>Gets whether it has not got its slots.</summary>
    public bool IsQueued => _isQueued;

    public IServiceProvider Services => _scope.Value.ServiceProvider;

    /// <summary>Gets whether the code has not run, because the node lacked memory or shuts down. Such an attempt does not count.</summary>
    bool IsDeferred => _isDeferred;

    OperationBody Body => operation.Body!;

    StepOptions Options => Body.Options;

    long NowMs => work.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Lets the attempt end although the workflow's code has not returned.</summary>
    public void ReleaseWatch() => watch.Owner.Release();

    public bool IsLost(long nowMs) => IsDeferred;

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
            slot = await grain.Host.Steps.AcquireAsync(grain.Name, _cancellation.Token);
            _isQueued = false;
            _outcome.AttemptMs = NowMs;
            foreach (var pair in started.Context) RequestContext.Set(pair.Key, pair.Value);
            span = WorkflowTelemetry.StartAttempt(grain, _outcome, started.TraceParent);
            running = InvokeAsync();
            var result = await (Options is { Timeout: null, HeartbeatTimeout: null } ? running : WithTimeoutsAsync(running));
            if (operation.Kind == OperationKind.Step && !IsDeferred) _result = await CompletedAsync(result);
        }
        catch (Exception e)
        {
            // Code that has timed out and still runs can change any of its variables later.
            var stillRuns = running is { IsCompleted: false };
            var failure = _unstorable is { } cause ? Unstored(cause) : Failed(e, mayRetry: true);
            if (stillRuns) failure.Changed.Add(operation.Variables.Select(variable => variable.Name));
            else failure.Changed.Add(await watch.Owner.ChangesOfAsync(watch));
            _result = failure;
        }

        watch.Owner.End(watch);
        memory.AddResult(_result?.Value.Length ?? 0);
        notify();
        _ended.Set();
        if (slot is not null) WorkflowTelemetry.EndAttempt(grain, _result ?? _outcome, IsDeferred, span, NowMs);
        if (running is { IsCompleted: false }) await Task.WhenAny(running);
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

    static Entry OutcomeOf(Operation operation)
    {
        var outcome = operation.NewEntry(EntryType.OperationCompleted);
        outcome.Attempt = operation.AttemptNumber;
        return outcome;
    }

    static bool MaySucceedLater(Exception error) => RequestFailedException.Find(error) switch
    {
        { IsTransient: true } or GrainCallException { Failure.AwaitsDeployment: true } => true,
        { Error: ErrorCode.UnknownKind or ErrorCode.Conflict or ErrorCode.SessionExpired or ErrorCode.ActivationFailed } => true,
        _ => MemoryShortage.Caused(error),
    };

    async Task<object?> InvokeAsync()
    {
        await Task.Yield(); // Code that blocks must not hold up the runner.
        _cancellation.Token.ThrowIfCancellationRequested();
        _isDeferred = (operation.Kind == OperationKind.Step && work.IsShuttingDown) || !memory.TryContinue();
        if (IsDeferred) return null;
        contexts?.Watch();
        var key = StableIds.Of(runId, operation.Name, operation.Occurrence).ToString();
        var context = new StepContext(key, Number, _cancellation.Token) { Running = this };
        if (operation.Kind == OperationKind.Step) return await RunStepAsync(context);
        return await _grains.RunTransactionAsync(async () =>
        {
            _cancellation.Token.ThrowIfCancellationRequested();
            var settle = new SettleOperation { Ticket = _ticket, Outcome = await CompletedAsync(await Body.RunAsync(context, _grains)) };
            return await _grains.CallAsync(WorkflowMethods.Of<SettleOperation, Empty>(), grain.Kind, grain.Identity, settle);
        });
    }

    /// <summary>The scope ends before the outcome is recorded, so that a retry cannot meet its connections or its locks.</summary>
    async Task<object?> RunStepAsync(StepContext context)
    {
        try
        {
            return await Body.RunAsync(context, _grains);
        }
        finally
        {
            if (_scope.IsValueCreated) await _scope.Value.DisposeAsync();
        }
    }

    async Task<object?> WithTimeoutsAsync(Task<object?> running)
    {
        var expired = new TaskCompletionSource<string>();
        using var total = StartTimer(Options.Timeout, "return");
        using var heartbeats = _heartbeatTimer = StartTimer(Options.HeartbeatTimeout, "send a heartbeat");
        if (await Task.WhenAny(running, expired.Task) == running) return await running;
        Cancel();
        throw new TimeoutException(await expired.Task);

        ITimer? StartTimer(TimeSpan? limit, string what) => limit is { } due
            ? work.Time.CreateTimer(_ => expired.TrySetResult($"The attempt did not {what} within {due}."), null, due, Timeout.InfiniteTimeSpan)
            : null;
    }

    /// <summary>It throws if the outcome must not be recorded, which also aborts the transaction of a call.</summary>
    async ValueTask<Entry> CompletedAsync(object? result)
    {
        var outcome = new Entry(_outcome);
        try
        {
            outcome.Changed.Add(await watch.Owner.ChangesOfAsync(watch));
            if (outcome.Changed.Count > 0 && !watch.Discards) throw new InvalidOperationException(DescribeChange(outcome));
            if (contexts?.FindUnsaved() is { } context) throw new InvalidOperationException(DescribeUnsaved(context));
            if (Body.Result is { } type) outcome.Value = Payload.Of(type).WriteResult(result);
            return outcome;
        }
        catch (Exception e) when (!MemoryShortage.Caused(e))
        {
            _unstorable = e;
            throw;
        }
    }

    static string DescribeChange(Entry outcome) =>
        $"The {outcome.Describe()} has changed {CaptureWatch.Quote(outcome.Changed)}, or a parallel one has, and a replay would lack that change. "
        + "Return the value, and assign it after the await. Inject a client or a cache, or keep it in a [NonSerialized] field.";

    string DescribeUnsaved(string context) =>
        $"The {operation} has left unsaved changes or a transaction in its {context}, and the next step gets a new one. "
        + "Save a unit of work in the step that fills it, or set DiscardsChanges on the step.";

    /// <summary>The code has succeeded, so a retry would only repeat the effect. The instance pauses instead.</summary>
    Entry Unstored(Exception error) => WorkflowLimits.IsTooLarge(error) && !grain.Host.IsStrict
        ? Failed(error, mayRetry: false)
        : new(_outcome) { Type = EntryType.AttemptFailed, DueMs = NowMs, IsResultUnstored = true, Error = WorkflowError.Of(error) };

    Entry Failed(Exception error, bool mayRetry)
    {
        try
        {
            mayRetry = mayRetry && Number < Options.MaxAttempts && Options.RetryWhen?.Invoke(error) != false;
        }
        catch (Exception e)
        {
            return Failed(new AggregateException("RetryWhen has thrown.", e, error), mayRetry: false);
        }

        return new Entry(_outcome)
        {
            Type = mayRetry ? EntryType.AttemptFailed : EntryType.OperationFailed,
            DueMs = mayRetry ? NowMs + Options.DelayMsAfter(Number) : 0,
            Error = WorkflowError.Of(error),
        };
    }
}
