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
sealed class InMemoryLog(IGrainLog partition, InMemoryGrain grain, InMemoryRecords nested) : IGrainLog
{
    readonly RecentReplies _replies = new();

    /// <summary>Returns the log that a grain uses.</summary>
    public static IGrainLog For(ReplicatedGrain grain, IGrainLog partition, InMemoryRecords nested) =>
        grain is InMemoryGrain { Options.Workers: 0 } memory ? new InMemoryLog(partition, memory, nested) : partition;

    public bool NeedsConfirmation => !grain.SkipsQuorumCheck;

    public void Committed(TurnEffects effects) => partition.Committed(effects);

    public GrainReply? FindReply(GrainRequest request)
    {
        if (request.Handler.IsReadOnly) return null;
        if (NestedOf(request) is { } call && nested.Replay(grain.FirstEpoch, call) is { } first) return first;
        return SessionOf(request) is { } session ? _replies.Find(session, request.Hash, request.Call is { Repeated: true }) : null;
    }

    /// <summary>Stores and returns the reply to a call whose handler has started, and may therefore have changed the grain's fields.</summary>
    public CallResponse Remember(GrainRequest request, CallResponse answer)
    {
        answer.Reply.WroteNothing = false;
        if (NestedOf(request) is { } call) answer = answer with { Reply = nested.Add(grain.FirstEpoch, call, answer.Reply) };
        if (SessionOf(request) is not { } session || answer.IsActivationGone) return answer;
        if (answer.Reply.Failure is { Outcome: OutcomeKind.NotExecuted } failure)
            answer = new(new GrainReply(answer.Reply) { Failure = new Failure(failure) { Outcome = OutcomeKind.Unknown } }, null);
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

    static NestedRequest? NestedOf(GrainRequest request) => request.Call is { Transaction: null } ? request.Call.Nested : null;

    /// <summary>The partition itself stores the replies to messages from an outbox and to calls with an idempotency key.</summary>
    static SessionRef? SessionOf(GrainRequest request) => request.Call is { UsesNumber: false } ? request.Session : null;
}
