using ActorCluster.Grains.Deployments;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Actors;

/// <summary>Deduplicates the calls of handlers on their partition's leader (guarantee G12). This class is thread-safe.</summary>
/// <remarks>
/// It reads the applied records without a confirmation. A record that it finds is committed, and the state machine finds any that it misses.
/// </remarks>
sealed class PartitionRecords(NodeContext node, KindHosts hosts, MemoryShare stateMemory)
{
    const long MinCapacityKib = 256;

    /// <summary>The records of all replicas of a node take at most this fraction of its memory for stored state.</summary>
    const int MemoryDivisor = 16;

    volatile Capacity? _capacity;

    /// <summary>Returns whether a call is one that the log records. An in-memory grain keeps its own records, which end with its data.</summary>
    public bool Covers(CallGrain request) =>
        request.Call is { Nested: not null, Session: not null, Transaction: null } && !hosts.IsInMemory(request.Kind);

    /// <summary>Returns the first reply to a call that has one, or its rejection. Otherwise, it has the call's entry store a record.</summary>
    public GrainReply? Begin(NestedRecords? records, CallGrain request)
    {
        var call = request.Call;
        if (records is not null && FindReply(records, call) is { } known)
        {
            if (node.Capability >= Capabilities.ComparedCalls && records.CanRenew(call.Nested)) Renew(request);
            return known;
        }

        call.Session.Nested = call.Nested;
        call.Session.NestedCapacityKib = CapacityKib();
        return null;
    }

    /// <summary>Returns the records of a call's partition, or null if this node has no replica of it.</summary>
    public NestedRecords? Of(CallGrain request) => ReplicaOf(request)?.Nested;

    static GrainReply? FindReply(NestedRecords records, GrainCall call)
    {
        if (NestedReplies.Replay(records, call.Nested) is { } first) return first;
        return records.CheckSlotEarly(call.Nested) is { } repeat ? new GrainReply { Failure = repeat } : null;
    }

    /// <summary>The reply does not wait for the commit. If that fails, the next run proposes it again.</summary>
    void Renew(CallGrain request)
    {
        if (ReplicaOf(request) is not { } replica) return;
        var deadline = node.Deadlines.After(node.Options.RequestTimeout);
        _ = replica.ProposeWithIndexAsync(Commands.Renew(request.Call.Nested, replica.NowMs), deadline).AsTask();
    }

    PartitionReplica? ReplicaOf(CallGrain request) =>
        node.State.Map?.Find(request.Identity) is { } partition ? node.State.Replica(partition.Group) : null;

    uint CapacityKib()
    {
        var map = node.State.Map;
        if (_capacity is { } known && known.Map == map) return known.Kib;
        var replicas = Math.Max(1, map?.Partitions.Count(partition => partition.HasReplica(node.State.Self)) ?? 0);
        var shareKib = stateMemory.Limit / MemoryDivisor / replicas / 1024;
        var capacity = _capacity = new Capacity(map, (uint)Math.Clamp(shareKib, MinCapacityKib, GrainLimits.NestedRecordsKib));
        return capacity.Kib;
    }

    sealed record Capacity(PartitionMapView? Map, uint Kib);
}
