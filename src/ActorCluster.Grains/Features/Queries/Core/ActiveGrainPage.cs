using ActorCluster.Calls.Queries;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Features.Queries;

/// <summary>Lists or counts the active grains of a partition. Their positions are those of a list of stored grains.</summary>
static class ActiveGrainPage
{
    const string Unsupported =
        $"'{ChangeNames.Active} = true' can be combined only with a prefix; remove other conditions, the order and the request for states";

    public static bool IsRequested(GrainQuerySpec query) => query.Conditions.Any(condition => StatePath.AreSame(condition.Path, ChangeNames.Active));

    /// <param name="request">A request for which <see cref="IsRequested"/> holds.</param>
    /// <param name="active">The identities of the kind that are active on this node, in any partition.</param>
    /// <param name="rows">The partition's rows.</param>
    public static GrainQueryReply Of(GrainQueryRequest request, IEnumerable<string> active, IRowReader rows)
    {
        var query = request.Query;
        if (!IsSupported(query)) return new() { Failure = QueryRules.Invalid(Unsupported) };
        var hashes = new HashRange(request.Slice.FirstHash, request.Slice.LastHash);
        var after = request.Slice.After.ToByteArray();
        var found = active
            .Where(identity => identity.StartsWith(query.Prefix, StringComparison.Ordinal) && hashes.Contains(identity))
            .Select(identity => (Identity: identity, Position: GrainRows.Of(GrainStatePart.KeyOf(query.Kind, identity))))
            .Where(grain => BytesOrder.Compare(grain.Position, after) > 0)
            .ToList();
        var reply = new GrainQueryReply { Examined = (ulong)found.Count };
        if (query.Operation == GrainQuerySpec.Types.Operation.Count) return new GrainQueryReply(reply) { Count = reply.Examined };

        long bytes = 0;
        foreach (var (identity, position) in found.OrderBy(grain => grain.Identity, StringComparer.Ordinal).Take((int)query.Limit))
        {
            reply.Grains.Add(Describe(identity, position, rows));
            bytes += reply.Grains[^1].CalculateSize();
            if (bytes >= request.MaxBytes) break;
        }

        if (reply.Grains.Count < found.Count) reply.StoppedAt = reply.Grains[^1].Position;
        return reply;
    }

    static bool IsSupported(GrainQuerySpec query) =>
        query is { OrderBy: [], Descending: false, StateForm: GrainQuerySpec.Types.StateForm.Omitted }
        && query.Conditions is [{ Comparison: StateCondition.Types.Comparison.Equal, Value: "true" }];

    static FoundGrain Describe(string identity, byte[] position, IRowReader rows)
    {
        var stored = rows.TryGet(position, out var row) ? GrainRows.GrainOf(row) : StoredGrain.New;
        return new FoundGrain
        {
            Identity = identity,
            Position = ByteString.CopyFrom(position),
            Version = stored.Version,
            StoredBytes = (uint)stored.State.Length,
            Changes = { stored.Changes.ToList() },
        };
    }
}
