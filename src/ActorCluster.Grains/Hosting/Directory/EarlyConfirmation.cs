using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// The confirmation that a leader starts when a call arrives, instead of after its handler. An activation on another node then needs no round trip
/// of its own, and one that has another version ignores the result.
/// </summary>
static class EarlyConfirmation
{
    /// <summary>The activation must look up a retry's earlier reply, and a transaction confirms its reads when it commits.</summary>
    public static bool IsRemoteRead(CallGrain request, Activation? active, KindHosts hosts) =>
        active is { PlacedOn: not null }
        && request.Call.IsFirstOrdinaryAttempt
        && hosts.Catalog.Find(request.Kind)?.Find(request.Call.MessageType) is { IsReadOnly: true } or { IsGetter: true }
        && !hosts.IsInMemory(request.Kind);

    public static ValueTask<(ulong Version, Failure? Failure)> StartAsync(
        PartitionReplica replica, string kind, string identity, bool continuesInline, CancellationToken deadline) =>
        replica.ReadSharedAsync(identity, machine => VersionIn(machine, kind, identity), continuesInline, deadline);

    /// <summary>A lock may belong to a commit, so it counts as a version that no activation has.</summary>
    static ulong VersionIn(PartitionStateMachine machine, string kind, string identity)
    {
        var part = machine.Part<GrainStatePart>();
        var key = GrainStatePart.KeyOf(kind, identity);
        return part.Locks.Find(key) is null ? part.ConfirmedVersionOf(GrainRows.Of(key)) : ulong.MaxValue;
    }
}
