using ActorCluster.Calls;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>
/// Has the partition of a grain store the late calls of a message or a tick that has failed. The sender stores them too, but the reply never reaches
/// it if its own leader changes. This class is thread-safe.
/// </summary>
sealed class FailedDeliveryRecord(string kind, string identity, GrainCall call, GrainCaller caller) : IRunRecord
{
    static readonly Task<Failure?> Begun = Task.FromResult<Failure?>(null);

    /// <summary>A delivery has the same ID in every attempt, so nothing must be stored before it fails.</summary>
    public Task<Failure?> BeginAsync() => Begun;

    /// <summary>If that fails, only the reply carries the late calls.</summary>
    public async Task EndAsync(ByteString lateCalls)
    {
        if (lateCalls.Equals(call.LateCalls)) return;

        // The record is none of the handler's effects.
        CallScope.Leave();
        var id = IdempotencyTable.RunIdOf(TurnIds.KeyOfDelivery(kind, identity, call));
        var record = new RecordRun { Id = id, Run = new KeyedRun { LateCalls = lateCalls }, HasFailed = true };
        var start = new RecordStart { Kind = kind, Identity = identity, Keyed = record };
        await caller.RecordStartAsync(start, CancellationToken.None).ConfigureAwait(false);
    }
}
