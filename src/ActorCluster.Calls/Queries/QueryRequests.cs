using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Calls.Queries;

/// <summary>Divides a query into requests, and computes how many grains and bytes each one may return. The class is pure.</summary>
static class QueryRequests
{
    /// <summary>The maximum number of further partitions in one request.</summary>
    public const int MaxOthers = 1_023;

    const int MinReplyBytes = 16 * 1024;

    /// <summary>Hashing spreads grains evenly, so a partition rarely has more than this multiple of its share of a page.</summary>
    const double Slack = 1.5;

    /// <summary>Returns the request for one partition's share of a page with a limit. Other operations have the limit 0.</summary>
    public static GrainQueryRequest For(GrainQuerySpec query, uint pageLimit, uint partition, GrainQuerySlice slice) => new()
    {
        Partition = partition,
        Slice = slice,
        Query = new(query) { Limit = Math.Min(pageLimit, (uint)(Slack * ShareOf(slice.FirstHash, slice.LastHash) * pageLimit) + 4) },
        MaxBytes = BytesOf(slice.FirstHash, slice.LastHash),
        PageLimit = pageLimit,
    };

    /// <summary>Returns one request for each node that leads a part of a slice.</summary>
    public static List<GrainQueryRequest> ByNode(GrainQuerySpec query, GrainQuerySlice slice, IReadOnlyList<PartitionRange> partitions)
    {
        var (requests, open) = (new List<GrainQueryRequest>(), new Dictionary<string, GrainQueryRequest>(StringComparer.Ordinal));
        foreach (var range in partitions.Where(range => Overlap(slice, range)))
        {
            if (open.TryGetValue(range.Leader ?? "", out var request) && request.OtherPartitions.Count < MaxOthers)
            {
                request.OtherPartitions.Add(range.Partition);
                request.OtherHashes.Add(range.FirstHash);
                request.OtherHashes.Add(Math.Min(range.LastHash, slice.LastHash));
                continue;
            }

            request = open[range.Leader ?? ""] = For(query, query.Limit, range.Partition, Within(slice, range.FirstHash, range.LastHash));
            var others = Math.Min(partitions.Count(other => other.Leader == range.Leader) - 1, MaxOthers);
            (request.OtherPartitions.Capacity, request.OtherHashes.Capacity) = (others, 2 * others);
            requests.Add(request);
        }

        return requests;
    }

    /// <summary>Returns a separate request for one of the other partitions of a request.</summary>
    public static GrainQueryRequest ForOther(GrainQueryRequest request, int other)
    {
        var (first, last) = HashesOf(request, other);
        return For(request.Query, request.PageLimit, request.OtherPartitions[other], new(request.Slice) { FirstHash = first, LastHash = last });
    }

    public static (ulong First, ulong Last) HashesOf(GrainQueryRequest request, int other) =>
        (request.OtherHashes[2 * other], request.OtherHashes[(2 * other) + 1]);

    /// <summary>Returns how many bytes of states the reply of a partition may have.</summary>
    public static long AllowanceOf(ulong firstHash, ulong lastHash) => (long)(Slack * BytesOf(firstHash, lastHash));

    /// <summary>Returns how many bytes of states a reply may have for the first partition of a request and for some of the others.</summary>
    public static long AllowanceOf(GrainQueryRequest request, Func<int, bool> includes)
    {
        var bytes = AllowanceOf(request.Slice.FirstHash, request.Slice.LastHash);
        for (var other = 0; other < request.OtherPartitions.Count; other++)
        {
            var (first, last) = HashesOf(request, other);
            if (includes(other)) bytes += AllowanceOf(first, last);
        }

        return bytes;
    }

    /// <summary>Checks the fields for other partitions. Their hashes must not overlap, so that a request cannot multiply its allowance.</summary>
    public static Failure? CheckOthers(GrainQueryRequest request)
    {
        var (count, limit) = (request.OtherPartitions.Count, request.PageLimit);
        if (count == 0 && limit == 0) return null;
        if (request.Query.Operation != GrainQuerySpec.Types.Operation.List || limit is 0 or > GrainQuery.MaxPageSize)
            return QueryRules.Invalid($"page_limit is {limit}; expected 1 to {GrainQuery.MaxPageSize}, in a list");
        if (count > MaxOthers || request.OtherHashes.Count != 2 * count)
            return QueryRules.Invalid($"other_partitions has {count} entries; expected at most {MaxOthers}, each with two other_hashes");
        var before = request.Slice.LastHash;
        for (var other = 0; other < count; other++)
        {
            var (first, last) = HashesOf(request, other);
            if (first <= before || last < first) return QueryRules.Invalid("other_hashes must ascend, and must follow the hashes of slice");
            before = last;
        }

        return null;
    }

    public static bool Overlap(GrainQuerySlice slice, PartitionRange range) => range.FirstHash <= slice.LastHash && range.LastHash >= slice.FirstHash;

    public static GrainQuerySlice Within(GrainQuerySlice slice, ulong first, ulong last) =>
        new(slice) { FirstHash = Math.Max(first, slice.FirstHash), LastHash = Math.Min(last, slice.LastHash) };

    static double ShareOf(ulong firstHash, ulong lastHash) => (double)(lastHash - firstHash) / ulong.MaxValue;

    static uint BytesOf(ulong firstHash, ulong lastHash) => (uint)Math.Max(MinReplyBytes, ShareOf(firstHash, lastHash) * QueryRules.MaxPageBytes);
}
