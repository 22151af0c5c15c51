using ActorCluster.Calls;
using ActorCluster.Grains.Model;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>Has the partition of a grain store the run of a call under its idempotency key. This class is thread-safe.</summary>
sealed class KeyedRunRecord(ReplicatedGrain grain, GrainCaller caller, SessionRef keyed, KeyedRun run) : IRunRecord
{
    readonly Lock _gate = new();
    Task<Failure?>? _begun;

    public Task<Failure?> BeginAsync()
    {
        lock (_gate)
        {
            if (_begun is null or { IsCompleted: true, Result: not null }) _begun = StoreAsync(run, hasFailed: false);
            return _begun.IsCompleted ? _begun : _begun.JoinAsync();
        }
    }

    /// <summary>If that fails, the partition has lost its leader, and the retry meets what any lost run leaves.</summary>
    public Task EndAsync(ByteString lateCalls) => _begun is null || lateCalls.Equals(run.LateCalls)
        ? Task.CompletedTask
        : StoreAsync(new KeyedRun(run) { LateCalls = lateCalls }, hasFailed: true);

    async Task<Failure?> StoreAsync(KeyedRun stored, bool hasFailed)
    {
        // The record is none of the handler's effects.
        CallScope.Leave();
        var record = new RecordRun { Id = IdempotencyTable.RunIdOf(keyed), Run = stored, HasFailed = hasFailed };
        var start = new RecordStart { Kind = grain.Kind, Identity = grain.Identity, Keyed = record };
        return await caller.RecordStartAsync(start, CancellationToken.None).ConfigureAwait(false);
    }
}
