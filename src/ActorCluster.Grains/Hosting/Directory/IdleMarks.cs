using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Hosting;

/// <summary>Commits changes to the marks from which the time to live of grains counts.</summary>
static class IdleMarks
{
    /// <summary>
    /// Reads a grain for an activation, after removing its mark if it has one. This also happens while the kind has no time to live, so that an old
    /// mark deletes nothing when the setting returns.
    /// </summary>
    public static async ValueTask<((StoredGrain Grain, T Other) Value, Failure? Failure)> ReadForUseAsync<T>(
        this PartitionReplica replica, string kind, string identity, Func<PartitionStateMachine, (StoredGrain, T)> read, CancellationToken deadline)
    {
        while (true)
        {
            var ((grain, other), failure) = await replica.ReadAsync(identity, read, deadline);
            if (failure is not null || grain.IdleSinceMs == 0) return ((grain, other), failure);
            // The grain may be deleted before this command is applied, so it is read again.
            if (await CommitAsync(replica, kind, new ExpiryCommand { Used = { identity } }, deadline) is { Failure: { } failed })
                return (default, Failures.NotExecuted(failed.Code, failed.Message));
        }
    }

    public static async ValueTask<(long Deleted, Failure? Failure)> CommitAsync(
        PartitionReplica replica, string kind, ExpiryCommand command, CancellationToken deadline)
    {
        var entry = Commands.Of(GrainStatePart.PartName, new GrainCommand { Kind = kind, Expiry = command }.Serialize(), null, 0, replica.NowMs);
        var (reply, failure, _) = await replica.ProposeWithIndexAsync(entry, deadline);
        return (reply?.Number ?? 0, reply?.Failure ?? failure);
    }
}
