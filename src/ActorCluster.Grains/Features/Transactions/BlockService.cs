using ActorCluster.Calls;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Keyspace;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Grains.Features.Transactions;

/// <summary>Executes the steps of transaction blocks on behalf of their callers. This class is thread-safe.</summary>
sealed class BlockService(NodeTransactions node)
{
    /// <summary>The stored reply of a commit. That of a block that was closed without one is empty.</summary>
    static readonly ByteString Committed = new StoredGrainReply { ReplyType = "committed" }.ToByteString();

    readonly Lock _gate = new();
    readonly Dictionary<(ulong Principal, ulong Block), Block> _blocks = [];
    long _bytes;

    /// <param name="request">The step.</param>
    /// <param name="from">The caller.</param>
    /// <param name="nested">For the commit of a handler's block, the ID that keeps a later run from committing it again, or null.</param>
    public async ValueTask<BlockReply> ExecuteAsync(BlockRequest request, LinkPeer from, NestedRequest? nested)
    {
        if (Check(request) is { } invalid) return new BlockReply { Failure = invalid };
        var admission = node.Admit(request.Anchor);
        if (admission.IsRejected) return new BlockReply { Failure = admission.Failure };
        if (request.Item is { } item && admission.Replica.Part<ITransactionTables>().CheckForm(item) is { } malformed)
            return new BlockReply { Failure = malformed };
        var step = new TaskCompletionSource<BlockReply>();
        var (block, earlier) = Begin(request, step.Task);
        if (earlier is not null) return await earlier.JoinAsync().ConfigureAwait(false);
        if (block is null) return request.Commit ? await CloseAsync(admission.Replica, request).ConfigureAwait(false) : Lost();
        node.Records.Attach(admission.Replica, request.Session, nested);
        var reply = request.HasCommit
            ? await EndAsync(block, request).ConfigureAwait(false)
            : await StepAsync(block, request, from).ConfigureAwait(false);
        (reply.Attempt, reply.BeganTicks) = (block.Scope.Attempt, block.Scope.BeganTicks);
        step.CompleteWithoutContext(reply);
        return reply;
    }

    static Failure? Check(BlockRequest request) => request switch
    {
        { Session: null or { IdempotencyKey.Length: > 0 } } => TransactionFailures.Invalid("session is missing, or has an idempotency key"),
        { StepCase: BlockRequest.StepOneofCase.None } or { Call: { Call: null } } => TransactionFailures.Invalid("step is missing or empty"),
        { Transaction: 0 } => OldClients.Rejection("the ID of its transaction"),
        _ => RequestValidation.CheckCaller(request.Session) ?? RequestValidation.CheckCall(request.Session)
            ?? CallLimits.CheckKey("anchor", request.Anchor),
    };

    /// <returns>The open block, or the reply that the step gets instead, or neither if the block is not open here.</returns>
    (Block? Block, Task<BlockReply>? Reply) Begin(BlockRequest request, Task<BlockReply> reply)
    {
        var (key, number) = ((request.Session.Principal, request.Block), (request.Session.SessionId, request.Session.Sequence));
        lock (_gate)
        {
            var block = _blocks.GetValueOrDefault(key);
            if (block?.Steps.GetValueOrDefault(number) is { } earlier) return (null, earlier);
            if (!request.HasCommit && CheckCapacity(block) is { } full) return (null, Task.FromResult(ReplyOf(AttemptEnd.Rejected(full))));
            if (request is { Attempt: 0, HasCommit: false }) block ??= Open(key, request);
            if (block is not { IsEnding: false } || (request.Attempt != 0 && request.Attempt != block.Scope.Attempt)) return default;
            block.Steps.Add(number, reply);
            block.IsEnding = request.HasCommit;
            Count(block, TransactionLimits.CallOverheadBytes);
            return (block, null);
        }
    }

    Failure? CheckCapacity(Block? block)
    {
        if (block?.Bytes > TransactionLimits.RetainedBytes)
            return TransactionFailures.Invalid($"the calls of a transaction block can return at most {TransactionLimits.RetainedBytes} bytes");
        return _bytes > TransactionLimits.OpenBlockBytes
            ? Failures.NotExecuted(ErrorCode.Overloaded, $"open transactions hold {TransactionLimits.OpenBlockBytes} bytes on this node; retry later")
            : null;
    }

