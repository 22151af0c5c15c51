using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Features.Queries;

/// <summary>Recognizes a partition that cannot add to a reply, because it has no rows in the positions that the reply covers.</summary>
sealed class RangeProbe
{
    readonly ValueRange _keys;
    readonly (byte[] From, byte[] To)? _pending;

    public RangeProbe(QueryPlan plan, GrainQueryRequest request, GrainQueryReply reply)
    {
        var descending = request.Query.Descending;
        _keys = plan.Range.After(request.Slice.After.Span, descending).After(reply.StoppedAt.Span, !descending);
        if (plan.Index is null) return;
        _keys = new(IndexRows.EntryKey(plan.Id, _keys.From), IndexRows.EntryKey(plan.Id, _keys.To));
        _pending = IndexRows.AllPending(plan.Id);
    }

    /// <param name="rows">The rows of a partition in which the plan's index is ready.</param>
    public bool MayMatch(IRowView rows) =>
        (!_keys.IsEmpty && rows.HasAny(_keys.From, _keys.To)) || (_pending is var (from, to) && rows.HasAny(from, to));
}
