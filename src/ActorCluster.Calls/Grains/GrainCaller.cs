using ActorCluster.Calls.Queries;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Calls;

/// <summary>
/// Executes grain calls for clients and nodes. A call runs through the outgoing filters, is serialized and validated, and goes to the identity's
/// partition or to a local stateless worker. This class is thread-safe.
/// </summary>
/// <param name="partitions">Sends the calls and retries them.</param>
/// <param name="filters">The outgoing filters, or null if there are none.</param>
/// <param name="profile">What differs between a client and a node.</param>
sealed class GrainCaller(PartitionCaller partitions, OutgoingFilters? filters, GrainCallerProfile profile)
{
    /// <summary>The caller of the grain references in replies. It has no idempotency key.</summary>
    public IGrainCaller? ReferenceCaller { get; set; }

    /// <summary>The clock that times the calls.</summary>
    public TimeProvider Time => partitions.Time;

    /// <summary>The stateless workers of this process, or null if it has none.</summary>
    public StatelessWorkers? Workers { get; set; }

    /// <inheritdoc cref="PartitionCaller.ThrowsOriginalExceptions"/>
    public bool ThrowsOriginalExceptions { get => partitions.ThrowsOriginalExceptions; set => partitions.ThrowsOriginalExceptions = value; }

    /// <summary>Returns the kind of the class that serves an interface's kind, or null if that is the same kind or is not known.</summary>
    public Func<string, string?> HostedKindOf { get; set; } = static _ => null;

    /// <summary>The generic interfaces that this caller's kinds serve.</summary>
    public GenericContracts Contracts { get; } = new();

    /// <summary>The one-way calls that are in flight.</summary>
    public OneWayCalls OneWay { get; } = new(partitions.Time);

    CallTiming UntypedTiming => new(profile.UntypedToken);

    CallSource Outside => new(Grain: null, Chain: null, RequestedMsOf(turn: null));

    /// <inheritdoc cref="IGrainQueryProvider.QueryAsync"/>
    public Task<GrainQueryResult> QueryAsync(GrainQuerySpec query, string? after, CancellationToken ct) => CallScope.Current?.Transaction is null
        ? partitions.ReportCancellationAsync(QueryRunner.RunAsync(partitions, query, after, profile.FailureException, ct), ct)
        : throw profile.FailureException(TransactionFailures.Invalid("grains cannot be queried inside a transaction; run the query before it"));

    /// <summary>Runs a block as a transaction. A failure is thrown.</summary>
    public Task<T> RunTransactionAsync<T>(Func<Task<T>> block, string idempotencyKey, CancellationToken ct) => idempotencyKey.Length == 0
        ? partitions.ReportCancellationAsync(TransactionBlock.RunAsync(partitions, profile, block, ct), ct)
        : Task.FromException<T>(profile.FailureException(TransactionFailures.IdempotencyKey()));

    /// <summary>Sends a protobuf message and returns the reply. A failure is thrown.</summary>
    public Task<TReply> CallAsync<TReply>(GrainTarget target, IMessage message, CancellationToken ct) where TReply : IMessage<TReply>, new() =>
        FailTransactionWith(filters is null
            ? SendAsync<TReply>(target, message, null, ct)
            : filters.RunAsync(Describe(target, message.Descriptor.FullName, message), add => SendAsync<TReply>(target, message, add, ct)));

    /// <summary>Calls a typed method and returns its result. A failure is thrown.</summary>
    public Task<TReply> CallAsync<TMessage, TReply>(
        GrainTarget target, GrainMethod<TMessage, TReply> method, TMessage message, CancellationToken ct)
    {
        if (method.GenericContract is { } contract && Contracts.Check(target.Kind, contract) is { } conflict)
            return method.IsOneWay ? throw Invalid(conflict) : Task.FromException<TReply>(Invalid(conflict));
        if (method.IsOneWay) return CallOneWay(target, method, message, ct);
        if (message is StreamCall step) return CallStreamAsync(target, method, message, step, ct);
        return FailTransactionWith(
            filters is null ? SendAsync(target, method, message, null, ct) : FilterAsync(target, method, message, message, ct));
    }

    /// <summary>Waits for the one-way calls that are in flight, for at most the request timeout.</summary>
    public Task DrainAsync() => OneWay.DrainAsync(partitions.RequestTimeout);

