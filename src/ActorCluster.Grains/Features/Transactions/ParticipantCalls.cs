using ActorCluster.Calls;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Grains.Features.Transactions;

/// <summary>
/// Sends the grain calls inside transactions. Their holds recognize retries, and the log never sees them, so they carry a random number instead of
/// using a session. This class is thread-safe.
/// </summary>
sealed class ParticipantCalls(NodeTransactions node, GrainService grains)
{
    /// <summary>Sends a call straight to the known leader, and retries it if that fails.</summary>
    public async ValueTask<GrainReply> CallAsync(CallGrain request, long expiresMs, CancellationToken ct)
    {
        var (local, call) = (node.Context, request.Call);
        call.PatienceMs = (uint)Math.Max(1, expiresMs - local.NowMs);
        if (!ct.CanBeCanceled) ct = local.Deadlines.After(TimeSpan.FromMilliseconds(call.PatienceMs));
        var message = new LinkMessage { GrainRequest = request, TimeLeftMs = call.PatienceMs };
        // On this node, the steps of the called grain would otherwise resume in the scheduler or the context of the calling one.
        if (TaskScheduler.Current != TaskScheduler.Default) await GrainContext.SliceEndedAsync().ConfigureAwait(false);
        SynchronizationContext.SetSynchronizationContext(null);
        if (grains.Workers.Has(request.Kind)) return await grains.CallAsync(message, cancellation: ct).ConfigureAwait(false);
        call.Session = new SessionRef { SessionId = (node.Caller.DrawNumber() >> 1) | 1, Sequence = 1, LowestPending = 1 };
        if (ct.IsCancellationRequested || node.LeaderOf(request.Identity) is not { } leader)
            return await RetryAsync(request, mayBeRunning: false, ct).ConfigureAwait(false);
        var reply = (await local.Links.AskAsync(leader, message, node.Caller.AttemptTimeout, ct).ConfigureAwait(false)).Message?.GrainReply;
        if (leader == local.State.Address) await node.YieldAsync();
        return reply is not null && (reply.Failure is null || !Failures.IsTransient(reply.Failure.Code))
            ? reply
            : await RetryAsync(request, mayBeRunning: reply?.Failure.Outcome != OutcomeKind.NotExecuted, ct).ConfigureAwait(false);
    }

    /// <summary>Aborts an attempt on the node of a grain that has not replied to it.</summary>
    public void AbortAt(ulong attempt, CallGrain target)
    {
        if (grains.Workers.Has(target.Kind)) return;
        var abort = new GrainCall { MessageType = target.Call.MessageType, Transaction = new TransactionContext { Attempt = attempt, Abort = true } };
        _ = node.Caller.CallAsync(RequestOf(target, abort, Effect.Harmless), CancellationToken.None).AsTask();
    }

    async ValueTask<GrainReply> RetryAsync(CallGrain request, bool mayBeRunning, CancellationToken ct)
    {
        var retry = RequestOf(request, new GrainCall(request.Call) { Repeated = mayBeRunning }, Effect.Numbered);
        var (response, failure) = await node.Caller.CallAsync(retry, ct).ConfigureAwait(false);
        await node.YieldAsync();
        return response?.GrainReply ?? new GrainReply { Failure = mayBeRunning ? new Failure(failure) { Outcome = OutcomeKind.Unknown } : failure };
    }

    static PartitionRequest RequestOf(CallGrain target, GrainCall call, Effect effect) => new(target.Identity, effect, _ => new LinkMessage
    {
        GrainRequest = new CallGrain { Kind = target.Kind, Identity = target.Identity, Call = call.Clone() },
    });
}
