using ActorCluster.Grains.Actors;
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

    /// <summary>Whether the grain's activation accepts messages.</summary>
    internal bool IsActive { get; set; }

    internal GrainTimers Timers { get; } = new();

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
    /// this node or another one. This method is not called if the node is lost.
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
        ArgumentOutOfRangeException.ThrowIfLessThan(due, TimeSpan.Zero);
        if (period != Timeout.InfiniteTimeSpan) ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(period, TimeSpan.Zero);
        var type = message is GrainCall call ? call.MessageType : message.Descriptor.FullName;
        if (Find(type) is null)
            throw new ArgumentException($"{GetType().Name} does not handle {type}; register the handler before starting the timer", nameof(message));
        var timer = new GrainTimer(message, due, period, keepsLoaded);
        Timers.Add(timer);
        // The timer belongs to the activation, so it keeps running if this turn fails.
        if (Turn.Current is { } turn) turn.Requests.NoteWrite();
        return timer;
    }

    /// <inheritdoc cref="StartTimer(TimeSpan, TimeSpan, IMessage, bool)"/>
    /// <param name="due">The delay before the first call.</param>
    /// <param name="period">The delay from the end of one turn to the next call, or <see cref="Timeout.InfiniteTimeSpan"/> to call only once.</param>
    /// <param name="call">
    /// Makes one call to this grain. This overload cannot be used in the constructor, where the grain does not know its identity yet.
    /// </param>
    /// <param name="keepsLoaded">Whether the timer keeps an otherwise idle grain loaded.</param>
    protected IDisposable StartTimer(TimeSpan due, TimeSpan period, Action<IGrainCaller> call, bool keepsLoaded = false) =>
        StartTimer(due, period, CallRecorder.OfItself(this, call), keepsLoaded);

    /// <param name="storesState">Whether initializers generate a part of the state, which must be committed before any call sees it.</param>
    /// <param name="ct">The deadline.</param>
    internal Task RunActivationAsync(bool storesState, CancellationToken ct)
    {
        if (storesState) _ = CurrentState;
        return OnActivateAsync(ct);
    }

    internal Task RunDeactivationAsync(DeactivationReason reason, CancellationToken ct) => OnDeactivateAsync(reason, ct);

    /// <summary>
    /// Logs the fault, because a task that outlives its turn is rarely observed, and throws. Where an exception would terminate the process, the
    /// code gets a copy that is never committed instead.
    /// </summary>
    WorkingCopy StateOutsideTurn()
    {
        Turn.Current?.ThrowIfInterrupted();
        var error = new InvalidOperationException(
            $"{Kind}/{Identity} used its State outside of a turn, where a change would be lost. Await the task in the handler, copy the "
            + "values that it needs before the handler returns, or have the task call the grain. A reentrant method must not use it "
            + "after ConfigureAwait(false) or in Task.Run.");
        FaultLog?.UsedOutsideTurn(Kind, Identity, "State", error);
        return ExceptionObservers.WouldCatch() ? throw error : Model.Read(Applied);
    }

    InvalidOperationException EffectOutsideTurn()
    {
        Turn.Current?.ThrowIfInterrupted();
        var error = new InvalidOperationException("messages can be sent and reminders set only by a handler of the grain, before its turn has ended");
        // The turn of a handler that its activation abandoned has failed visibly.
        if (RunningWork is null) FaultLog?.UsedOutsideTurn(Kind, Identity, "Send, Remind or DeleteState", error);
        return error;
    }
}
