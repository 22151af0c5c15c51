using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Calls.Queries;

/// <summary>Merges the replies of partitions. The class is pure.</summary>
static class QueryMerge
{
    static readonly Comparer<ByteString> Ascending = Comparer<ByteString>.Create(static (a, b) => a.Span.SequenceCompareTo(b.Span));
    static readonly Comparer<ByteString> Descending = Comparer<ByteString>.Create(static (a, b) => b.Span.SequenceCompareTo(a.Span));

    /// <summary>
    /// Merges replies from one index, up to the grain that reaches a limit or whose state is deferred. Invariant: no grain is taken from beyond the
    /// first position at which a reply stopped, because its partitions may have more results before that grain.
    /// </summary>
    public static GrainQueryReply Combine(IReadOnlyList<GrainQueryReply> replies, bool descending, long maxGrains, long maxBytes)
    {
        var order = descending ? Descending : Ascending;
        var frontier = replies.Select(reply => reply.StoppedAt).Where(position => !position.IsEmpty).Min(order);
        var merged = new GrainQueryReply { Index = replies[0].Index, StoppedAt = frontier ?? ByteString.Empty };
        foreach (var reply in replies) (merged.Examined, merged.KnowsKind) = (merged.Examined + reply.Examined, merged.KnowsKind || reply.KnowsKind);
        foreach (var grain in replies.SelectMany(reply => reply.Grains).OrderBy(grain => grain.Position, order))
        {
            if (frontier is not null && order.Compare(grain.Position, frontier) > 0) break;
            if (merged.Grains is [.., var last] && (merged.Grains.Count == maxGrains || maxBytes <= 0 || last.IsDeferred))
            {
                merged.StoppedAt = last.Position;
                break;
            }

            merged.Grains.Add(grain);
            maxBytes -= grain.CalculateSize();
        }

        return merged;
    }

    /// <summary>Merges the replies to a request into at most one page, and defers the last state if it exceeds an allowance.</summary>
    public static GrainQueryReply Fit(IReadOnlyList<GrainQueryReply> replies, GrainQueryRequest request, long allowance)
    {
        var merged = Combine(replies, request.Query.Descending, request.PageLimit, Math.Min(allowance, QueryRules.MaxPageBytes));
        if (merged.Grains is [.., { State.IsEmpty: false } last] && SizeOf(merged.Grains) > allowance)
            merged.Grains[^1] = new(last) { State = ByteString.Empty, IsDeferred = true };
        return merged;
    }

    public static long SizeOf(IEnumerable<FoundGrain> grains) => grains.Sum(grain => (long)grain.CalculateSize());

    /// <summary>Returns a position that directly precedes one of a grain. A position ends with an identity, which never has the byte 0xff.</summary>
    public static ByteString Before(ByteString position, bool descending) => UnsafeByteOperations.UnsafeWrap(position.Span switch
    {
        var all when descending => [.. all, 0],
        [.. var start, 0] => [.. start],
        [.. var start, var last] => [.. start, (byte)(last - 1), 0xff],
        [] => Array.Empty<byte>(),
    });

    public static GrainIndexProgress[] ProgressOf(IReadOnlyList<GrainQueryReply> replies) =>
    [
        .. replies.SelectMany(reply => reply.Indexes)
            .GroupBy(status => status.Definition.Id, (_, statuses) => ProgressOf([.. statuses], replies.Count))
            .OrderBy(index => index.Name, StringComparer.Ordinal),
    ];

    static GrainIndexProgress ProgressOf(GrainIndexStatus[] statuses, int partitions)
    {
        var ready = statuses.Count(status => status.Phase == GrainIndexPhase.Ready);
        var phase = ready == partitions ? GrainIndexPhase.Ready
            : statuses.Any(status => status.Phase == GrainIndexPhase.Dropping) ? GrainIndexPhase.Dropping
            : GrainIndexPhase.Building;
        var (indexed, remaining) = (statuses.Sum(status => (long)status.Scanned), statuses.Sum(status => (long)(status.Remaining + status.Pending)));
        return new(statuses[0].Definition.Name, phase, partitions, ready, indexed, remaining);
    }
}
