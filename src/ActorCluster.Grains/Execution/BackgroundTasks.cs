using System.Diagnostics;
using ActorCluster.Calls;
using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Turns;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Empty = Google.Protobuf.WellKnownTypes.Empty;

namespace ActorCluster.Grains.Execution;

/// <summary>
/// Runs the background work of one activation. That code shares neither the threads of handlers nor the activation's queue, so it delays no turn
/// even if it blocks. Its own turns are ordinary calls, like the ticks of a timer.
/// </summary>
sealed class BackgroundTasks(CallDispatcher calls) : SynchronizationContext
{
    const string Name = RetriedWork.Background;

    static readonly GrainHandler Template = GrainHandler.Of<Empty>(Name);
    static readonly TimeSpan OrphanPause = TimeSpan.FromMilliseconds(50);

    readonly CancellationTokenSource _ended = new();

    /// <summary>Only the mailbox uses this list.</summary>
    readonly List<Task> _tasks = [];

    public bool IsRunning => _tasks.Exists(task => !task.IsCompleted);

    ExecutionServices Services => calls.Services;

    public void Start(Func<BackgroundWork, Task> work, CapturedObjects? captured)
    {
        var done = new TaskCompletionSource<bool>();
        _tasks.RemoveAll(task => task.IsCompleted);
        _tasks.Add(done.Task);
        Post(_ => _ = RunAsync(work, captured, done), null);
    }

    /// <summary>Cancels the work, and returns its tasks. The token's callbacks are application code, so they run outside the mailbox.</summary>
    public IReadOnlyList<Task> Cancel()
    {
        Services.Scheduler.ScheduleBackground(() => Run(context: null, _ => _ended.Cancel(), null));
        return _tasks;
    }

    public override void Post(SendOrPostCallback d, object? state) => Services.Scheduler.ScheduleBackground(() => Run(this, d, state));

    public override SynchronizationContext CreateCopy() => this;

    void Run(SynchronizationContext? context, SendOrPostCallback code, object? state)
    {
        var before = Current;
        SetSynchronizationContext(context);
        try
        {
            code(state);
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            Report(e);
        }
        finally
        {
            SetSynchronizationContext(before);
        }
    }

    async Task RunAsync(Func<BackgroundWork, Task> work, CapturedObjects? captured, TaskCompletionSource<bool> done)
    {
        CallScope.Current = new CallScope(new GrainRef { Kind = calls.Activation.Kind, Identity = calls.Activation.Identity });
        Activity.Current = null;
        RequestContext.Clear();
        try
        {
            var description = new DrainedCall(calls.Activation.Partition, calls.Activation.Kind, calls.Activation.Identity, Name);
            await work(new BackgroundWork(
                turn => RunTurnAsync(turn, captured), Services.State.Handovers, description, WatchCrashes, Services.Time, _ended.Token));
        }
        catch (Exception e)
        {
            var endsWithActivation = calls.HasEnded && e is OperationCanceledException or GrainCallException;
            if (!endsWithActivation) Report(e);
        }
        finally
        {
            if (captured is not null) calls.Runner.Context.PostOutsideTurn(_ => captured.CheckBetweenTurns());
            done.CompleteWithoutContext(true);
        }
    }

    async Task<Failure?> RunTurnAsync(Action turn, CapturedObjects? captured)
    {
        var reply = new TaskCompletionSource<GrainReply>(Services.Scheduler.Continuations);
        using var ended = _ended.Token.UnsafeRegister((_, token) => reply.TrySetCanceled(token), null);
        var handler = Template with { Run = RunTurn };
        var request = new GrainRequest(new Empty(), Name, null, 0)
        {
            Origin = CallOrigin.Timer,
            Mode = CallMode.Turn,
            Handler = handler,
            Captured = captured,
        };
        calls.Post(() => Admit(request, reply));
        return (await reply.Task).Failure;

        object RunTurn(object message)
        {
            captured?.LatestTurn = turn;
            turn();
            return message;
        }
    }

    void Admit(GrainRequest request, TaskCompletionSource<GrainReply> reply)
    {
        if (calls.Survivor is { IsOrphaned: true }) calls.PostAfter(OrphanPause, () => Admit(request, reply));
        else calls.Admit(NewCall());

        Invocation NewCall() => new(request, ReplyTarget.Of(reply), Services.NowMs)
        {
            Timeout = Services.Options.BackgroundTimeout,
            NeedsConfirmation = true,
        };
    }

    ICrashWatch WatchCrashes() => Services.Crashes.Watch(calls.Activation);

    void Report(Exception error) => Services.FaultLog.ThrewUnobserved(calls.Activation.Kind, calls.Activation.Identity, Name, error);
}
