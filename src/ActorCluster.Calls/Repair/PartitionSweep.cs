using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Calls;

/// <summary>Sends a repair request that is safe to retry to the leader of every partition, and follows splits and merges.</summary>
sealed class PartitionSweep(PartitionCaller caller, TimeSpan attemptTimeout, Func<Failure, Exception> exceptionOf)
{
    const int Concurrency = 16;

    /// <summary>The pause before a request is retried, or before the partition map is read again.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>Returns the replies, whose scopes cover all hashes.</summary>
    public Task<List<(PartitionScope Scope, RepairReply Reply)>> SendAsync(RepairRequest request, CancellationToken ct) =>
        SendAsync(request, 0, ulong.MaxValue, ct);

    /// <summary>Returns the replies of the partitions that own a range of hashes.</summary>
    public async Task<List<(PartitionScope Scope, RepairReply Reply)>> SendAsync(RepairRequest request, ulong first, ulong last, CancellationToken ct)
    {
        var replies = new List<(PartitionScope, RepairReply)>();
        var began = caller.Time.GetTimestamp();
        for (List<PartitionScope> open = [new() { FirstHash = first, LastHash = last }]; open.Count > 0;)
        {
            using var deadline = caller.InTime(ct);
            var (partitions, unknown) = await caller.AllAsync(deadline.Token).ConfigureAwait(false);
            if (unknown is not null) throw exceptionOf(unknown);
            var scopes = open.SelectMany(range => partitions.Select(partition => new PartitionScope
            {
                Partition = partition.Partition,
                FirstHash = Math.Max(range.FirstHash, partition.FirstHash),
                LastHash = Math.Min(range.LastHash, partition.LastHash),
            })).Where(scope => scope.FirstHash <= scope.LastHash).ToList();
            open = [];
            foreach (var batch in scopes.Chunk(Concurrency))
            {
                foreach (var (scope, reply) in batch.Zip(await Task.WhenAll(batch.Select(CallAsync)).ConfigureAwait(false)))
                {
                    var mayRetry = caller.Time.GetElapsedTime(began) < caller.RequestTimeout;
                    if (reply.Failure is null) replies.Add((scope, reply));
                    else if (reply.Failure.Code == ErrorCode.WrongPartition && mayRetry) open.Add(scope);
                    else throw exceptionOf(reply.Failure);
                }
            }

            if (open.Count > 0) await Task.Delay(Pause, caller.Time, ct).ConfigureAwait(false);
        }

        return replies;

        async Task<RepairReply> CallAsync(PartitionScope scope)
        {
            var call = new PartitionRequest("", Effect.Harmless, _ => new LinkMessage { RepairRequest = new(request) { Scope = scope } })
            {
                Partition = scope.Partition,
                AttemptTimeout = attemptTimeout,
            };
            var (response, failure) = await caller.CallInTimeAsync(call, ct).ConfigureAwait(false);
            return failure is null ? response!.RepairReply : new RepairReply { Failure = failure };
        }
    }
}
