using ActorCluster.Calls;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Actors;

/// <summary>A call of a grain did not end as a result.</summary>
public sealed class GrainCallException(Failure failure) : RequestFailedException(failure.Message)
{
    /// <inheritdoc/>
    public override OutcomeKind Outcome => Failure.Outcome;

    /// <inheritdoc/>
    public override ErrorCode Error => Failure.Code;

    /// <inheritdoc/>
    public override ErrorCode Cause => Failure.Cause;

    /// <summary>How it ended: NotExecuted (a repeat is safe) or Unknown, with a code.</summary>
    public Failure Failure { get; } = failure;
}

/// <summary>
/// Calls replicated grains from a node, anywhere in the cluster. Each call goes under the node's session with the
/// identity's partition, so that it is carried out once, however often it has to be repeated. Called from a grain's handler, it is a part of that turn: it ends with the turn's
/// deadline, and grains that wait for it take calls that come back to them. Safe to call from any thread.
/// </summary>
public sealed class GrainClient : IGrainCaller
{
    readonly PartitionCaller _caller;
    readonly OutgoingFilters? _filters;
    readonly string _idempotencyKey = "";

    /// <summary>Carries out calls of stateless workers on this node; null: no kind has any.</summary>
    internal GrainService? Workers { get; set; }

    /// <summary>The node's clock.</summary>
    internal TimeProvider Time => _caller.Time;

    /// <param name="caller">Carries the calls out.</param>
    public GrainClient(PartitionCaller caller) : this(caller, null)
    {
    }

    internal GrainClient(PartitionCaller caller, OutgoingFilters? filters, string idempotencyKey = "") =>
        (_caller, _filters, _idempotencyKey) = (caller, filters, idempotencyKey);

    /// <inheritdoc cref="IGrainCaller.Once"/>
    public GrainClient Once(string idempotencyKey) => new(_caller, _filters, idempotencyKey) { Workers = Workers };

    IGrainCaller IGrainCaller.Once(string idempotencyKey) => Once(idempotencyKey);

    /// <summary>Calls a grain.</summary>
    /// <typeparam name="TReply">The reply's type.</typeparam>
    /// <param name="kind">The grain's kind.</param>
    /// <param name="identity">The grain's identity.</param>
    /// <param name="message">What to send.</param>
    /// <param name="ct">The deadline. When it cannot be cancelled, it is the turn's, and outside of handlers the node's RequestTimeout.</param>
    /// <exception cref="GrainCallException">It ended as NotExecuted or Unknown.</exception>
    public Task<TReply> CallAsync<TReply>(string kind, string identity, IMessage message, CancellationToken ct = default)
        where TReply : class, IMessage<TReply>, new() => _filters is null
        ? SendAsync<TReply>(kind, identity, message, null, ct)
        : _filters.RunAsync(kind, identity, message.Descriptor.FullName, message, add => SendAsync<TReply>(kind, identity, message, add, ct));

    async Task<TReply> SendAsync<TReply>(string kind, string identity, IMessage message, Action<GrainCall>? add, CancellationToken ct)
        where TReply : class, IMessage<TReply>, new()
    {
        var reply = await SendAsync(kind, identity, message.Descriptor.FullName, message.ToByteString(), add, ct).ConfigureAwait(false);
        if (reply.Failure is { } failure) throw new GrainCallException(failure);
        var expected = new TReply();
        if (reply.MessageType != expected.Descriptor.FullName)
            throw new InvalidOperationException($"{kind}/{identity} answered {message.Descriptor.FullName} with {reply.MessageType}, not with {expected.Descriptor.FullName}");
        expected.MergeFrom(reply.Message);
        return expected;
    }

    /// <inheritdoc/>
    /// <exception cref="GrainCallException">It ended as NotExecuted or Unknown.</exception>
    public Task<TReply> CallAsync<TMessage, TReply>(
        GrainMethod<TMessage, TReply> method, string kind, string identity, TMessage message, CancellationToken ct = default) => _filters is null
        ? SendAsync(method, kind, identity, message, null, ct)
        : _filters.RunAsync(kind, identity, method.Name, message, add => SendAsync(method, kind, identity, message, add, ct));