    /// <summary>Sends a one-way call of a transaction that has committed.</summary>
    public void SendOneWay(CallGrain postponed)
    {
        var target = new GrainTarget(postponed.Kind, postponed.Identity, IdempotencyKey: "");
        var made = postponed.Call;
        _ = OneWay.Start(target, made.MessageType, made.Message.Length, mayWait: false, async () =>
        {
            // The call has the context of the code that made it, and none of the code that has committed it.
            CallScope.Current = null;
            System.Diagnostics.Activity.Current = null;
            RequestContext.Clear();
            var timing = new CallTiming(TokenRole.Cancellation, OneWayCalls.LongestWait, IsOneWay: true);
            ThrowIfFailed(await SendAsync(target, made.MessageType, made.Message, Add, timing, default).ConfigureAwait(false), default);
        });

        // It may come from an application node, so only what such a caller may claim is copied.
        void Add(GrainCall call)
        {
            call.OneWay = true;
            call.OnlyReads = made.OnlyReads;
            call.Caller = made.Caller;
            call.RequestedMs = made.RequestedMs;
            call.Context = made.Context;
            call.TypeArguments = made.TypeArguments;
            (call.TraceParent, call.TraceState) = (made.TraceParent, made.TraceState);
            call.Headers.Add(made.Headers);
        }
    }

    /// <summary>Records that a handler starts. The failure is <c>Conflict</c> if another run of the same call has started.</summary>
    public async Task<Failure?> RecordStartAsync(RecordStart start, CancellationToken ct)
    {
        var request = new PartitionRequest(start.Identity, Effect.Numbered, _ => new LinkMessage { RecordStart = start });
        return (await partitions.CallAsync(request, ct).ConfigureAwait(false)).Failure;
    }

    /// <summary>Sends the bytes of a message that is already serialized. A failure is returned in the reply.</summary>
    /// <remarks><c>awaitedMs</c> is the time until the token is canceled, or 0 if that is not known.</remarks>
    public ValueTask<GrainReply> ExecuteAsync(
        GrainTarget target, string method, object? message, ByteString bytes, uint awaitedMs, bool isForReader, CancellationToken ct)
    {
        var own = awaitedMs == 0 ? null : DeadlineSetter(TimeSpan.FromMilliseconds(awaitedMs));
        if (isForReader) own += ReaderRequests.Mark;
        return filters is null
            ? SendAsync(target, method, bytes, own, UntypedTiming, ct)
            : new ValueTask<GrainReply>(filters.RunAsync(
                Describe(target, method, message), add => SendAsync(target, method, bytes, add + own, UntypedTiming, ct).AsTask()));
    }

    Task<TReply> FilterAsync<TMessage, TReply>(
        GrainTarget target, GrainMethod<TMessage, TReply> method, TMessage message, object? arguments, CancellationToken ct) =>
        filters!.RunAsync(Describe(target, method, arguments), add => SendAsync(target, method, message, add, ct));

    FilteredSend Describe(GrainTarget target, string method, object? message) =>
        new(target.Kind, target.Identity, method, message, profile.FailureException) { MayResend = target.IdempotencyKey.Length > 0 };

    FilteredSend Describe<TMessage, TReply>(GrainTarget target, GrainMethod<TMessage, TReply> method, object? message) =>
        new(target.Kind, target.Identity, method.Name, message, profile.FailureException)
        {
            Declared = method.Declared,
            MayResend = target.IdempotencyKey.Length > 0 || method.IsReadOnly || method.IsRepeatable,
        };

    Task<TReply> CallStreamAsync<TMessage, TReply>(
        GrainTarget target, GrainMethod<TMessage, TReply> method, TMessage message, StreamCall call, CancellationToken ct)
    {
        if (CallScope.Current?.Transaction is not null || target.IdempotencyKey.Length > 0)
            return Task.FromException<TReply>(Invalid(
                $"{method.Name} returns a stream, which cannot be read in a transaction or with an idempotency key; return a list instead"));
        // The id is generated here, because a simulation controls this source of randomness.
        if (call.Step.Id.Length == 0) call.Step.Id = $"{partitions.DrawNumber():x16}{partitions.DrawNumber():x16}";
        return filters is null ? SendAsync(target, method, message, null, ct) : FilterAsync(target, method, message, call.Arguments, ct);
    }

