using ActorCluster.Calls;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol;

namespace ActorCluster.Grains.Execution;

/// <summary>The end of an activation: it fails the calls, waits for the last commit, and then runs the application's cleanup.</summary>
sealed class Deactivation
{
    readonly CallDispatcher _calls;
    readonly List<Task> _handlers = [];

    /// <summary>The batch whose log entry was in flight. Only its report says whether it took effect.</summary>
    Batch? _lastCommit;

    /// <summary>Fails all calls that run or wait. No turn is proposed from here on.</summary>
    public Deactivation(CallDispatcher calls, Failure failure)
    {
        _calls = calls;
        calls.HasEnded = true;
        Grain.Timers.Stop();
        _handlers.AddRange(calls.Background?.Cancel() ?? []);
        calls.Transactions?.EndAll(failure);
        calls.Survivor?.Log.Close();

        var writer = calls.Scheduler.Writer;
        _lastCommit = writer?.TryDiscard() == false && !writer.IsFaulted ? writer : null;
        writer?.Work?.Abandon();
        var committing = _lastCommit?.Calls.Where(call => call.Result is not null).ToHashSet() ?? [];
        foreach (var call in calls.Scheduler.Calls.Where(call => !call.HasReplied && !committing.Contains(call)).ToList())
        {
            // A call that ran within the last turn takes effect if that turn commits.
            var mayCommit = call.HasStarted && _lastCommit?.Stack?.Members.Contains(call) == true;
            calls.Replies.Abort(call, mayCommit ? CallResponse.Of(failure).AfterPossibleWrites().Reply.Failure : FailureOf(call, failure));
            if (call.HasStarted) _handlers.Add(call.HandlerEndedAsync());
        }

        calls.Runner.Context.LimitRunningItem(Services.Options.HandlerGrace);
    }

    ReplicatedGrain Grain => _calls.Turns.Grain;

    ExecutionServices Services => _calls.Services;

    /// <summary>Concludes the last commit while the actor stops, and starts the cleanup.</summary>
    public async Task FinishAsync()
    {
        if (_lastCommit is { } batch)
        {
            _lastCommit = null;
            await batch.ReportedAsync();
            _calls.Conclude(batch);
        }

        Grain.IsActive = false;
        if (_calls.Activation.HasDeactivationWork) Services.PendingDeactivations.Add(CleanUpAsync());
    }

    /// <summary>A retry would store the arguments in an erased grain. The erasure itself withdraws messages and reminders.</summary>
    Failure FailureOf(Invocation call, Failure transient) =>
        _calls.Activation.Reason == DeactivationReason.Erased && !call.Request.Origin.IsDelivery() && !call.Request.Handler.IsReadOnly
            ? Failures.NotExecuted(ErrorCode.Refused, $"a grain of kind '{Grain.Kind}' was erased during the call")
            : transient;

    /// <summary>Runs <c>OnDeactivateAsync</c> and disposes the grain's services, once its handlers have returned or had their grace period.</summary>
    async Task CleanUpAsync()
    {
        await Task.WhenAll(_handlers).WaitAsync(Services.Options.HandlerGrace, Services.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var isSkipped = Grain.Methods.Activate is not null && !Grain.HasBegunActivation;
        if (!isSkipped && Grain.Methods.Deactivate is { } hook)
            await RunHookAsync(hook.Timeout ?? Services.Options.ActivationTimeout).ConfigureAwait(false);
        if (Grain.Lease is { } lease) await lease.DisposeAsync().ConfigureAwait(false);
    }

    async Task RunHookAsync(TimeSpan timeout)
    {
        var request = HandlerDelegates.RequestOf("OnDeactivateAsync", ct => Grain.RunDeactivationAsync(_calls.Activation.Reason, ct));
        var call = new Invocation(request, default, 0) { Timeout = timeout, DiscardsChanges = true };
        call.Prepare(_calls);
        call.Turn.Stop(); // Its calls must not name this activation in their chains.
        var batch = new Batch(BatchKind.Single, [call], _calls.Turns);
        _calls.Runner.Start(batch);
        await batch.ReportedAsync().WaitAsync(timeout, Services.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        var error = call.Result is { } result ? result.Error : new TimeoutException($"{call.Method} did not return within {timeout}.");
        call.Deadline?.Stop();
        call.Trace?.End(call.Result?.Failure);
        if (error is null) return;
        Services.FaultLog.ThrewUnobserved(Grain.Kind, Grain.Identity, call.Method, error);
        call.Deadline?.Abort();
        _calls.Runner.Context.ContinueWithout(_calls.Runner.Context.RunningItem);
    }
}
