using System.Collections.Concurrent;
using ActorCluster.Calls;
using ActorCluster.Grains.Transactions;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Actors;

/// <summary>
/// The stateless workers of one kind on this node. They keep no state, so any worker can take any call. Each worker handles one call at a time, and a
/// call waits while no worker is free. The pool is safe to use from any thread.
/// </summary>
/// <param name="kind">The grain kind.</param>
/// <param name="maxWorkers">The maximum number of workers.</param>
/// <param name="shared">The services that the workers share with this node's activations.</param>
sealed class WorkerPool(string kind, int maxWorkers, GrainHost.Shared shared) : IAsyncDisposable
{
    readonly ConcurrentBag<GrainTurns> _free = [];
    readonly ConcurrentDictionary<(string Identity, ulong Session, ulong Sequence, ulong Principal), WorkerCall> _numbered = new();
    readonly SemaphoreSlim _slots = new(maxWorkers);
    readonly IncomingFilters? _filters = shared.Kinds.FiltersOf(kind);
    readonly int _maxWaiting = shared.Kinds.OptionsOf(kind).MaxWaiting ?? shared.Options.MaxWaiting;

    /// <summary>Makes the turn ids of this pool's workers distinct from those of every other current or past pool in the cluster.</summary>
    readonly ulong _pool = shared.State.Self.Value ^ (ulong)shared.Time.GetUtcNow().Ticks;
    int _taken;
    int _made;

    /// <summary>Executes a call, attaches a retry to its original, or cancels a call.</summary>
    /// <param name="identity">The identity that was called.</param>
    /// <param name="envelope">The call.</param>
    /// <param name="cancellation">The token of a caller on this node.</param>
    public async ValueTask<GrainReply> CallAsync(string identity, GrainCall envelope, CancellationToken cancellation)
    {
        var key = (identity, envelope.Session?.SessionId ?? 0, envelope.Session?.Sequence ?? 0, envelope.Session?.Principal ?? 0);
        var original = _numbered.GetValueOrDefault(key);
        if (envelope.IsCancellation())
        {
            if (original?.Envelope.OnlyReads == envelope.OnlyReads) original.Deadline.Cancel();
            return new GrainReply();
        }

        if (envelope.Session is { IdempotencyKey.Length: > 0 }) return new GrainReply { Failure = StatelessWorkers.RejectIdempotencyKey(kind) };
        var nowMs = shared.NowMs;
        var expiresMs = nowMs + (long)shared.CallTimeouts.Of(envelope).TotalMilliseconds;
        if (original is not null && original.IsRetriedBy(envelope))
        {
            original.Deadline.Extend(expiresMs);
            return await original.Reply.Task.ConfigureAwait(false);
        }

        var call = new WorkerCall(envelope, shared, expiresMs);
        var isKnown = envelope.Session is not null && _numbered.TryAdd(key, call);
        // The token of a local caller is also its deadline, so the grace period must start at some time after it.
        var registration = cancellation.UnsafeRegister(
            _ => call.Deadline.Cancel(nowMs + (long)shared.Options.RequestTimeout.TotalMilliseconds), null);
        var reply = await ExecuteAsync(identity, call).ConfigureAwait(false);
        registration.Unregister();
        if (isKnown) _numbered.TryRemove(key, out _);
        // Its first attempt was the first that the caller sent, so nothing of the call can have happened elsewhere.
        reply.ForAllAttempts = reply.Failure is not null && !envelope.Repeated;
        call.Reply.SetResult(reply);
        return reply;
    }

    async ValueTask<GrainReply> ExecuteAsync(string identity, WorkerCall call)
    {
        try
        {
            if (Interlocked.Increment(ref _taken) > maxWorkers + _maxWaiting)
                return Fail(Failures.NotExecuted(
                    ErrorCode.Overloaded,
                    $"the queue limit ({_maxWaiting} calls) for the {maxWorkers} workers of kind '{kind}' is reached; "
                        + $"retry later or raise MaxWaiting"));
            if (!await TryAcquireWorkerAsync(call.Deadline.Signal).ConfigureAwait(false))
                return Fail(
                    Failures.NotExecuted(ErrorCode.DeadlineExceeded, $"all {maxWorkers} workers of kind '{kind}' were busy until the deadline"));
            try
            {
                // Handlers may take the processor for long, and must not continue in their caller's context.
                var begun = new TaskCompletionSource<Task<GrainReply>>();
                shared.Background(() => begun.SetResult(HandleAsync(identity, call)));
                var handled = begun.Task.Unwrap();
                if (await Task.WhenAny(handled, call.Overdue).ConfigureAwait(false) == handled) return await handled.ConfigureAwait(false);
                shared.FaultLog.Stuck(kind, identity, call.Envelope.MessageType);
                return Fail(
                    Failures.Unknown(ErrorCode.GrainFailed, $"a worker of kind '{kind}' was stuck in {call.Envelope.MessageType}, and was replaced"));
            }
            finally
            {
                _slots.Release();
            }
        }
        finally
        {
            if (!call.HasRequestsInFlight) call.Deadline.Stop();
            Interlocked.Decrement(ref _taken);
        }
    }

