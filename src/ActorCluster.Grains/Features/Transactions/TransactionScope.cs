using ActorCluster.Calls;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Features.Transactions;

/// <summary>The part of an attempt that one handler or one block runs on this node. This class is thread-safe.</summary>
sealed class TransactionScope : ITransactionScope
{
    static readonly Failure Aborted = TransactionFailures.Conflict("it lost a conflict, or waited for too long");

    readonly TransactionLedger _ledger = new();
    readonly NodeTransactions _node;
    readonly TransactionContext _context;
    readonly long _expiresMs;

    /// <summary>How many calls each method of each grain has had from this scope.</summary>
    Dictionary<ulong, ulong>? _calls;

    int _inFlight;
    bool _isClosed;

    public TransactionScope(NodeTransactions node, TransactionContext context, long expiresMs)
    {
        (_node, _context, _expiresMs) = (node, context, expiresMs);
        for (var i = 0; i < context.Items.Count; i++) _ledger.Add(context.Items[i]);
    }

    public NodeLinks Links => _node.Caller.Links;

    /// <summary>Gets the ID that the transaction has in all its attempts.</summary>
    public string Origin { get; init; } = "";

    /// <summary>Gets whether the handler serves a caller that may only read.</summary>
    public bool IsForReader { get; init; }

    public ulong Attempt => _context.Attempt;

    public long BeganTicks => _context.BeganTicks;

    public bool IsRetry => _context.IsRetry;

    /// <summary>Gets whether the attempt has lost a conflict, so that its result is discarded.</summary>
    public bool HasLost => _ledger.Health == AttemptHealth.Conflict;

    public async ValueTask<GrainReply> CallAsync(CallGrain request, CancellationToken ct)
    {
        CallScope.Leave();
        lock (_ledger)
        {
            if (WhyNot() is { } failure) return new GrainReply { Failure = failure };
            if (request.Call.OneWay) return Postpone(request);
            if (!_node.Attempts.TryBeginCall(Attempt, request)) return Add(new GrainReply { Failure = Aborted });
            request.Call.Transaction = ContextWith(_ledger.Items);
            request.Call.Transaction.Origin = Origin;
            request.Call.Transaction.Path = PathOf(request);
            _inFlight++;
        }

        var reply = await _node.Participants.CallAsync(request, _expiresMs, ct).ConfigureAwait(false);
        _node.Attempts.EndCall(Attempt, request);
        if (reply.Failure is not null && ct.IsCancellationRequested) NoteCancellation(request);
        if (reply.Failure is { Outcome: OutcomeKind.Unknown, Code: not ErrorCode.GrainFailed }) _node.Participants.AbortAt(Attempt, request);
        lock (_ledger)
        {
            _inFlight--;
            if (!_isClosed) return Add(reply);
        }

        if (reply.Transaction is { } late) _node.Release(Attempt, late);
        return new GrainReply { Failure = TransactionFailures.NotAwaited() };
    }

    /// <summary>Records the reply to a call.</summary>
    /// <returns>The reply as its caller sees it.</returns>
    public GrainReply Add(GrainReply reply)
    {
        if (reply.Transaction is not { } report)
        {
            if (reply.Failure is not null) Fail(reply.Failure);
            return reply.Failure is null ? reply : new GrainReply { Failure = TransactionFailures.Discarded(reply.Failure) };
        }

        lock (_ledger) _ledger.Add(report);
        return new GrainReply { Failure = report.CallFailure, MessageType = reply.MessageType, Message = reply.Message };
    }

    public ValueTask<(TransactionItem? Item, Failure? Failure)> UseAsync(TransactionItem item, CancellationToken ct)
    {
        if (IsForReader && item.Changes.Count > 0) Fail(ReaderRequests.Refusal("write to a table"));
        if (item.Reserve) return ReserveAsync(item);
        lock (_ledger) return new((WhyNot() is null ? _ledger.Add(item) : null, WhyNot()));
    }

