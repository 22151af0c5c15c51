using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Calls;

/// <summary>
/// One attempt of a transaction block. All its steps go to one node, which keeps the list of participants, so a client cannot commit a part of
/// what its calls did.
/// </summary>
/// <param name="partitions">Sends the steps.</param>
/// <param name="run">What all attempts of the block share.</param>
/// <param name="isRetry">Whether an earlier attempt was aborted.</param>
/// <param name="deadline">The transaction's deadline.</param>
sealed class BlockAttempt(PartitionCaller partitions, BlockRun run, bool isRetry, CancellationToken deadline) : ITransactionScope
{
    readonly Lock _gate = new();
    readonly ulong _block = partitions.DrawNumber();

    /// <summary>The one-way calls, which nothing awaits. They are passed on before the commit.</summary>
    readonly Queue<CallGrain> _oneWay = new(0);
    string? _anchor;
    ulong _attempt;
    int _inFlight;
    bool _hasReturned;
    bool _hasEnded;

    /// <summary>Why the attempt cannot commit, if only this process may know it.</summary>
    BlockReply? _failed;

    public NodeLinks Links => partitions.Links;

    public bool IsRetry => isRetry;

    public async ValueTask<GrainReply> CallAsync(CallGrain request, CancellationToken ct)
    {
        if (request.Call.OneWay) return Postpone(request);
        var reply = await StepAsync(new BlockRequest { Call = request }, request.Identity, ct).ConfigureAwait(false);
        return reply.Reply ?? new GrainReply { Failure = reply.Rejection };
    }

    public async ValueTask<(TransactionItem? Item, Failure? Failure)> UseAsync(TransactionItem item, CancellationToken ct)
    {
        var reply = await StepAsync(new BlockRequest { Item = item }, TransactionRows.RouteOf(item.Route), ct).ConfigureAwait(false);
        return (reply.Item, reply.Rejection);
    }

    public void Fail(Failure failure)
    {
        lock (_gate) _failed ??= Rejected(failure);
    }

    /// <summary>Commits the attempt, or releases its grains.</summary>
    public async Task<BlockReply> EndAsync(bool commits)
    {
        while (TakeOneWay() is { } call)
        {
            if (!commits) continue;
            var step = await StepAsync(new BlockRequest { Call = call }, call.Identity, CancellationToken.None).ConfigureAwait(false);
            if (step.Reply?.Failure is { } failure) Fail(failure);
        }

        BlockReply? failed;
        bool isAbandoned;
        lock (_gate)
        {
            _hasEnded = true;
            failed = _failed ?? (_inFlight > 0 ? Rejected(TransactionFailures.NotAwaited()) : null);
            isAbandoned = _inFlight > 0 || _attempt == 0 || failed is { Retry: true } || deadline.IsCancellationRequested;
        }

        if (_anchor is null) return failed ?? new BlockReply();
        if (isAbandoned)
        {
            _ = SendAsync(new BlockRequest { Commit = false }, CancellationToken.None);
            return failed ?? Rejected(TransactionFailures.Conflict("its block was still running"));
        }

        var end = await SendAsync(new BlockRequest { Commit = commits && failed is null }, deadline).ConfigureAwait(false);
        return end.Retry ? end : failed ?? end;
    }

    GrainReply Postpone(CallGrain oneWay)
    {
        lock (_gate)
        {
            if (_hasReturned) return new GrainReply { Failure = TransactionFailures.NotAwaited() };
            _oneWay.Enqueue(oneWay);
            return new GrainReply();
        }
    }

    CallGrain? TakeOneWay()
    {
        lock (_gate)
        {
            _hasReturned = true;
            return _oneWay.TryDequeue(out var call) ? call : null;
        }
    }

    async Task<BlockReply> StepAsync(BlockRequest step, string key, CancellationToken ct)
    {
        lock (_gate)
        {
            if (_hasEnded) return Rejected(TransactionFailures.NotAwaited());
            if (_failed is not null) return _failed;
            _anchor ??= key;
            _inFlight++;
        }

        using var either = ct.CanBeCanceled ? CancellationTokenSource.CreateLinkedTokenSource(ct, deadline) : null;
        var reply = await SendAsync(step, either?.Token ?? deadline).ConfigureAwait(false);
        lock (_gate)
        {
            _inFlight--;
            if (_attempt == 0) _attempt = reply.Attempt;
            if (reply.Rejection is null && reply.Attempt != _attempt) reply = Rejected(TransactionFailures.Conflict("its node has changed"));
            if (ct.IsCancellationRequested) reply.Retry = false;
            if (reply.Rejection is not null) _failed ??= reply;
            return reply;
        }
    }

    async Task<BlockReply> SendAsync(BlockRequest step, CancellationToken ct)
    {
        lock (_gate) (step.Anchor, step.Block, step.Attempt) = (_anchor!, _block, _attempt);
        step.BeganTicks = run.BeganTicks;
        (step.Transaction, step.IsRetry) = (run.Id, isRetry);
        var request = new PartitionRequest(step.Anchor, Effect.Once, session => MessageOf(step, session)) { OnlyReads = !step.Commit };
        var (response, failure) = await partitions.CallAsync(request, ct).ConfigureAwait(false);
        if (run.BeganTicks == 0 && response?.BlockReply is { } reply) run.BeganTicks = reply.BeganTicks;
        if (failure is null) return response!.BlockReply;
        return step.Commit && failure.Outcome == OutcomeKind.Unknown ? new BlockReply { Rejection = failure } : Rejected(failure);
    }

    /// <summary>The times are those of each sending, because a step may have waited for a leader.</summary>
    LinkMessage MessageOf(BlockRequest step, SessionRef? session)
    {
        var elapsed = partitions.Time.GetElapsedTime(run.Began);
        var remainingMs = (uint)Math.Clamp((run.Timeout - elapsed).TotalMilliseconds, 1, uint.MaxValue);
        return new() { BlockRequest = new(step) { Session = session, ElapsedMs = (uint)elapsed.TotalMilliseconds, RemainingMs = remainingMs } };
    }

    static BlockReply Rejected(Failure failure) =>
        new() { Rejection = TransactionFailures.Discarded(failure), Retry = TransactionFailures.IsRetryable(failure) };
}

/// <summary>The random ID, the starting timestamp and the timeout that all attempts of a transaction block share.</summary>
sealed record BlockRun(ulong Id, long Began, TimeSpan Timeout)
{
    /// <summary>Gets or sets when the transaction began according to the first node that has replied, or 0. Any thread may use it.</summary>
    public long BeganTicks { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }
}
