using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Calls.Queries;

/// <summary>Merges the replies of partitions. The class is pure.</summary>
static class QueryMerge
{
    static readonly Comparer<ByteString> Ascending = Comparer<ByteString>.Create(static (a, b) => a.Span.SequenceCompareTo(b.Span));
    static readonly Comparer<ByteString> Descending = Comparer<ByteString>.Create(static (a, b) => b.Span.SequenceCompareTo(a.Span));

    /// <summary>
    /// Adds grains to a page that is not full. Invariant: no grain is added beyond the first position at which a partition stopped, because that
    /// partition may have more results before it.
    /// </summary>
    /// <returns>The position to resume after, or null if nothing follows, and whether the page is full.</returns>
    public static (ByteString? After, bool IsFull) Fill(List<FoundGrain> page, GrainQuerySpec query, IReadOnlyList<GrainQueryReply> replies)
    {
        var order = query.Descending ? Descending : Ascending;
        var frontier = replies.Select(reply => reply.StoppedAt).Where(position => !position.IsEmpty).Min(order);
        var (bytes, isFull) = (page.Sum(grain => grain.CalculateSize()), false);
        foreach (var grain in replies.SelectMany(reply => reply.Grains).OrderBy(grain => grain.Position, order))
        {
            if (frontier is not null && order.Compare(grain.Position, frontier) > 0) break;
            if (isFull) return (page[^1].Position, true);
            page.Add(grain);
            bytes += grain.CalculateSize();
            isFull = page.Count == query.Limit || bytes >= QueryRules.MaxPageBytes;
        }

        return (frontier, isFull);
    }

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