    /// <summary>An invalid call throws synchronously, because the caller of a void method has no task to observe.</summary>
    Task<TReply> CallOneWay<TMessage, TReply>(GrainTarget target, GrainMethod<TMessage, TReply> method, TMessage message, CancellationToken ct)
    {
        var scope = CallScope.Current;
        if (scope?.Transaction is not null) return PostponeOneWay(target, method, message, ct);
        var bytes = method.Message.Write(message);
        if (Validate(target, bytes, isWorker: false, chainLength: 0) is { } invalid) throw profile.FailureException(invalid);
        var grain = profile.CurrentGrain;
        var hold = scope?.Hold;
        var requestedMs = RequestedMsOf(profile.CurrentTurn);
        var timing = new CallTiming(TokenRole.Cancellation, OneWayCalls.LongestWait + method.Timeout.GetValueOrDefault(), IsOneWay: true)
        {
            IsRepeatable = method.IsRepeatable,
            IsAtMostOnce = method.IsAtMostOnce,
        };
        var nested = profile.CurrentTurn?.Nested?.Begin(target, method.Name, bytes, timing);
        scope?.NoteWrite();
        // A turn never waits, because the receiver may be waiting for that turn.
        return ReplyAsync(OneWay.Start(target, method.Name, bytes.Length, mayWait: grain is null, () => filters is null
            ? SendDetachedAsync(null)
            : filters.RunAsync(Describe(target, method, message), SendDetachedAsync)));

        // The call leaves the turn's chain and deadline, so a call back to the grain is a turn of its own.
        async Task<TReply> SendDetachedAsync(Action<GrainCall>? add)
        {
            CallScope.Current = hold is null ? null : new CallScope(this) { Hold = hold };
            add += call => call.Caller = grain;
            if (scope is { IsForReader: true }) add += ReaderRequests.Mark;
            add += call => call.OneWay = true;
            add += call => call.RequestedMs = requestedMs;
            add += TypeArgumentsOf(method.GenericContract);
            ThrowIfFailed(await SendAsync(target, method.Name, bytes, add, timing, ct, nested).ConfigureAwait(false), ct);
            return default!;
        }

        static async Task<TReply> ReplyAsync(Task accepted)
        {
            await accepted.ConfigureAwait(false);
            return default!;
        }
    }

    /// <summary>Passes a one-way call to the current transaction, whose coordinator calls <see cref="SendOneWay"/> after the commit.</summary>
    Task<TReply> PostponeOneWay<TMessage, TReply>(GrainTarget target, GrainMethod<TMessage, TReply> method, TMessage message, CancellationToken ct)
    {
        var passed = FailTransactionWith(filters?.RunAsync(Describe(target, method, message), PassAsync) ?? PassAsync(null));

        // The caller of a void method has no task to observe.
        _ = OneWay.Start(target, method.Name, bytes: 0, mayWait: false, () => passed);
        return passed;

        async Task<TReply> PassAsync(Action<GrainCall>? add)
        {
            add += call => call.OneWay = true;
            add += TypeArgumentsOf(method.GenericContract);
            ThrowIfFailed(await SendAsync(target, method.Name, method.Message.Write(message), add, UntypedTiming, ct).ConfigureAwait(false), ct);
            return default!;
        }
    }

    RequestFailedException Invalid(string message) =>
        profile.FailureException(Reject(Failures.NotExecuted(ErrorCode.InvalidArgument, message)).Failure);

    /// <summary>Rejects a call in this process. Like any failed call, it aborts its transaction even if the caller catches the failure.</summary>
    static GrainReply Reject(Failure failure)
    {
        CallScope.Current?.Transaction?.Fail(failure);
        return new GrainReply { Failure = failure };
    }

    /// <summary>Aborts the current transaction if a filter or a serializer fails the call.</summary>
    static Task<T> FailTransactionWith<T>(Task<T> call)
    {
        return CallScope.Current?.Transaction is { } transaction ? ObserveAsync(call, transaction) : call;

        static async Task<T> ObserveAsync(Task<T> call, ITransactionScope transaction)
        {
            try
            {
                return await call.ConfigureAwait(false);
            }
            catch (Exception e) when (RequestFailedException.Find(e) is null)
            {
                transaction.Fail(TransactionFailures.Invalid($"a call of the transaction failed: {e.GetType().Name}: {e.Message}"));
                throw;
            }
        }
    }

