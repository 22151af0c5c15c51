using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Grains.Execution;

/// <summary>The log of a kind's workers for the sessions of one partition. It has nothing to confirm, and rejects every change.</summary>
sealed class WorkerLog : IGrainLog
{
    /// <summary>Gets the replies that the workers share, because a retry can reach another one.</summary>
    public RecentReplies Replies { get; } = new();

    public bool NeedsConfirmation => false;

    /// <summary>The entry of a sent message that changed nothing only consumes a sequence number, which a worker does not record.</summary>
    public ValueTask<(CommandReply? Reply, Failure? Failure, ulong Index)> CommitAsync(
        GrainCommand turn, SessionRef? session, ulong hash, CancellationToken deadline)
    {
        var version = turn.BaseVersion + 1;
        if (!turn.HasState && turn.Effects.CalculateSize() == 0) return new((new CommandReply { Version = version }, null, version));
        var error = $"{turn.Kind}/{turn.Identity}: a stateless worker cannot change state, send messages or set reminders";
        return new((null, Failures.NotExecuted(ErrorCode.GrainFailed, error), 0));
    }

    public ValueTask<(GrainVersionRead Value, Failure? Failure)> ReadVersionAsync(SessionRef? session, ulong hash, CancellationToken deadline) =>
        default;
}
