using System.Runtime.CompilerServices;
using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Diagnostics;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains;

// The members that belong to one activation.
public abstract partial class ReplicatedGrain
{
    /// <summary>The node's grain client.</summary>
    internal GrainClient? Client { get; set; }

    /// <summary>The resources to dispose when the activation has ended. Disposing them never throws.</summary>
    internal IAsyncDisposable? Lease { get; set; }

    /// <summary>The node's log of faults in application code.</summary>
    internal HandlerLog? FaultLog { get; set; }

    /// <summary>Whether its turns search for old copies of stored data.</summary>
    internal bool SearchesCopies { get; set; } = true;

    /// <summary>Whether a getter that is known to only read still gets a copy.</summary>
    internal bool VerifiesGetters { get; set; }

    /// <summary>The services that it shares with other grains, or null if no container has created it.</summary>
    internal SharedServices? SharedServices { get; set; }

    /// <summary>Whether the grain's activation accepts messages.</summary>
    internal bool IsActive { get; set; }

    /// <summary>Whether <see cref="OnActivateAsync"/> has been called.</summary>
    internal bool HasBegunActivation { get; private set; }

    internal GrainTimers Timers { get; } = new();

    /// <summary>The activation that runs the grain, or null before it has started.</summary>
    internal IGrainActivation? Host { get; set; }

    internal CommitSignal Commits { get; } = new();

    /// <summary>
    /// Gets the client that an asynchronous handler uses to call other grains. Grains that wait for one another accept callbacks from the same
    /// call chain, up to a depth of <see cref="Turn.MaxChain"/>.
    /// </summary>
    protected GrainClient Grains => Client
        ?? throw new InvalidOperationException(
            "a grain cannot call other grains in its constructor; make the call in OnActivateAsync or in a handler");

    /// <summary>
    /// Runs as the first turn of an activation, before any message is handled. Its changes are committed like those of any other turn. If it throws,
    /// the waiting calls fail, and the next call gets a new activation.
    /// </summary>
    /// <param name="ct">A token that is canceled when the activation times out.</param>
    protected virtual Task OnActivateAsync(CancellationToken ct) => Task.CompletedTask;

    /// <summary>
    /// Runs after the activation has ended. The state can be read, but changes to it are discarded. The next activation may already be running, on
    /// this node or another one. This method is not called if the node is lost, or if the activation ends before an override of
    /// <see cref="OnActivateAsync"/> has started.
    /// </summary>
    /// <param name="reason">The reason why the activation ended.</param>
    /// <param name="ct">A token that is canceled when the node stops waiting for this method.</param>
    protected virtual Task OnDeactivateAsync(DeactivationReason reason, CancellationToken ct) => Task.CompletedTask;

    /// <summary>
    /// Starts a timer that sends the grain a message for as long as this activation lives. Each message runs as an ordinary turn. For a schedule that
    /// must outlive the activation, use a reminder.
    /// </summary>
    /// <param name="due">The delay before the first message.</param>
    /// <param name="period">
    /// The delay from the end of one turn to the next message, or <see cref="Timeout.InfiniteTimeSpan"/> to send it only once.
    /// </param>
    /// <param name="message">The message to send. The grain must have a handler for it.</param>
    /// <param name="keepsLoaded">Whether the timer keeps an otherwise idle grain loaded.</param>
    /// <returns>An object that stops the timer when it is disposed.</returns>
    /// <exception cref="ArgumentException">The grain does not handle the message.</exception>
    /// <exception cref="ArgumentOutOfRangeException">A time is negative, or the period is zero.</exception>
    protected IDisposable StartTimer(TimeSpan due, TimeSpan period, IMessage message, bool keepsLoaded = false)
    {
        var timer = new GrainTimer(turns => RequestReader.Read(turns, message, isTimer: true), due, period, keepsLoaded);
        var type = message is GrainCall call ? call.MessageType : message.Descriptor.FullName;
        if (Find(type) is null)
            throw new ArgumentException($"{GetType().Name} does not handle {type}; register the handler before starting the timer", nameof(message));
        return Start(timer);
    }