    async ValueTask<bool> TryAcquireWorkerAsync(CancellationToken deadline)
    {
        var place = _slots.WaitAsync(deadline);
        await place.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return place.IsCompletedSuccessfully;
    }

    async Task<GrainReply> HandleAsync(string identity, WorkerCall call)
    {
        if (!_free.TryTake(out var worker))
        {
            try
            {
                worker = await MakeAsync(identity, call.Deadline.Signal);
            }
            catch (Exception e) when (e is not Raft.InvariantViolationException)
            {
                shared.FaultLog.Threw(kind, identity, "its activation", e);
                var reason = $"a worker of kind '{kind}' could not be created: {e.GetType().Name}: {e.Message}";
                return Fail(Failures.NotExecuted(ErrorCode.ActivationFailed, reason).CausedBy(e));
            }
        }

        worker.Grain.Activate(kind, identity, worker.Grain.Epoch);
        var trace = GrainTracing.Turn(kind, identity, call.Envelope.MessageType, call.Envelope);
        if (trace is not null) System.Diagnostics.Activity.Current = trace;
        var result = await RunAsync(worker, call);
        if (!call.Overdue.IsCompleted) result.Notifications?.Release();
        if (call.Overdue.IsCompleted) GrainInstanceFactory.Discard(worker.Grain);
        else _free.Add(worker);
        var inTransaction = (call.Turn?.Requests.Transaction as TransactionScope)?.Reply(result, call.Turn!, self: null);
        if (result.Error is { } error && inTransaction?.Transaction.Health != AttemptHealth.Conflict)
            shared.FaultLog.Threw(kind, identity, call.Envelope.MessageType, error, trace);
        var answer = call.Turn is { Requests.MayHaveWritten: true } ? CallResponse.Of(result).AfterPossibleWrites() : CallResponse.Of(result);
        trace?.End(answer.Reply.Failure is { NeedsTransaction: true } ? null : answer.Reply.Failure);
        return inTransaction ?? answer.Reply;
    }

    async Task<TurnResult> RunAsync(GrainTurns worker, WorkerCall call)
    {
        var (request, refused) = worker.Read(call.Envelope);
        if (request is null) return TurnResult.Of(refused!);
        if (_filters is not null) request = _filters.Around(request, worker.Find(request)!);
        var handler = worker.Find(request)!;
        var turn = call.Turn = worker.Begin(request, shared.Time.GetUtcNow(), call.Deadline.Signal);
        turn.Expired = call.Deadline.Expired;
        if (call.Envelope.Transaction is { } transaction)
            turn.Requests.Transaction = new TransactionScope(shared.Transactions!, transaction, shared.Transactions!.ExpiryOf(call.Envelope));
        using var current = Turn.Enter(turn);
        try
        {
            var reply = handler.Run is { } run ? run(request.Argument) : await handler.RunAsync!(request.Argument, turn.Deadline);
            var result = worker.End(request, turn, reply);
            return result.NewState is null && result.Effects is null or { Messages.Count: 0, Reminders.Count: 0, DeleteState: false }
                ? result
                : worker.Failed(
                    request,
                    new InvalidOperationException("a stateless worker cannot change state, send one-way messages or set reminders"));
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            return worker.Failed(request, e);
        }
        finally
        {
            turn.Work.HasEnded = true;
        }
    }

    async Task<GrainTurns> MakeAsync(string identity, CancellationToken ct)
    {
        var grain = shared.Kinds.Make(kind);
        try
        {
            (grain.Client, grain.FaultLog) = (shared.Grains, shared.FaultLog);
            var worker = new GrainTurns(grain, kind, identity, new Epoch(0, _pool, (ulong)Interlocked.Increment(ref _made)), StoredGrain.New);
            if (grain.ActivateHook is { } hook) await hook(ct);
            return worker;
        }
        catch
        {
            if (grain.Lease is { } lease) await lease.DisposeAsync();
            throw;
        }
    }

    /// <summary>Disposes the idle workers. A worker that is still busy ends with its node.</summary>
    public async ValueTask DisposeAsync()
    {
        while (_free.TryTake(out var worker))
        {
            if (worker.Grain.Lease is { } lease) await lease.DisposeAsync();
        }
    }

    static GrainReply Fail(Failure failure) => new() { Failure = failure };
}
