using ActorCluster.Web.Admin;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Membership;
using Member = ActorCluster.Protocol.Admin.Member;

namespace ActorCluster.Node.Tests;

/// <summary>A two-node cluster with a fixed state.</summary>
sealed class KnownCluster : IAdminQueries
{
    public Members Known { get; set; } = new()
    {
        Formed = true,
        AnsweredByUid = 0xaa,
        Members_ = { new Member { Uid = 0xaa, Name = "n1", State = MemberState.Up }, new Member { Uid = 0xbb, Name = "n2", State = MemberState.Up } },
    };

    public Partitions Map { get; } = new()
    {
        Partitions_ =
        {
            new PartitionInfo { Partition = new Partition { Id = 0 }, Leader = 0xaa, ReplicaNames = { "n1", "n2" } },
            new PartitionInfo { Partition = new Partition { Id = 1 }, Leader = 0xbb, ReplicaNames = { "n1", "n2" } },
        },
    };

    public Members Members() => Known;

    public List<DeployedNode> Attached { get; } = [];

    public IEnumerable<DeployedNode> ApplicationNodes() => Attached;

    public bool IsStopping => Known.Stopping.Length > 0;

    public IReadOnlyList<string> Warnings { get; set; } = [];

    public string Divergence { get; set; } = "";

    public Groups Groups() => new() { Groups_ = { new Group { Id = 1, Name = "coordinator", Divergence = Divergence } } };

    public Partitions Partitions() => Map;
}