    /// <inheritdoc cref="StartTimer(TimeSpan, TimeSpan, IMessage, bool)"/>
    /// <param name="due">The delay before the first call.</param>
    /// <param name="period">The delay from the end of one turn to the next call, or <see cref="Timeout.InfiniteTimeSpan"/> to call only once.</param>
    /// <param name="call">
    /// Makes one call to this grain. This overload cannot be used in the constructor, where the grain does not know its identity yet.
    /// </param>
    /// <param name="keepsLoaded">Whether the timer keeps an otherwise idle grain loaded.</param>
    [OverloadResolutionPriority(Overloads.Action)]
    protected IDisposable StartTimer(TimeSpan due, TimeSpan period, Action<IGrainCaller> call, bool keepsLoaded = false) =>
        StartTimer(due, period, CallRecorder.WithoutTask(call), keepsLoaded);

    /// <inheritdoc cref="StartTimer(TimeSpan, TimeSpan, Action{IGrainCaller}, bool)"/>
    protected IDisposable StartTimer(TimeSpan due, TimeSpan period, Func<IGrainCaller, Task> call, bool keepsLoaded = false) =>
        StartTimer(due, period, CallRecorder.OfItself(this, call), keepsLoaded);

    /// <summary>
    /// Starts a timer that runs a delegate for as long as this activation lives. Each tick is an ordinary turn, which can change the state.
    /// Attributes on the delegate, such as <see cref="ReentrantAttribute"/>, apply as they do to a grain method.
    /// </summary>
    /// <param name="due">The delay before the first tick.</param>
    /// <param name="period">The delay from the end of one tick to the next, or <see cref="Timeout.InfiniteTimeSpan"/> for a single tick.</param>
    /// <param name="tick">The code of a tick. Its token is canceled when the activation ends or the tick times out.</param>
    /// <param name="keepsLoaded">Whether the timer keeps an otherwise idle grain loaded.</param>
    /// <returns>An object that stops the timer when it is disposed.</returns>
    /// <exception cref="ArgumentOutOfRangeException">A time is negative, or the period is zero.</exception>
    /// <exception cref="ArgumentException">The delegate has an attribute that cannot apply to it.</exception>
    [OverloadResolutionPriority(1)] // A lambda that ignores its parameter also matches the overload that records a call.
    protected IDisposable StartTimer(TimeSpan due, TimeSpan period, Func<CancellationToken, Task> tick, bool keepsLoaded = false) =>
        StartTicks(due, period, tick, tick, keepsLoaded);

    /// <inheritdoc cref="StartTimer(TimeSpan, TimeSpan, Func{CancellationToken, Task}, bool)"/>
    protected IDisposable StartTimer(TimeSpan due, TimeSpan period, Func<Task> tick, bool keepsLoaded = false) =>
        StartTicks(due, period, tick, _ => tick(), keepsLoaded);

    /// <inheritdoc cref="StartTimer(TimeSpan, TimeSpan, Func{CancellationToken, Task}, bool)"/>
    [OverloadResolutionPriority(Overloads.ValueTask)]
    protected IDisposable StartTimer(TimeSpan due, TimeSpan period, Func<CancellationToken, ValueTask> tick, bool keepsLoaded = false) =>
        StartTicks(due, period, tick, ct => tick(ct).AsTask(), keepsLoaded);

    /// <inheritdoc cref="StartTimer(TimeSpan, TimeSpan, Func{CancellationToken, Task}, bool)"/>
    [OverloadResolutionPriority(Overloads.ValueTask)]
    protected IDisposable StartTimer(TimeSpan due, TimeSpan period, Func<ValueTask> tick, bool keepsLoaded = false) =>
        StartTicks(due, period, tick, _ => tick().AsTask(), keepsLoaded);

    /// <inheritdoc cref="StartTimer(TimeSpan, TimeSpan, Func{CancellationToken, Task}, bool)"/>
    [OverloadResolutionPriority(Overloads.Action)]
    protected IDisposable StartTimer(TimeSpan due, TimeSpan period, Action tick, bool keepsLoaded = false)
    {
        return StartTicks(due, period, tick, RunAsync, keepsLoaded);

        Task RunAsync(CancellationToken ct)
        {
            tick();
            return Task.CompletedTask;
        }
    }

    /// <summary>
    /// Ends this activation after the current call has replied, even if the call fails. Waiting and later calls go to a new activation.
    /// </summary>
    /// <exception cref="InvalidOperationException">The grain is still being activated.</exception>
    protected void DeactivateOnIdle()
    {
        var turn = Turn.Current is { IsRunning: true } current && current.Grain == this ? current : null;
        if (Timers.HaveEnded) return;
        if (Client is null || turn?.Request.Origin == CallOrigin.Lifecycle)
            throw new InvalidOperationException("A grain cannot end its activation before it has served a call. Throw from OnActivateAsync instead.");
        if (turn is not null)
        {
            turn.EndsActivation = true;
            return;
        }

        // This timer writes nothing, so code that has outlived a reader's call may start it too.
        using (Turn.Enter(Turn.Current is { IsForReader: false } other ? other : null))
            StartTimer(TimeSpan.Zero, Timeout.InfiniteTimeSpan, DeactivateOnIdle);
    }

