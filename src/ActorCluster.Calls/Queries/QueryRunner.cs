using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using static ActorCluster.Protocol.Grains.GrainQuerySpec.Types;

namespace ActorCluster.Calls.Queries;

/// <summary>
/// Executes one page of a query in rounds of requests. A round that meets a split or a merge is retried with the new partition map, and any other
/// failure of a partition fails the page, so results are never partial.
/// </summary>
sealed class QueryRunner(PartitionCaller caller, GrainQuerySpec query, Func<Failure, Exception> exceptionOf, CancellationToken deadline)
{
    /// <summary>The maximum number of rounds that may stop early in one page.</summary>
    const int MaxRounds = 4;

    /// <summary>A short page gets another round only while it has examined fewer rows than this.</summary>
    const int MaxExaminedToRefill = 10_000;

    /// <summary>The number of partitions that count concurrently. Each one can add a position to the continuation token.</summary>
    const int CountingPartitions = 4;

    /// <summary>A partition counts its grains to report the progress of a build, which takes longer than other attempts.</summary>
    static readonly TimeSpan ProgressTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The current partition map.</summary>
    IReadOnlyList<PartitionRange> _partitions = [];
    bool _isKindKnown;

    public static async Task<GrainQueryResult> RunAsync(
        PartitionCaller caller, GrainQuerySpec query, string? after, Func<Failure, Exception> exceptionOf, CancellationToken ct)
    {
        if (QueryRules.Check(query) is { } invalid) throw exceptionOf(invalid);
        var slices = QueryCursor.Read(query, after)
            ?? throw exceptionOf(QueryRules.Invalid("after is not a continuation token of this query; pass the previous page's next unchanged"));
        using var deadline = caller.InTime(ct);
        var runner = new QueryRunner(caller, query, exceptionOf, deadline.Token);
        var result = await runner.RunAsync(slices).ConfigureAwait(false);
        return runner._isKindKnown || !string.IsNullOrEmpty(after) ? result : throw exceptionOf(
            Failures.NotExecuted(ErrorCode.UnknownKind, $"no node has kind '{Printable.Of(query.Kind)}', and no grain of it is stored"));
    }

    async Task<GrainQueryResult> RunAsync(List<GrainQuerySlice> slices)
    {
        await ReadMapAsync().ConfigureAwait(false);
        if (query.Operation == Operation.List) return await ListAsync(slices[0]).ConfigureAwait(false);
        if (query.Operation == Operation.Count) return await CountAsync(slices).ConfigureAwait(false);
        var replies = await RoundAsync(() => CallEachAsync(Divide(slices))).ConfigureAwait(false);
        return new() { Indexes = QueryMerge.ProgressOf(Succeeded(replies)) };
    }

    async Task<GrainQueryResult> ListAsync(GrainQuerySlice slice)
    {
        using var memory = caller.Reads is { } share ? new MemoryReservation(share) : null;
        if (memory is not null && await memory.WaitAsync(BytesToReserve(), deadline).ConfigureAwait(false) is { } busy) throw exceptionOf(busy);

        var result = new GrainQueryResult();
        var (page, room) = (result.Grains, (long)QueryRules.MaxPageBytes);
        for (var round = 0; round < MaxRounds && result.Examined < MaxExaminedToRefill && page.Count < query.Limit && room > 0; round++)
        {
            var merged = QueryMerge.Combine(await ReadOneIndexAsync(slice).ConfigureAwait(false), query.Descending, query.Limit - page.Count, room);
            slice = new(slice) { Index = merged.Index, After = merged.StoppedAt };
            result.Examined += (long)merged.Examined;
            page.AddRange(merged.Grains.Where(grain => !grain.IsDeferred));
            if (merged.Grains is [.., { IsDeferred: true } deferred]) page.AddRange(await FetchAsync(deferred, slice).ConfigureAwait(false));
            if (merged.StoppedAt.IsEmpty) return result;
            room = QueryRules.MaxPageBytes - QueryMerge.SizeOf(page);
        }

        result.Next = QueryCursor.Write(query, [slice]);
        return result;
    }

    /// <summary>A list of states holds its page, the replies of one round, and one deferred state.</summary>
    long BytesToReserve() => QueryRules.MaxPageBytes + (query.StateForm == StateForm.Omitted
        ? 0
        : _partitions.Sum(range => QueryRequests.AllowanceOf(range.FirstHash, range.LastHash)) + Limits.MaxValueBytes);

    /// <summary>Reads a grain with its state. The result is empty if the grain has since stopped matching, or has moved in the index.</summary>
    async Task<IEnumerable<FoundGrain>> FetchAsync(FoundGrain deferred, GrainQuerySlice slice)
    {
        var (hash, start) = (StableHash.Of(deferred.Identity), QueryMerge.Before(deferred.Position, query.Descending));
        var replies = await RoundAsync(async () =>
        {
            var (partition, part) = Divide([new(slice) { After = start }]).First(part => part.Slice.LastHash >= hash);
            var request = new GrainQueryRequest { Partition = partition, Slice = part, Query = new(query) { Limit = 1 }, MaxBytes = 1 };
            return [await CallAsync(request).ConfigureAwait(false)];
        }).ConfigureAwait(false);
        return Succeeded(replies)[0].Grains.Where(grain => grain.Position == deferred.Position);
    }

