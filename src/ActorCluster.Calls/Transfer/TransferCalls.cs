using System.Collections.Concurrent;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Calls.Transfer;

/// <summary>Sends the requests of one export or import, and follows splits and merges.</summary>
sealed class TransferCalls(PartitionCaller caller, Func<Failure, Exception> exceptionOf, string kind)
{
    /// <summary>The pause before the partition map is read again, after a split or a merge.</summary>
    static readonly TimeSpan MapPause = TimeSpan.FromMilliseconds(50);

    public string Kind => kind;

    /// <summary>Gets whether the requests are sent on behalf of a caller other than an operator.</summary>
    public bool IsRestricted { get; init; }

    /// <summary>Gets or sets the time of the backup that the grains come from, or 0.</summary>
    public ulong RewindsToMs { get; set; }

    /// <summary>Gets or sets what the audit log says about a rewind.</summary>
    public string RewindNote { get; set; } = "";

    /// <inheritdoc cref="ImportBatch.RewindOutcome"/>
    public string RewindOutcome { get; set; } = "";

    public ulong NewId() => caller.DrawNumber() | 1;

    public async Task<IReadOnlyList<PartitionRange>> PartitionsAsync(CancellationToken ct)
    {
        using var deadline = caller.InTime(ct);
        var (partitions, failure) = await caller.AllAsync(deadline.Token).ConfigureAwait(false);
        return failure is null ? partitions : throw ExceptionOf(failure, ct);
    }

    /// <summary>Reads a page from the partition that owns its first hash.</summary>
    /// <returns>The page, and the last hash that it covers, which is lower than the requested one after a split.</returns>
    public async Task<(TransferReply Reply, ulong LastHash)> ReadAsync(ExportPage page, CancellationToken ct)
    {
        using var deadline = caller.InTime(ct);
        while (true)
        {
            var owner = (await PartitionsAsync(ct).ConfigureAwait(false)).First(range => range.LastHash >= page.FirstHash);
            var owned = new ExportPage(page) { Partition = owner.Partition, LastHash = Math.Min(owner.LastHash, page.LastHash) };
            var request = RequestOf("", Effect.Harmless, () => new() { Page = owned }) with { Partition = owner.Partition };
            var (response, failure) = await caller.CallAsync(request, deadline.Token).ConfigureAwait(false);
            if (failure is null) return (response!.TransferReply, owned.LastHash);
            if (failure.Code != ErrorCode.WrongPartition || deadline.IsCancellationRequested) throw ExceptionOf(failure, ct);
            await Task.Delay(MapPause, caller.Time, ct).ConfigureAwait(false);
        }
    }

    public Task<TransferReply> ReadAsync(ExportPart part, CancellationToken ct) =>
        CallAsync(RequestOf(part.Identity, Effect.Harmless, () => new() { Part = part }), ct);

    /// <summary>Returns a grain with its state as JSON, if a node can convert it.</summary>
    public async Task<TransferGrain> DescribeAsync(TransferGrain grain, CancellationToken ct)
    {
        var request = RequestOf(grain.Identity, Effect.Harmless, () => new() { Describe = new() { Grains = { grain } } });
        return (await CallAsync(request, ct).ConfigureAwait(false)).Grains[0];
    }

    /// <summary>Checks or writes grains with distinct identities, in concurrent batches, and returns a verdict for each.</summary>
    public async Task<ImportVerdict[]> ImportAsync(IReadOnlyList<TransferGrain> grains, bool replaces, bool writes, CancellationToken ct)
    {
        var verdicts = new ImportVerdict[grains.Count];
        // A batch is routed by its first grain, so every round settles at least that one.
        for (var open = Enumerable.Range(0, grains.Count).ToList(); open.Count > 0; open.RemoveAll(i => verdicts[i].Status != ImportStatus.Moved))
        {
            var ends = (await PartitionsAsync(ct).ConfigureAwait(false)).Select(range => range.LastHash).ToArray();
            var batches = open
                .GroupBy(i => Array.BinarySearch(ends, StableHash.Of(grains[i].Identity)))
                .SelectMany(indexes => TransferSizes.Batches(indexes, i => TransferSizes.Of(grains[i])));
            await SendConcurrentlyAsync(batches, async indexes =>
            {
                ct.ThrowIfCancellationRequested();
                var batch = new ImportBatch { RewindsToMs = RewindsToMs, RewindNote = RewindNote, RewindOutcome = RewindOutcome };
                batch.Grains.Add(indexes.Select(i => grains[i]));

                batch.Replaces = replaces;
                var request = writes
                    ? RequestOf(batch.Grains[0].Identity, Effect.Once, () => new() { Write = batch })
                    : RequestOf(batch.Grains[0].Identity, Effect.Harmless, () => new() { Check = batch });
                var reply = await CallAsync(request, ct).ConfigureAwait(false);
                for (var i = 0; i < indexes.Count; i++) verdicts[indexes[i]] = reply.Verdicts[i];
            }).ConfigureAwait(false);
        }

        return verdicts;
    }

    /// <summary>Sends batches until one fails. <see cref="Parallel"/> would start them on the thread pool, which a simulation cannot use.</summary>
    static Task SendConcurrentlyAsync<T>(IEnumerable<T> batches, Func<T, Task> send)
    {
        var unsent = new ConcurrentQueue<T>(batches);
        return Task.WhenAll(Enumerable.Range(0, TransferLimits.Concurrency).Select(async _ =>
        {
            try
            {
                while (unsent.TryDequeue(out var batch)) await send(batch).ConfigureAwait(false);
            }
            catch
            {
                unsent.Clear();
                throw;
            }
        }));
    }

    async Task<TransferReply> CallAsync(PartitionRequest request, CancellationToken ct)
    {
        var (response, failure) = await caller.CallInTimeAsync(request, ct).ConfigureAwait(false);
        return failure is null ? response!.TransferReply : throw ExceptionOf(failure, ct);
    }

    /// <summary>A batch takes longer than a call, and an early retry would only add to the leader's work.</summary>
    PartitionRequest RequestOf(string identity, Effect effect, Func<TransferRequest> create) => new(identity, effect, session =>
    {
        var request = create();
        (request.Kind, request.Session, request.Restricted) = (kind, session, IsRestricted);
        return new LinkMessage { TransferRequest = request };
    })
    {
        AttemptTimeout = 4 * caller.AttemptTimeout,
        OnlyReads = effect == Effect.Harmless,
    };

    public Exception ExceptionOf(Failure failure, CancellationToken ct) =>
        ct.IsCancellationRequested ? new OperationCanceledException(ct) : exceptionOf(failure);
}
