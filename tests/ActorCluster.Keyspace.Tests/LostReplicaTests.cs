using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Keyspace.Tests;

/// <summary>Tests that the map distinguishes a partition that has lost replicas from one that is small on purpose.</summary>
public class LostReplicaTests
{
    readonly PartitionMapPart _part = new();

    PartitionView Only => Assert.Single(_part.Current!.Partitions);

    [Fact]
    public void Dropped_members_are_remembered_until_as_many_nodes_replace_them()
    {
        Form(members: 5, factor: 5);

        Place([1, 2, 3]);
        Assert.Equal((3, 2), (Only.Replicas.Count, Only.Lost.Count));
        Place([1, 2, 3, 5]);
        Assert.Equal([new NodeUid(4)], Only.Lost);
        Place([1, 2, 3, 5, 6]);
        Assert.Empty(Only.Lost);
    }

    [Fact]
    public void A_cluster_that_never_had_enough_nodes_is_whole_again_at_its_former_size()
    {
        Form(members: 4, factor: 5);

        Place([1, 2, 3]);
        Assert.Single(Only.Lost);
        Place([1, 2, 3, 6]);
        Assert.Empty(Only.Lost);
    }

    [Fact]
    public void A_drain_is_no_loss_and_hides_none()
    {
        Form(members: 3, factor: 3);

        Place([1], leaving: 2);

        Assert.Equal([new NodeUid(3)], Only.Lost);
    }

    [Fact]
    public void A_split_and_a_merge_keep_the_loss()
    {
        Form(members: 4, factor: 5);
        Place([1, 2, 3]);

        Apply(new() { Split = new PlanSplit { Partition = 0, Generation = Only.Generation } });
        Assert.Equal([1, 1], _part.Current!.Partitions.Select(partition => partition.Lost.Count));
        Settle();
        Apply(new() { Merge = new PlanMerge { Partition = 0, Generation = _part.Current.Partitions[0].Generation } });
        Apply(new() { Settled = new ReplicasSettled { Group = Assert.Single(_part.Current.Merges).Result.Group.Value } });

        Assert.Single(Only.Lost);
    }

    [Fact]
    public void An_operator_gives_up_only_the_named_member_and_only_without_a_spare_node()
    {
        Form(members: 5, factor: 5);
        Place([1, 2, 3]);
        var removed = new HashSet<NodeUid> { new(4) };

        Assert.Null(MapEdits.GiveUp(_part.Current!, removed, [new(1), new(2), new(3), new(6)]));
        Apply(MapEdits.GiveUp(_part.Current!, removed, [new(1), new(2), new(3)])!);

        Assert.Equal([new NodeUid(5)], Only.Lost);
        Assert.Null(MapEdits.GiveUp(_part.Current!, removed, [new(1), new(2), new(3)]));
    }

    [Fact]
    public void The_loss_outlasts_the_record_of_the_member_and_ends_only_with_the_complete_copy()
    {
        Form(members: 3, factor: 3);
        Place([1, 2]);
        Assert.Equal($"1 of 1 partitions have lost a replica on {new NodeUid(3)}, and are at risk: 0", Describe(1, 2));

        Apply(new() { ExpectedVersion = _part.Current!.Version, Map = Plan([1, 2, 4]) });
        Assert.NotNull(Describe(1, 2, 4));
        Settle();
        Assert.Null(Describe(1, 2, 4));
    }

    string? Describe(params ulong[] uids)
    {
        var known = MembershipSnapshot.Empty(new NodeUid(1)) with { Partitions = _part.Partitions };
        var members = uids.Select(uid => new Member(new(uid), new NodeInfo(), MemberState.Up, MemberState.Up, Suspected: false, 1, 1, ""));
        return LostReplicas.Describe(known with { Members = known.Members.AddRange(members.ToDictionary(member => member.Uid)) });
    }

    void Form(int members, uint factor) => _part.Formed(new()
    {
        Partitions = 1,
        ReplicationFactor = factor,
        Members = { Enumerable.Range(1, members).Select(uid => new NodeInfo { Uid = (ulong)uid }) },
    });

    PartitionMap? Plan(ulong[] staying, ulong leaving = 0) => new PlacementPolicy().Plan(
        _part.Current!, staying.ToDictionary(uid => new NodeUid(uid), _ => true), new HashSet<NodeUid> { new(leaving) });

    void Place(ulong[] staying, ulong leaving = 0)
    {
        if (Plan(staying, leaving) is { } map) Apply(new() { ExpectedVersion = _part.Current!.Version, Map = map });
        Settle();
    }

    void Settle()
    {
        foreach (var partition in _part.Current!.Partitions)
            Apply(new() { Settled = new ReplicasSettled { Partition = partition.Id, ReplicasVersion = partition.ReplicasVersion } });
    }

    void Apply(PartitionMapCommand command) => Assert.Null(_part.Apply(command).Failure);
}