    /// <summary>Positions compare only within one index, but partitions choose different indexes while only some have built a new one.</summary>
    async Task<GrainQueryReply[]> ReadOneIndexAsync(GrainQuerySlice slice)
    {
        var replies = Succeeded(await RoundAsync(() => CallNodesAsync(slice)).ConfigureAwait(false));
        var chosen = replies.Select(reply => reply.Index).Distinct().ToList();
        if (chosen.Count == 1) return replies;
        foreach (var index in chosen)
        {
            replies = await RoundAsync(() => CallNodesAsync(new(slice) { Index = index })).ConfigureAwait(false);
            if (replies.All(reply => reply.Failure is null)) break;
        }

        return Succeeded(replies);
    }

    async Task<GrainQueryResult> CountAsync(List<GrainQuerySlice> slices)
    {
        var result = new GrainQueryResult();
        for (var rounds = 0; rounds < MaxRounds && slices.Count > 0;)
        {
            var replies = Succeeded(await RoundAsync(() => CallEachAsync(Divide(slices).Take(CountingPartitions))).ConfigureAwait(false));
            result.Count += replies.Sum(reply => (long)reply.Count);
            var counted = Divide(slices)
                .Zip(replies, (part, reply) => new GrainQuerySlice(part.Slice) { Index = reply.Index, After = reply.StoppedAt }).ToList();
            var last = counted[^1].LastHash;
            counted.RemoveAll(slice => slice.After.IsEmpty);
            if (counted.Count > 0) rounds++;
            var later = slices.Where(slice => slice.LastHash > last).Select(slice => QueryRequests.Within(slice, last + 1, ulong.MaxValue));
            slices = [.. counted, .. later];
        }

        result.Next = QueryCursor.Write(query, slices);
        return result;
    }

    /// <summary>Sends requests, and sends them again for the new partition map if any of them meets a split or a merge.</summary>
    async Task<GrainQueryReply[]> RoundAsync(Func<Task<GrainQueryReply[]>> send)
    {
        while (true)
        {
            var replies = await send().ConfigureAwait(false);
            _isKindKnown |= replies.Any(reply => reply.KnowsKind);
            if (deadline.IsCancellationRequested || replies.All(reply => reply.Failure?.Code != ErrorCode.WrongPartition)) return replies;
            await Task.Delay(KeyPages.Pause, caller.Time, CancellationToken.None).ConfigureAwait(false);
            await ReadMapAsync().ConfigureAwait(false);
        }
    }

    IEnumerable<(uint Partition, GrainQuerySlice Slice)> Divide(List<GrainQuerySlice> slices) =>
        from slice in slices
        from range in _partitions
        where QueryRequests.Overlap(slice, range)
        select (range.Partition, QueryRequests.Within(slice, range.FirstHash, range.LastHash));

    Task<GrainQueryReply[]> CallEachAsync(IEnumerable<(uint Partition, GrainQuerySlice Slice)> parts) =>
        Task.WhenAll(parts.Select(part => CallAsync(QueryRequests.For(query, pageLimit: 0, part.Partition, part.Slice))));

    Task<GrainQueryReply[]> CallNodesAsync(GrainQuerySlice slice) => ListPartsAsync(QueryRequests.ByNode(query, slice, _partitions));

    async Task<GrainQueryReply[]> ListPartsAsync(IEnumerable<GrainQueryRequest> requests) =>
        [.. (await Task.WhenAll(requests.Select(ListPartAsync)).ConfigureAwait(false)).SelectMany(replies => replies)];

    /// <summary>A partition that the reply leaves out gets a request of its own, which finds its leader or reports its failure.</summary>
    async Task<GrainQueryReply[]> ListPartAsync(GrainQueryRequest request)
    {
        var reply = await CallAsync(request).ConfigureAwait(false);
        if (reply.Failure is not null) return [reply];
        var included = reply.IncludesOthers;

        // The allowance of the missing partitions passes to their own requests, so this reply must not keep it.
        reply = QueryMerge.Fit([reply], request, QueryRequests.AllowanceOf(request, Includes));
        var missing = Enumerable.Range(0, request.OtherPartitions.Count).Where(other => !Includes(other));
        return [reply, .. await ListPartsAsync(missing.Select(other => QueryRequests.ForOther(request, other))).ConfigureAwait(false)];

        bool Includes(int other) => other < included.Count && included[other];
    }

    async Task<GrainQueryReply> CallAsync(GrainQueryRequest request)
    {
        // A leader confirms the reads of all its partitions together, whereas a follower sends a message for each.
        var effect = request.OtherPartitions.Count > 0 ? Effect.Harmless : Effect.None;
        var call = new PartitionRequest("", effect, _ => new LinkMessage { GrainQueryRequest = request })
        {
            Partition = request.Partition,
            OnlyReads = true,
            AttemptTimeout = query.Operation == Operation.Indexes ? ProgressTimeout : null,
        };
        var (response, failure) = await caller.CallAsync(call, deadline).ConfigureAwait(false);
        return failure is null ? response!.GrainQueryReply : new GrainQueryReply { Failure = failure };
    }

    async Task ReadMapAsync()
    {
        (_partitions, var failure) = await caller.AllAsync(deadline).ConfigureAwait(false);
        if (failure is not null) throw exceptionOf(failure);
    }

    GrainQueryReply[] Succeeded(GrainQueryReply[] replies) =>
        Array.Find(replies, reply => reply.Failure is not null) is { } failed ? throw exceptionOf(failed.Failure) : replies;
}