    Block Open((ulong, ulong) key, BlockRequest request)
    {
        var longestMs = (uint)CallTimeouts.Longest.TotalMilliseconds;
        var remainingMs = Math.Clamp(request.RemainingMs, 1, longestMs);
        var context = node.NewAttempt(TimeSpan.FromMilliseconds(Math.Min(request.ElapsedMs, longestMs)), request.IsRetry);

        // The elapsed time lacks the step's time in transit, which could move the beginning past an erasure.
        if (request.BeganTicks > 0)
            context.BeganTicks = Math.Clamp(request.BeganTicks, context.BeganTicks - CallTimeouts.Longest.Ticks, context.BeganTicks);
        var origin = $"{request.Session.Principal:x}/{request.Transaction:x16}";
        var block = _blocks[key] = new Block(key, new TransactionScope(node, context, node.Context.NowMs + remainingMs) { Origin = origin });
        block.Expiry = node.Context.Deadlines.After(TimeSpan.FromMilliseconds(remainingMs)).UnsafeRegister(_ => Remove(block), null);
        return block;
    }

    void Count(Block block, int bytes)
    {
        lock (_gate)
            if (_blocks.GetValueOrDefault(block.Key) == block) (block.Bytes, _bytes) = (block.Bytes + bytes, _bytes + bytes);
    }

    void Remove(Block block)
    {
        block.Expiry.Unregister();
        lock (_gate)
            if (_blocks.GetValueOrDefault(block.Key) == block && _blocks.Remove(block.Key)) _bytes -= block.Bytes;
    }

    async ValueTask<BlockReply> StepAsync(Block block, BlockRequest request, LinkPeer from)
    {
        var reply = new BlockReply();
        if (request.Item is { } item)
        {
            (reply.Item, reply.Rejection) = await block.Scope.UseAsync(item, CancellationToken.None).ConfigureAwait(false);
        }
        else
        {
            // The call continues under this node's name, so it must keep nothing that only nodes may claim.
            var call = request.Call.Call;
            (call.Session, call.Tick, call.UsesNumber) = (null, null, false);
            if (!from.RunsGrains) request.Call.Call = CheckedCall.Strip(call, Proto.MessageHeader.Empty);
            reply.Reply = await block.Scope.CallAsync(request.Call, CancellationToken.None).ConfigureAwait(false);
        }

        Count(block, reply.CalculateSize());
        return reply;
    }

    async ValueTask<BlockReply> EndAsync(Block block, BlockRequest request)
    {
        var commit = new AttemptCommit(node, block.Scope.Attempt, block.Scope.Close(), AnchorOf(request)) { HasReservations = block.Scope.IsRetry };
        var end = await commit.RunAsync(request.Commit ? Committed : null).ConfigureAwait(false);
        Remove(block);
        return ReplyOf(end);
    }

    /// <summary>Consumes the sequence number of a commit whose block is gone, so that it has either committed already or never will.</summary>
    async ValueTask<BlockReply> CloseAsync(PartitionReplica replica, BlockRequest request)
    {
        var nothing = new TransactionCommand { Commit = new CommitPoint() };
        var (stored, failure, _) = await node.Shares.ProposeAsync(replica, nothing, AnchorOf(request)).ConfigureAwait(false);
        failure = node.Shares.Conclude(nothing, stored, failure);
        await node.YieldAsync();
        return failure is null ? ReplyOf(new AttemptEnd(null, Stored: stored)) : new BlockReply { Failure = failure };
    }

    static BlockReply ReplyOf(AttemptEnd end) => end switch
    {
        { IsInDoubt: true } => new BlockReply { Failure = end.Failure },
        { Stored.PartReply.IsEmpty: true } => Lost(),
        _ => new BlockReply { Rejection = end.Failure, Retry = end.Retries },
    };

    static CommitAnchor AnchorOf(BlockRequest request) => new(request.Anchor, request.Session, request.Attempt);

    static BlockReply Lost() => new() { Rejection = TransactionFailures.Conflict("its node has changed, or it has expired"), Retry = true };

    sealed class Block((ulong, ulong) key, TransactionScope scope)
    {
        public (ulong, ulong) Key => key;

        public TransactionScope Scope => scope;

        /// <summary>Gets the reply of each step, for its retries.</summary>
        public Dictionary<(ulong Session, ulong Sequence), Task<BlockReply>> Steps { get; } = [];

        public CancellationTokenRegistration Expiry { get; set; }

        public bool IsEnding { get; set; }

        public long Bytes { get; set; }
    }
}