    /// <summary>
    /// Keeps this activation from being unloaded for idleness or to make room, and replaces an earlier delay. It does not prevent
    /// <see cref="DeactivateOnIdle"/> or a failover.
    /// </summary>
    /// <param name="delay">The time from now. <see cref="Timeout.InfiniteTimeSpan"/> sets no limit, and zero cancels the delay.</param>
    protected void DelayDeactivation(TimeSpan delay) => Timers.KeepLoaded(Grains.Time, delay == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : delay);

    /// <summary>
    /// Starts work after the current turn has committed, and never if it fails. The work runs concurrently with later turns, without a time limit,
    /// and keeps the grain loaded. It is canceled when the activation ends, so set a reminder in the same turn if it must be resumed.
    /// </summary>
    /// <param name="work">The work. It can call grains, and reaches the state through its argument. An exception is logged.</param>
    /// <exception cref="InvalidOperationException">The code runs outside a writing turn of this grain, or in a stateless worker.</exception>
    protected void RunInBackground(Func<BackgroundWork, Task> work)
    {
        using var locked = LockWork();
        var turn = locked.OpenWork(GrainMember.Effect);
        if (turn.IsReadOnly || Form == GrainForm.Worker || Host is not { } host)
            throw new InvalidOperationException("Only a turn that can write may start background work, and not in a stateless worker.");
        var captured = CapturedObjects.OfBackgroundWork(this, work);
        turn.Watch(captured);
        (turn.Notifications ??= new()).Add(StartIfCommitted, bytes: 1);

        void StartIfCommitted(bool isCommitted)
        {
            if (isCommitted) host.StartInBackground(work, captured);
        }
    }

    /// <summary>
    /// Lets a read-only method wait until a condition holds, as a long poll. The condition is checked after each commit, and the method then sees
    /// the state and the collections of that commit.
    /// </summary>
    /// <returns>Whether the condition holds. It is false after about half a second, and the caller then calls again.</returns>
    /// <exception cref="InvalidOperationException">The call keeps other turns from committing, so the wait could never succeed.</exception>
    protected async Task<bool> WaitUntilAsync(Func<bool> condition)
    {
        if (condition()) return true;
        if (Turn.Current is not { RunsConcurrently: true } turn || turn.Grain != this)
        {
            throw new InvalidOperationException(
                "Only a read-only method can wait for a commit, and not in a transaction, a callback, a stream or a kind with ExclusiveReads.");
        }

        var holds = await Commits.WaitUntilAsync(turn, condition);
        if (!holds) Host?.NoteExpiredWait();
        return holds;
    }

    GrainTimer StartTicks(TimeSpan due, TimeSpan period, Delegate declared, Func<CancellationToken, Task> run, bool keepsLoaded)
    {
        var captured = CapturedObjects.OfTimer(this, declared);
        var timer = new GrainTimer(RequestReader.TickOf(declared, run, captured), due, period, keepsLoaded);
        using (var turn = LockWork()) turn.Work?.Watch(captured);
        return Start(timer);
    }

    GrainTimer Start(GrainTimer timer)
    {
        // Its ticks would be writing turns that no longer know their caller.
        if (Turn.Current is { IsForReader: true }) throw new GrainCallException(Calls.ReaderRequests.Refusal("start a timer"));
        Timers.Add(timer);
        // The timer belongs to the activation, so it keeps running if this turn fails.
        if (Turn.Current is { } turn) turn.Requests.NoteWrite();
        return timer;
    }

    /// <param name="storesState">Whether initializers generate a part of the state, which must be committed before any call sees it.</param>
    /// <param name="ct">The deadline.</param>
    internal Task RunActivationAsync(bool storesState, CancellationToken ct)
    {
        if (storesState && RunningWork is { } work)
        {
            work.State.HasGeneratedValues = true;
            work.AcceptState();
        }

        HasBegunActivation = true;
        return OnActivateAsync(ct);
    }

    internal Task RunDeactivationAsync(DeactivationReason reason, CancellationToken ct) => OnDeactivateAsync(reason, ct);
}
