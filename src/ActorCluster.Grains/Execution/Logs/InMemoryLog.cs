using ActorCluster.Grains.Model;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Grains.Execution;

/// <summary>The log of an <see cref="InMemoryGrain"/>. It uses the partition's log for sends, reminders and collections.</summary>
/// <remarks>
/// Calls without a log entry do not keep their session alive. A caller would retry a call whose session has expired in a new one, although the
/// handler has changed the grain's fields, so such a call proceeds without its session.
/// </remarks>
sealed class InMemoryLog(IGrainLog partition, InMemoryGrain grain) : IGrainLog
{
    /// <summary>Returns the log that a grain uses.</summary>
    public static IGrainLog For(ReplicatedGrain grain, IGrainLog partition) =>
        grain is InMemoryGrain { Form: GrainForm.InMemory } memory ? new InMemoryLog(partition, memory) : partition;

    public bool NeedsConfirmation { get; } = !grain.SkipsQuorumCheck;

    public void Committed(TurnEffects effects) => partition.Committed(effects);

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
}
