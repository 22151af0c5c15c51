using ActorCluster.Admin;
using ActorCluster.Protocol;
using ActorCluster.Raft;
using ActorCluster.Web.Legacy;

namespace ActorCluster.Hosting;

/// <summary>The Raft group of the first partition, as the legacy APIs present it.</summary>
sealed class NodeStoreGroup(ClusterNode node, ActorClusterOptions options) : IStoreGroup
{
    StoreNode Self => new(options.Name, options.AdvertisedHttp);

    public async ValueTask<StoreGroup> LookAsync(CancellationToken ct)
    {
        if (node.Starting.Length > 0 || node.Keyspace.Map?.Partitions[0] is not { } partition) return new StoreGroup(Self, [], null, "follower", 0);
        var leader = LeaderLookup.Of(node.Keyspace, partition);
        var replica = node.Raft.Find(partition.Group);
        var log = await LogOfAsync(replica, ct).ConfigureAwait(false);
        var peers = partition.Replicas.Where(uid => uid != node.Uid).Select(uid => NodeOf(uid, log)).OfType<StoreNode>().ToList();
        var self = Self;
        var group = new StoreGroup(self, peers, leader.Uid == node.Uid ? self : NodeOf(leader.Uid, null), RoleOf(replica), leader.Term)
        {
            LeaderSilentMs = leader.Uid == node.Uid ? 0 : node.Raft.SilentFor(leader.Uid) is { } silent ? (long)silent.TotalMilliseconds : -1,
            SnapshotEntries = options.SnapshotEntries,
        };
        return replica?.Status is not { } status ? group : group with
        {
            CommitIndex = status.CommitIndex,
            AppliedIndex = status.AppliedIndex,
            AppliedEntries = status.AppliedEntries,
            LastIndex = status.LastIndex,
            LastTerm = log?.LastTerm ?? 0,
            BaseIndex = status.FirstIndex - 1,
            BaseTerm = log?.BaseTerm ?? 0,
            SnapshotIndex = status.SnapshotIndex,
        };
    }

    static async Task<LogPicture?> LogOfAsync(IReplicaGroup? replica, CancellationToken ct)
    {
        if (replica is null) return null;
        var log = replica.DescribeLogAsync();
        await ((Task)log).WaitAsync(ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return log.IsCompletedSuccessfully ? await log.ConfigureAwait(false) : null;
    }

    StoreNode? NodeOf(NodeUid uid, LogPicture? log)
    {
        if (node.Membership.Current.Find(uid) is not { } member) return null;
        var known = log?.Followers.Where(f => f.Uid == uid).ToArray();
        return new StoreNode(member.Name, member.Node.HttpAddress) { Log = known is [var one] ? (one.Next, one.Match) : null };
    }

    static string RoleOf(IReplicaGroup? replica) => replica?.Status.Role switch
    {
        RaftRole.Leader => "leader",
        RaftRole.Candidate or RaftRole.PreCandidate => "candidate",
        _ => "follower",
    };
}
