using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Hosting;

/// <summary>Keeps all attempts of a transaction from activating or calling a grain that was erased after the transaction began.</summary>
static class ErasureFence
{
    /// <summary>Returns whether a call needs <see cref="CheckAsync"/>. A new leader may not have applied the last erasure yet.</summary>
    public static bool MayApply(GrainCall call, PartitionReplica replica) => call.Transaction is { } transaction
        && (!replica.Group.Status.LeaderReady || transaction.BeganTicks < replica.Part<GrainStatePart>().ErasureTimes.LastTicks);

    /// <summary>Returns why a call in a transaction is rejected, or null.</summary>
    public static async ValueTask<Failure?> CheckAsync(CallGrain request, PartitionReplica replica, CancellationToken deadline)
    {
        var (ticks, failure) = await replica.ReadAsync(
            request.Identity, machine => machine.Part<GrainStatePart>().ErasureTimes.Find(request.Kind, request.Identity), deadline);
        return request.Call.Transaction.BeganTicks < ticks
            ? Failures.NotExecuted(ErrorCode.Refused, $"a grain of kind '{request.Kind}' was erased during the transaction")
            : failure;
    }
}
