using ActorCluster.Calls;
using ActorCluster.Grains.Actors;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Grains.InMemory;

/// <summary>
/// The log of an <see cref="InMemoryGrain"/>. It keeps replies in memory, and uses the partition's log for sends, reminders and collections.
/// </summary>
/// <remarks>
/// Calls without a log entry do not keep their session alive. A caller would retry a call whose session has expired in a new one, although the
/// handler has changed the grain's fields, so such a call proceeds without its session.
/// </remarks>
sealed class InMemoryLog(IGrainLog partition, bool skipsQuorumCheck) : IGrainLog
{
    readonly RecentReplies _replies = new();

    /// <summary>Returns the log that a grain uses.</summary>
    public static IGrainLog For(ReplicatedGrain grain, IGrainLog partition) =>
        grain is InMemoryGrain memory ? new InMemoryLog(partition, memory.SkipsQuorumCheck) : partition;

    /// <summary>Prepares a call that has arrived. It returns the reply if the call must not run.</summary>
    /// <param name="call">The call.</param>
    /// <param name="isConfirmed">Whether a majority has confirmed the activation since the call arrived at this node.</param>
    public CallResponse? Accept(GrainTurnCall call, bool isConfirmed)
    {
        var request = call.Request;
        if (request.Call?.Transaction is not null)
        {
            return CallResponse.Of(TransactionFailures.Invalid(
                $"{request.MessageType} belongs to an in-memory grain, which a transaction cannot roll back; use Send, or derive from Grain<T>"));
        }

        call.NeedsConfirmation = !isConfirmed && !skipsQuorumCheck;
        if (call.Handler.IsReadOnly) return null;
        call.Memory = this;
        return SessionOf(request) is { } session && _replies.Find(session, request.Hash, request.Call!.Repeated) is { } reply
            ? new CallResponse(reply, null)
            : null;
    }

    /// <summary>Stores and returns the reply to a call whose handler has started, and may therefore have changed the grain's fields.</summary>
    public CallResponse Record(GrainRequest request, CallResponse answer)
    {
        answer.Reply.WroteNothing = false;
        if (SessionOf(request) is not { } session || answer.IsActivationGone) return answer;
        if (answer.Reply.Failure is { Outcome: OutcomeKind.NotExecuted } failure)
            answer = CallResponse.Of(new Failure(failure) { Outcome = OutcomeKind.Unknown });
        _replies.Add(session, request.Hash, answer.Reply);
        return answer;
    }

    public async ValueTask<(CommandReply? Reply, Failure? Failure, ulong Index)> CommitAsync(
        GrainCommand turn, SessionRef? session, ulong hash, CancellationToken deadline)
    {
        var result = await partition.CommitAsync(turn, session, hash, deadline).ConfigureAwait(false);
        return SessionTable.IsUnknownSession(result.Reply?.Failure ?? result.Failure)
            ? await partition.CommitAsync(turn, null, 0, deadline).ConfigureAwait(false)
            : result;
    }

    public async ValueTask<(GrainVersionRead Value, Failure? Failure)> ReadVersionAsync(SessionRef? session, ulong hash, CancellationToken deadline)
    {
        var (read, failure) = await partition.ReadVersionAsync(session, hash, deadline).ConfigureAwait(false);
        return (SessionTable.IsUnknownSession(read.Stored?.Failure) ? read with { Stored = null } : read, failure);
    }

    /// <summary>The partition itself stores the replies to messages from an outbox and to calls with an idempotency key.</summary>
    static SessionRef? SessionOf(GrainRequest request) => request.Call is { UsesNumber: false } ? request.Session : null;
}