    public void Fail(Failure failure)
    {
        var health = TransactionFailures.IsRetryable(failure) ? AttemptHealth.Conflict : AttemptHealth.Sound;
        lock (_ledger)
            if (!_isClosed) _ledger.Fail(TransactionFailures.Discarded(failure), health);
    }

    /// <summary>Closes the scope after its handler has returned, and builds the reply that carries its report.</summary>
    /// <param name="reply">The handler's reply.</param>
    /// <param name="self">The handler's grain, or null for a stateless worker.</param>
    public GrainReply Reply(GrainReply reply, Participant? self)
    {
        var failure = reply.Failure;
        lock (_ledger)
        {
            if (self is not null) _ledger.Add(self);
            if (failure is not null) _ledger.Fail(failure, AttemptHealth.Sound);
        }

        var report = Close();
        report.CallFailure = failure;
        return new GrainReply { MessageType = reply.MessageType, Message = reply.Message, Transaction = report };
    }

    /// <summary>Ends the scope. Later calls fail.</summary>
    public TransactionReport Close()
    {
        lock (_ledger)
        {
            _isClosed = true;
            if (_node.Attempts.IsAborted(Attempt)) _ledger.Fail(Aborted, AttemptHealth.Conflict);
            if (_inFlight > 0 && _ledger.Health == AttemptHealth.Sound)
                _ledger.Fail(_ledger.FirstFailure ?? TransactionFailures.NotAwaited(), AttemptHealth.Invalid);
            return _ledger.Report;
        }
    }

    async ValueTask<(TransactionItem? Item, Failure? Failure)> ReserveAsync(TransactionItem item)
    {
        CallScope.Leave();
        lock (_ledger)
            if (WhyNot() is not null || _ledger.IndexOf(item) >= 0) return (item, WhyNot());
        if (await _node.Reservations.ReserveAsync(ContextWith([item]), _expiresMs).ConfigureAwait(false) is { } failure) Fail(failure);
        Failure? ended;
        lock (_ledger) ended = WhyNot();
        if (ended is not null) _node.Reservations.Release(Attempt, item);
        return (item, ended);
    }

    /// <summary>Keeps a one-way call until the commit, because an attempt that runs again or aborts must not have made it.</summary>
    GrainReply Postpone(CallGrain oneWay)
    {
        _ledger.AddOneWay(oneWay.ToByteString());
        return new GrainReply { Failure = _ledger.FirstFailure };
    }

    /// <summary>A handler that cancels a call would do so again in a retry, unless it reacts to an abort or to its deadline.</summary>
    void NoteCancellation(CallGrain request)
    {
        if (_node.Attempts.IsAborted(Attempt) || _node.Context.NowMs + DeadlineTokens.GranularityMs >= _expiresMs) return;
        var failure = Failures.NotExecuted(ErrorCode.GrainFailed, $"the transaction canceled its call of {request.Kind}/{request.Identity}");
        lock (_ledger)
            if (WhyNot() is null) _ledger.Fail(failure, AttemptHealth.Invalid);
    }

    TransactionContext ContextWith(IReadOnlyList<TransactionItem> items)
    {
        var context = new TransactionContext { Attempt = Attempt, BeganTicks = _context.BeganTicks, PatienceMs = _context.PatienceMs };
        context.IsRetry = IsRetry;
        if (items.Count > 0) context.Items.Add(items);
        return context;
    }

    Failure? WhyNot() => _isClosed ? TransactionFailures.NotAwaited() : _ledger.FirstFailure;

    /// <summary>Identifies a call by its target, so that its ID does not depend on the order in which parallel calls to other grains start.</summary>
    ulong PathOf(CallGrain request)
    {
        var target = StableHash.Of(FormattableString.Invariant($"{_context.Path}/{request.Call.MessageType}/{request.Kind}/{request.Identity}"));
        _calls ??= [];
        _calls[target] = _calls.GetValueOrDefault(target) + 1;
        return target + _calls[target];
    }
}
