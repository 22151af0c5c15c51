using System.Runtime.ExceptionServices;
using ActorCluster.Protocol.Grains;
using static ActorCluster.Protocol.Grains.StreamBatch.Types;
using static ActorCluster.Protocol.Grains.StreamStep.Types;

namespace ActorCluster.Grains.Turns;

/// <summary>
/// The grain's side of a stream. Only the activation's context uses it.
/// Invariant: the iterator advances only for the next batch number, which the consumer requests only after the previous turn has committed.
/// </summary>
/// <param name="table">The streams of the activation.</param>
/// <param name="method">The key of the method.</param>
/// <param name="first">The step that opened the stream.</param>
/// <param name="instance">Identifies the turn that opened the stream.</param>
/// <param name="iterator">The method's iterator.</param>
sealed class OpenStream(StreamTable table, string method, StreamStep first, string instance, GrainIterator iterator)
{
    readonly SynchronizationContext _activation = SynchronizationContext.Current!;
    GrainTimer? _sweep;
    ulong _nextBatch;
    StreamBatch? _retryReply;
    ExceptionDispatchInfo? _fault;
    bool _isUsed, _isClosed, _isRemoved;

    public string Id => first.Id;

    /// <summary>Gets whether a reader has opened the stream. The turns in which the activation closes it then serve that reader too.</summary>
    public bool IsForReader { get; init; }

    /// <summary>Gets or sets what the stream currently counts toward the node's budget.</summary>
    public long ReservedBytes { get; set; }

    public static bool IsWait(object? message) => message is StreamCall { Step.Operation: Operation.Wait };

    public static StreamBatch Lost(string reason) => new() { Status = Status.Lost, Reason = reason };

    /// <summary>Filters have authorized a step for its method and arguments, so it must not reach a stream that has others.</summary>
    public bool Matches(string key, StreamStep step) =>
        key == method && step.Arguments == first.Arguments && (step.Batch == 0 || step.Instance == instance);

    public async ValueTask<StreamBatch> PullAsync(Turn turn, ulong number)
    {
        _isUsed = true;
        if (_isClosed) return Lost("its consumer was idle for too long");
        _fault?.Throw();
        if (number != _nextBatch) return number + 1 == _nextBatch ? _retryReply! : Lost($"batch {number} was requested instead of {_nextBatch}");
        try
        {
            return await NextBatchAsync(turn);
        }
        catch (Exception e)
        {
            _fault = ExceptionDispatchInfo.Capture(e);
            throw;
        }
        finally
        {
            // Like any other call, a stream that ends in its first turn runs again if it is retried without having committed.
            if (number == 0 && iterator.Completion is { IsCompletedSuccessfully: true }) Remove();
            else _sweep ??= Schedule(Operation.Sweep, StreamLimits.Idle, StreamLimits.Idle, () => _activation.Post(_ => Remove(), null));
        }
    }

    public async Task<StreamBatch> WaitAsync(Turn turn)
    {
        _isUsed = true;
        if (!_isClosed && !iterator.CanContinue)
        {
            // The other half of the attempt's time is left for the reply to be confirmed and delivered.
            await iterator.WhenPosted().WaitAsync(turn.AttemptTime / 2, table.Grain.Client!.Time, turn.Deadline)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        return new StreamBatch { Status = _isClosed || iterator.CanContinue ? Status.Ready : Status.Waiting };
    }

    /// <summary>Runs the iterator's cleanup. If that awaits, the activation continues it in turns of its own.</summary>
    public async ValueTask CloseAsync(Turn turn)
    {
        _isClosed = true;
        try
        {
            if (iterator.HasEnded) return;
            iterator.Cancel();
            await iterator.AdvanceAsync(turn);
            if (iterator.Completion!.IsFaulted) await iterator.Completion;
        }
        finally
        {
            if (iterator.HasEnded) Remove();
            else _ = CloseLaterAsync();
        }
    }

    /// <summary>Closes the stream if it has had no call since the previous sweep, and drops one whose cleanup does not end.</summary>
    public async ValueTask SweepAsync(Turn turn)
    {
        if (_isUsed) _isUsed = false;
        else if (_isClosed) Remove();
        else await CloseAsync(turn);
    }

    async ValueTask<StreamBatch> NextBatchAsync(Turn turn)
    {
        var (batch, hasChanges) = await iterator.AdvanceAsync(turn);
        var hasThrown = iterator.Completion is { IsCompleted: true, IsCompletedSuccessfully: false };
        // The items before an exception are delivered first, unless they may describe changes that the exception undoes.
        if (hasThrown && (hasChanges || batch.Items.Count == 0)) await iterator.Completion!;
        batch.Status = iterator.HasEnded && !hasThrown ? Status.Ended : iterator.CanContinue ? Status.Ready : Status.Waiting;
        batch.Instance = instance;
        table.Reserve(this, StreamLimits.OverheadBytes + (2 * first.Arguments.Length) + iterator.KeptBytes);
        // If the changes commit, the session's stored reply takes precedence. Otherwise, the iterator cannot make them again.
        _retryReply = hasChanges ? Lost("the changes of its last batch could not be committed") : batch;
        _nextBatch++;
        return batch;
    }

    async Task CloseLaterAsync()
    {
        await iterator.WhenPosted();
        if (!_isRemoved) Schedule(Operation.Close, TimeSpan.Zero, Timeout.InfiniteTimeSpan, null);
    }

    GrainTimer Schedule(Operation operation, TimeSpan due, TimeSpan period, Action? disposed)
    {
        var call = new GrainCall { MessageType = method, Message = StreamCall.Write(new StreamStep(first) { Operation = operation }) };
        call.OnlyReads = IsForReader;
        var timer = new GrainTimer(turns => RequestReader.Read(turns, call, isTimer: true), due, period, keepsLoaded: true) { Disposed = disposed };
        using (Turn.Enter(null)) table.Grain.Timers.Add(timer);
        return timer;
    }

    void Remove()
    {
        if (_isRemoved) return;
        _isRemoved = true;
        table.Remove(this);
        _sweep?.Dispose();
        if (!iterator.HasEnded) _ = LogFaultAsync();
        iterator.Abandon(_activation);
    }

    async Task LogFaultAsync()
    {
        await iterator.Completion!.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (iterator.Completion.Exception?.InnerException is { } error)
            table.Grain.FaultLog?.Threw(table.Grain.Kind, table.Grain.Identity, method, error);
    }
}
