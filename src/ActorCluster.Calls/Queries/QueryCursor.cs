using System.Buffers.Text;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Calls.Queries;

/// <summary>
/// Converts the unread slices of a query to a continuation token and back. A token names no partition, so it survives splits and merges. It grants
/// nothing either, because a position can only narrow the range that the query itself selects.
/// </summary>
static class QueryCursor
{
    const int MaxLength = 64 * 1024;

    public static string? Write(GrainQuerySpec query, IReadOnlyList<GrainQuerySlice> slices) => slices.Count == 0
        ? null
        : Base64Url.EncodeToString(new GrainQueryCursor { Fingerprint = FingerprintOf(query, slices), Slices = { slices } }.ToByteArray());

    /// <returns>At least one slice, or null if the token is damaged or belongs to another query.</returns>
    public static List<GrainQuerySlice>? Read(GrainQuerySpec query, string? token)
    {
        if (string.IsNullOrEmpty(token)) return [new() { LastHash = ulong.MaxValue }];
        if (token.Length > MaxLength) return null;
        try
        {
            var cursor = GrainQueryCursor.Parser.ParseFrom(Base64Url.DecodeFromChars(token));
            var slices = cursor.Slices;
            var isOrdered = slices.All(s => s.FirstHash <= s.LastHash) && slices.Zip(slices.Skip(1)).All(p => p.First.LastHash < p.Second.FirstHash);
            return slices.Count > 0 && isOrdered && cursor.Fingerprint == FingerprintOf(query, slices) ? [.. slices] : null;
        }
        catch (Exception e) when (e is FormatException or InvalidProtocolBufferException)
        {
            return null;
        }
    }

    /// <summary>It omits the values of the conditions, because a value such as the current time differs from page to page.</summary>
    static ulong FingerprintOf(GrainQuerySpec query, IEnumerable<GrainQuerySlice> slices) => StableHash.Of(string.Join(
        '/',
        query.Operation,
        query.Kind,
        query.Descending,
        string.Join(',', query.OrderBy),
        string.Join(',', query.Conditions.Select(condition => condition.Path)),
        string.Join(',', slices.Select(slice => slice.ToByteString().ToBase64()))));
}
