using ActorCluster.Keyspace;

namespace ActorCluster.Admin;

/// <summary>Determines a partition's leader from the local replica or, without one, from the cached route.</summary>
static class LeaderLookup
{
    public static KnownLeader Of(KeyspaceState state, PartitionView partition)
    {
        if (state.Replica(partition.Group) is { } replica)
        {
            var status = replica.Group.Status;
            return new KnownLeader(status.Leader, status.Term);
        }

        var route = state.Route(partition);
        return route.Address is { } address && state.Members.FindByAddress(address) is { } member ? new KnownLeader(member.Uid, route.Term) : default;
    }
}