    async Task<TReply> SendAsync<TReply>(GrainTarget target, IMessage message, Action<GrainCall>? add, CancellationToken ct)
        where TReply : IMessage<TReply>, new()
    {
        var method = message.Descriptor.FullName;
        var reply = await SendAsync(target, method, ProtobufRoundTrip.Write(message), add, UntypedTiming, ct).ConfigureAwait(false);
        ThrowIfFailed(reply, ct);
        var result = new TReply();
        if (reply.MessageType != result.Descriptor.FullName) throw WrongReply(target, method, reply, result.Descriptor.FullName);
        result.MergeFrom(reply.Message.Span);
        return result;
    }

    async Task<TReply> SendAsync<TMessage, TReply>(
        GrainTarget target, GrainMethod<TMessage, TReply> method, TMessage message, Action<GrainCall>? add, CancellationToken ct)
    {
        var role = message is TopicWait ? profile.TopicReaderToken : TokenRole.Cancellation;
        var timing = new CallTiming(role, method.Timeout, IsStream: message is StreamCall)
        {
            IsRepeatable = method.IsRepeatable,
            IsAtMostOnce = method.IsAtMostOnce,
        };
        var bytes = method.Message.Write(message);
        add += TypeArgumentsOf(method.GenericContract);
        var reply = method.Timeout is null && IsPlain(target, bytes, ct)
            ? ReplyOf(await partitions.CallAsync(PartitionRequestOf(target, method.Name, bytes, Outside, WithAmbient(add), ct), ct)
                .ConfigureAwait(false))
            : await SendAsync(target, method.Name, bytes, add, timing, ct).ConfigureAwait(false);
        if (message is StreamCall stream) reply = stream.Account(reply);
        ThrowIfFailed(reply, ct);
        if (method.GenericContract is { } contract) Contracts.Remember(target.Kind, contract);
        return method.IsReply(reply.MessageType)
            ? ReferenceCodec.ReadReply(method.Reply, reply.Message, ReferenceCaller)
            : throw WrongReply(target, method.Name, reply, method.Reply.Name);
    }

    async ValueTask<GrainReply> SendAsync(
        GrainTarget target, string method, ByteString bytes, Action<GrainCall>? add, CallTiming timing, CancellationToken ct,
        NestedCall? nested = null)
    {
        var scope = CallScope.Current;
        var turn = profile.CurrentTurn;
        var grain = turn?.Grain ?? profile.CurrentGrain;
        var requestedMs = RequestedMsOf(turn);
        if (scope is { IsForReader: true }) add += ReaderRequests.Mark;
        Failure? held = null;
        if (turn is not null && scope is { Transaction: null })
        {
            // A stream does not outlast its reader's turn, and a long poll has no effect.
            var run = method == TopicWait.Descriptor.FullName ? null : turn.Nested;
            nested = timing.IsStream ? null : run?.Begin(target, method, bytes, timing);
            if (nested is null && !timing.IsRepeatable && run?.GuardUnidentified() is { } guard) add += NestedSetter(guard);

            // A handler that returns without an await does not wait for this call, which is then a new call with a chain of its own.
            scope.BeginRequest();
            await turn.SliceEndedAsync().ConfigureAwait(false);
            if (run is not null) held = await run.PassAsync().ConfigureAwait(false);
            if (!turn.IsRunning)
            {
                timing = timing.Outliving(turn.Timeout, partitions.RequestTimeout, ct);
                turn = null;
                scope.NoteWrite();
            }

            scope.EndRequest(mayHaveWritten: false);
        }
        else if (nested is not null)
        {
            held = await nested.Run.PassAsync().ConfigureAwait(false);
        }

        var source = new CallSource(grain, turn?.Chain, requestedMs);
        var workers = Workers is { } local && local.HasKind(target.Kind) ? local : null;
        if ((held ?? Validate(target, bytes, workers is not null, source.Chain?.Length ?? 0)) is { } invalid)
        {
            var rejection = Reject(invalid);
            nested?.End(rejection);
            return rejection;
        }

        nested?.Waiter = turn;
        if (nested is not null) add += nested.AddTo;
        if (timing is { Timeout: { } ownTimeout, IsOneWay: false, IsStream: false }) add += DeadlineSetter(ownTimeout);
        var needsTimeout = timing is { Token: TokenRole.Cancellation, Timeout: null } && ct.CanBeCanceled && turn is null;
        using var linked = LinkDeadlines(turn, timing, ct);
        ct = linked?.Token ?? (turn is null || ct.CanBeCanceled ? ct : turn.Expired);

        using var activity = GrainTracing.Call(target.Kind, target.Identity, method);
        add = WithAmbient(add);
        GrainReply? reply;
        do
        {
            reply = null;
            if (nested?.Run.Divergence is { } divergence) return new GrainReply { Failure = divergence };
            if (scope?.Transaction is { } transaction)
            {
                reply = await CallWithinAsync(transaction, target, RequestOf(target, method, bytes, source, add), ct).ConfigureAwait(false);
            }
            else if (workers is not null)
            {
                using var timeout = needsTimeout || !ct.CanBeCanceled ? partitions.InTime(ct) : null;
                var own = RequestOf(target, method, bytes, source, add);
                if (timeout is not null) DeadlineSetter(partitions.RequestTimeout)(own.Call);
                reply = await workers.CallAsync(own, timeout?.Token ?? ct).ConfigureAwait(false);
                if (NeedsLeader(reply.Failure)) reply = null;
            }

            if (reply is null)
            {
                var request = PartitionRequestOf(target, method, bytes, source, add, ct);
                if (timing.IsOneWay) request = request with { AcceptedBy = partitions.Links.Deadlines.After(partitions.RequestTimeout) };
                reply = ReplyOf(needsTimeout
                    ? await partitions.CallInTimeAsync(request, ct).ConfigureAwait(false)
                    : await partitions.CallAsync(request, ct).ConfigureAwait(false));
            }

            if (nested is null || reply.Failure is not { } failure) break;
            if (await ResendWaits.MustResendAsync(nested, failure, Time, ct).ConfigureAwait(false)) reply = null;
            else if (failure.WouldRepeat) reply = nested.Run.Diverge(nested, $"{method} of {target.Kind}/{target.Identity}", failure);
        }
        while (reply is null);

        nested?.End(reply);
        if (timing.IsStream && reply.Failure is { } ofPull) turn?.Nested?.NoteFailure(ofPull);
        activity?.End(reply.Failure);
        return reply;
    }

