using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using static ActorCluster.Protocol.Grains.GrainQuerySpec.Types;

namespace ActorCluster.Calls.Queries;

/// <summary>
/// Executes one page of a query in rounds of partition requests. A round that meets a split or a merge is retried with the new partition map, and
/// any other failure of a partition fails the page, so results are never partial.
/// </summary>
sealed class QueryRunner(PartitionCaller caller, GrainQuerySpec query, Func<Failure, Exception> exceptionOf, CancellationToken deadline)
{
    /// <summary>The maximum number of rounds that may stop early in one page.</summary>
    const int MaxRounds = 4;

    /// <summary>A short page gets another round only while it has examined fewer rows than this.</summary>
    const int MaxExaminedToRefill = 10_000;

    /// <summary>The number of partitions that count concurrently. Each one can add a position to the continuation token.</summary>
    const int CountingPartitions = 4;

    const int MinReplyBytes = 16 * 1024;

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
        return new() { Indexes = QueryMerge.ProgressOf(Succeeded(await RoundAsync(slices).ConfigureAwait(false))) };
    }

    async Task<GrainQueryResult> ListAsync(GrainQuerySlice slice)
    {
        using var memory = caller.Reads is { } share ? new MemoryReservation(share) : null;
        var estimate = QueryRules.MaxPageBytes + (query.StateForm == StateForm.Omitted ? 0L : (long)_partitions.Count * Limits.MaxValueBytes);
        if (memory is not null && await memory.WaitAsync(estimate, deadline).ConfigureAwait(false) is { } busy) throw exceptionOf(busy);

        var result = new GrainQueryResult();
        for (var round = 0; round < MaxRounds && result.Examined < MaxExaminedToRefill; round++)
        {
            var replies = await ReadOneIndexAsync(slice).ConfigureAwait(false);
            result.Examined += replies.Sum(reply => (long)reply.Examined);
            var (after, isFull) = QueryMerge.Fill(result.Grains, query, replies);
            if (after is null) return result;
            slice = new(slice) { Index = replies[0].Index, After = after };
            if (isFull) break;
        }

        result.Next = QueryCursor.Write(query, [slice]);
        return result;
    }

    /// <summary>Positions compare only within one index, but partitions choose different indexes while only some have built a new one.</summary>
    async Task<GrainQueryReply[]> ReadOneIndexAsync(GrainQuerySlice slice)
    {
        var replies = Succeeded(await RoundAsync([slice]).ConfigureAwait(false));
        var chosen = replies.Select(reply => reply.Index).Distinct().ToList();
        if (chosen.Count == 1) return replies;
        foreach (var index in chosen)
        {
            replies = await RoundAsync([new(slice) { Index = index }]).ConfigureAwait(false);
            if (replies.All(reply => reply.Failure is null)) break;
        }

        return Succeeded(replies);
    }

    async Task<GrainQueryResult> CountAsync(List<GrainQuerySlice> slices)
    {
        var result = new GrainQueryResult();
        for (var rounds = 0; rounds < MaxRounds && slices.Count > 0;)
        {
            var replies = Succeeded(await RoundAsync(slices, CountingPartitions).ConfigureAwait(false));
            result.Count += replies.Sum(reply => (long)reply.Count);
            var counted = Divide(slices)
                .Zip(replies, (part, reply) => new GrainQuerySlice(part.Slice) { Index = reply.Index, After = reply.StoppedAt }).ToList();
            var last = counted[^1].LastHash;
            counted.RemoveAll(slice => slice.After.IsEmpty);
            if (counted.Count > 0) rounds++;
            slices = [.. counted, .. slices.Where(slice => slice.LastHash > last).Select(slice => Within(slice, last + 1, ulong.MaxValue))];
        }

        result.Next = QueryCursor.Write(query, slices);
        return result;
    }

    /// <returns>One reply for each of the first parts that <see cref="Divide"/> now returns.</returns>
    async Task<GrainQueryReply[]> RoundAsync(List<GrainQuerySlice> slices, int maxParts = int.MaxValue)
    {
        while (true)
        {
            var replies = await Task.WhenAll(Divide(slices).Take(maxParts).Select(CallAsync)).ConfigureAwait(false);
            _isKindKnown |= replies.Any(reply => reply.KnowsKind);
            if (deadline.IsCancellationRequested || replies.All(reply => reply.Failure?.Code != ErrorCode.WrongPartition)) return replies;
            await Task.Delay(KeyPages.Pause, caller.Time, CancellationToken.None).ConfigureAwait(false);
            await ReadMapAsync().ConfigureAwait(false);
        }
    }

    IEnumerable<(uint Partition, GrainQuerySlice Slice)> Divide(List<GrainQuerySlice> slices) =>
        from slice in slices
        from range in _partitions
        where range.FirstHash <= slice.LastHash && range.LastHash >= slice.FirstHash
        select (range.Partition, Within(slice, range.FirstHash, range.LastHash));

    static GrainQuerySlice Within(GrainQuerySlice slice, ulong first, ulong last) =>
        new(slice) { FirstHash = Math.Max(first, slice.FirstHash), LastHash = Math.Min(last, slice.LastHash) };

    async Task<GrainQueryReply> CallAsync((uint Partition, GrainQuerySlice Slice) part)
    {
        // Hashing spreads grains evenly, so a partition rarely has much more than its share of a page.
        var share = (double)(part.Slice.LastHash - part.Slice.FirstHash) / ulong.MaxValue;
        var request = new GrainQueryRequest
        {
            Partition = part.Partition,
            Slice = part.Slice,
            Query = new(query) { Limit = Math.Min(query.Limit, (uint)(1.5 * share * query.Limit) + 4) },
            MaxBytes = (uint)Math.Max(MinReplyBytes, share * QueryRules.MaxPageBytes),
        };
        var call = new PartitionRequest("", Effect.None, _ => new LinkMessage { GrainQueryRequest = request })
        {
            Partition = part.Partition,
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