    async Task<TReply> SendAsync<TMessage, TReply>(
        GrainMethod<TMessage, TReply> method, string kind, string identity, TMessage message, Action<GrainCall>? add, CancellationToken ct)
    {
        var reply = await SendAsync(kind, identity, method.Name, method.Message.Write(message), add, ct).ConfigureAwait(false);
        if (reply.Failure is { } failure) throw new GrainCallException(failure);
        if (reply.MessageType != method.Reply.Name)
            throw new InvalidOperationException($"{kind}/{identity} answered {method.Name} with {reply.MessageType}, not with {method.Reply.Name}");
        return method.Reply.Read(reply.Message);
    }

    /// <summary>Calls a grain; the failure, if any, is in the reply.</summary>
    public ValueTask<GrainReply> ExecuteAsync(string kind, string identity, IMessage message, CancellationToken ct)
    {
        var type = message.Descriptor.FullName;
        var bytes = message.ToByteString();
        return _filters is null
            ? SendAsync(kind, identity, type, bytes, null, ct)
            : new ValueTask<GrainReply>(_filters.RunAsync(kind, identity, type, message, add => SendAsync(kind, identity, type, bytes, add, ct).AsTask()));
    }

    /// <summary>Calls a method whose message is written already; the failure, if any, is in the reply.</summary>
    /// <param name="kind">The grain's kind.</param>
    /// <param name="identity">The grain's identity.</param>
    /// <param name="method">What is called.</param>
    /// <param name="message">What is sent, as filters see it.</param>
    /// <param name="bytes">The same as it travels.</param>
    /// <param name="ct">The deadline.</param>
    internal ValueTask<GrainReply> ExecuteAsync(string kind, string identity, string method, object? message, ByteString bytes, CancellationToken ct) => _filters is null
        ? SendAsync(kind, identity, method, bytes, null, ct)
        : new ValueTask<GrainReply>(_filters.RunAsync(kind, identity, method, message, add => SendAsync(kind, identity, method, bytes, add, ct).AsTask()));

    async ValueTask<GrainReply> SendAsync(string kind, string identity, string type, ByteString bytes, Action<GrainCall>? add, CancellationToken ct)
    {
        if (_idempotencyKey.Length > 0 && CheckName(kind) is { } wrong) return new GrainReply { Failure = wrong };
        if (RequestValidation.CheckKey(identity) is { } invalid) return new GrainReply { Failure = invalid };
        if (RequestValidation.CheckValue("message", bytes.Length) is { } tooLarge) return new GrainReply { Failure = tooLarge };
        var turn = Turn.Current is { HasEnded: false } current ? current : null;
        TurnRef[] chain = turn is null ? [] : [.. turn.Chain];
        if (chain.Length > Turn.MaxChain)
            return new GrainReply { Failure = Failures.NotExecuted(ErrorCode.ChainTooLong, $"{chain.Length} turns wait for this call of {kind}/{identity}; at most {Turn.MaxChain} may") };
        if (turn is not null && !ct.CanBeCanceled) ct = turn.Deadline;

        using var activity = GrainTracing.Call(kind, identity, type);
        add = GrainTracing.Inject(add);
        // Connections and sessions that are made on the way outlive the turn.
        Turn.Enter(null);
        if (Workers is { } workers && workers.HasWorkers(kind))
        {
            var call = new GrainCall { MessageType = type, Message = bytes, Caller = turn?.Self, Chain = { chain } };
            add?.Invoke(call);
            var reply = await workers.CallWorkerAsync(new CallGrain { Kind = kind, Identity = identity, Call = call }, ct).ConfigureAwait(false);
            activity?.End(reply.Failure);
            return reply;
        }

        var request = PartitionRequest.Of(kind, identity, type, bytes, turn?.Self, chain, add);
        if (_idempotencyKey.Length > 0) request = request.Named(_idempotencyKey, kind, identity);
        var (answer, failure) = await _caller.CallAsync(request, ct).ConfigureAwait(false);
        activity?.End(failure);
        return answer?.GrainReply ?? new GrainReply { Failure = failure };
    }

    Failure? CheckName(string kind) => Workers?.HasWorkers(kind) == true
        ? Failures.NotExecuted(ErrorCode.InvalidArgument, $"kind '{kind}' has stateless workers, which remember no idempotency key")
        : RequestValidation.CheckIdempotencyKey(_idempotencyKey);
}