    ulong RequestedMsOf(ICallingTurn? turn) => (ulong)(turn?.RequestedAt ?? Time.GetUtcNow()).ToUnixTimeMilliseconds();

    /// <summary>Lets an overloaded grain know when a call with a timeout of its own is abandoned, unless an outer caller stops sooner.</summary>
    Action<GrainCall> DeadlineSetter(TimeSpan timeout)
    {
        var began = Time.GetTimestamp();
        return call =>
        {
            var remainingMs = (uint)Math.Clamp((timeout - Time.GetElapsedTime(began)).TotalMilliseconds, 1, uint.MaxValue);
            if (call.AwaitedMs == 0 || remainingMs < call.AwaitedMs) call.AwaitedMs = remainingMs;
        };
    }

    static Action<GrainCall> NestedSetter(NestedRequest request) => call => call.Nested = request;

    static Action<GrainCall>? TypeArgumentsOf(Type? generic)
    {
        return generic is null ? null : Setter(Namesakes.ArgumentsOf(generic));

        // Only a generic interface allocates a closure.
        static Action<GrainCall> Setter(string arguments) => call => call.TypeArguments = arguments;
    }

    static Action<GrainCall>? WithAmbient(Action<GrainCall>? add) => RequestContext.Inject(GrainTracing.Inject(add));

    /// <summary>Combines the caller's token with the turn's deadline and the method's timeout, or returns null if one token suffices.</summary>
    CancellationTokenSource? LinkDeadlines(ICallingTurn? turn, CallTiming timing, CancellationToken ct)
    {
        if (timing.Timeout is { } timeout)
            return CancellationTokenSource.CreateLinkedTokenSource(ct, turn?.Expired ?? default, partitions.Links.Deadlines.After(timeout));
        var onlyCancels = timing.Token == TokenRole.Cancellation && ct.CanBeCanceled;
        return onlyCancels && turn is not null && ct != turn.Deadline ? CancellationTokenSource.CreateLinkedTokenSource(ct, turn.Expired) : null;
    }

    /// <summary>
    /// A worker's transaction starts at a partition's leader, whose log makes it commit once. That leader also finds a node whose workers have a
    /// method that this node's workers lack.
    /// </summary>
    static bool NeedsLeader(Failure? ofLocalWorker) =>
        ofLocalWorker is { NeedsTransaction: true } or { AwaitsDeployment: true, Code: ErrorCode.InvalidArgument };

