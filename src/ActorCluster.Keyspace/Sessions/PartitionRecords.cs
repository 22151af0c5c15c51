using ActorCluster.Keyspace.Actors;
using ActorCluster.Links;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace;

/// <summary>Has the partitions that this node leads record the requests of handlers (guarantee G12). This class is thread-safe.</summary>
sealed class PartitionRecords(KeyspaceState state, KeyspaceOptions options, DeadlineTokens deadlines)
{
    const long MinCapacityKib = 256;

    /// <summary>The replies of all replicas of a node take at most this fraction of its memory for stored state.</summary>
    const int MemoryDivisor = 16;

    volatile Capacity? _capacity;

    /// <summary>Makes the command of a validated session store a record, or get the reply of the record that exists.</summary>
    /// <param name="replica">The request's partition, or null if this node has no replica of it.</param>
    /// <param name="session">The request's session.</param>
    /// <param name="request">The ID that the request has in all runs of its handler, or null if no handler has made it.</param>
    public void Attach(PartitionReplica? replica, SessionRef? session, NestedRequest? request)
    {
        if (session is null || request is null) return;
        session.Nested = replica?.Nested.MarkIfForgotten(request) ?? request;
        session.NestedCapacityKib = CapacityKib();
        if (replica is null || !replica.Nested.CanRenew(request)) return;

        // The reply does not wait for this commit. If it fails, the next run proposes it again.
        _ = replica.ProposeWithIndexAsync(Commands.Renew(request, replica.NowMs), deadlines.After(options.RequestTimeout)).AsTask();
    }

    uint CapacityKib()
    {
        var map = state.Map;
        if (_capacity is { } known && known.Map == map) return known.Kib;
        var replicas = Math.Max(1, map?.Partitions.Count(partition => partition.HasReplica(state.Self)) ?? 0);
        var shareKib = options.Memory.State.Limit / MemoryDivisor / replicas / 1024;
        var capacity = _capacity = new Capacity(map, (uint)Math.Clamp(shareKib, MinCapacityKib, NestedRecords.MaxCapacityKib));
        return capacity.Kib;
    }

    sealed record Capacity(PartitionMapView? Map, uint Kib);
}