    /// <summary>Returns whether a call is valid and has no turn, transaction, token, span or local worker, so that it only needs sending.</summary>
    bool IsPlain(GrainTarget target, ByteString bytes, CancellationToken ct) =>
        !ct.CanBeCanceled && CallScope.Current is null && !GrainTracing.IsEnabled && Workers?.HasKind(target.Kind) != true
        && Validate(target, bytes, isWorker: false, chainLength: 0) is null;

    PartitionRequest PartitionRequestOf(
        GrainTarget target, string method, ByteString bytes, CallSource source, Action<GrainCall>? add, CancellationToken ct)
    {
        var request = PartitionRequest.Of(target.Kind, target.Identity, method, bytes, source.Grain, source.Chain, add);
        request.CanceledBy = ct;
        request.RequestedMs = source.RequestedMs;
        // A long poll takes no sequence number, because it would stall its session's window.
        if (StreamCall.IsWait(bytes)) request = request with { Effect = Effect.Harmless };
        if (target.IdempotencyKey.Length == 0) return request;
        return request.Named(target.IdempotencyKey, target.Kind, target.Identity, round: partitions.DrawNumber());
    }

    static GrainReply ReplyOf((LinkMessage? Response, Failure? Failure) result) => result.Response?.GrainReply ?? new() { Failure = result.Failure };

    static CallGrain RequestOf(GrainTarget target, string method, ByteString bytes, CallSource source, Action<GrainCall>? add)
    {
        var call = new GrainCall { MessageType = method, Message = bytes, Caller = source.Grain, Chain = { source.Chain ?? [] } };
        call.RequestedMs = source.RequestedMs;
        add?.Invoke(call);
        return new CallGrain { Kind = target.Kind, Identity = target.Identity, Call = call };
    }

    ValueTask<GrainReply> CallWithinAsync(ITransactionScope transaction, GrainTarget target, CallGrain request, CancellationToken ct)
    {
        if (target.IdempotencyKey.Length > 0) return new(Reject(TransactionFailures.IdempotencyKey()));
        if (transaction.Links != partitions.Links) return new(Reject(TransactionFailures.OtherCluster()));
        return transaction.CallAsync(request, ct);
    }

    Failure? Validate(GrainTarget target, ByteString message, bool isWorker, int chainLength)
    {
        if (isWorker && target.IdempotencyKey.Length > 0) return StatelessWorkers.RejectIdempotencyKey(target.Kind);
        if (chainLength > profile.MaxChain)
            return Failures.NotExecuted(
                ErrorCode.ChainTooLong,
                $"{chainLength} turns wait for this call to {target.Kind}/{target.Identity}; the limit is {profile.MaxChain}");
        return CallLimits.CheckIdempotencyKey(BoundKey.KeyOf(target.IdempotencyKey))
            ?? CallLimits.CheckKey("identity", target.Identity)
            ?? CallLimits.CheckValue("message", message.Length);
    }

    void ThrowIfFailed(GrainReply reply, CancellationToken ct)
    {
        if (reply.Failure is not { } failure) return;
        var failed = profile.FailureException(failure);
        throw partitions.CancellationOf(failed, ct)
            ?? (ThrowsOriginalExceptions ? OriginalOf(failure, failed) : null)
            ?? ApplicationExceptions.ToThrow(failed, failure);
    }

    static Exception? OriginalOf(Failure failure, RequestFailedException failed)
    {
        var isFromGrain = failure.Code is ErrorCode.GrainFailed or ErrorCode.ActivationFailed;
        return isFromGrain && failure.Exception is { } detail ? FrameworkExceptions.Rebuild(detail, failed) : null;
    }

    Exception WrongReply(GrainTarget target, string method, GrainReply reply, string expected) =>
        profile.WrongReplyException($"{target.Kind}/{target.Identity} replied to {method} with {reply.MessageType}; expected {expected}");

    /// <summary>The grain that makes a call, the turns that wait for it, and the time of the outermost call.</summary>
    readonly record struct CallSource(GrainRef? Grain, TurnRef[]? Chain, ulong RequestedMs);
}

/// <summary>The grain that a call goes to, and the call's idempotency key, which is empty if it has none.</summary>
readonly record struct GrainTarget(string Kind, string Identity, string IdempotencyKey);
