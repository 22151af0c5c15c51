using ActorCluster.Cli.Scaling;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Membership;
using Member = ActorCluster.Protocol.Admin.Member;

namespace ActorCluster.Cli.Tests;

/// <summary>Tests the decisions of <c>actorctl scale-down</c>. The script .ci/checks/helm runs the command on real nodes.</summary>
public class ScaleDownPlanTests
{
    static readonly ScaleDownPlan ToThree = new("shop", 3);

    [Fact]
    public void The_highest_ordinal_leaves_first_and_other_applications_stay()
    {
        var members = Named("shop-2", "shop-9", "shop-10", "shop-3", "shop-web-7", "shopping-8", "shop-4");
        members.Members_[^1].State = MemberState.Removed;

        Assert.Equal(["shop-10", "shop-9", "shop-3"], ToThree.Surplus(members).Select(m => m.Name));
    }

    [Theory]
    [InlineData(0, "shop-0 is Unreachable")]
    [InlineData(3, null)]
    public void Only_the_remaining_members_must_be_up(int unreachable, string? expected)
    {
        var members = Named("shop-0", "shop-1", "shop-2", "shop-3");
        members.Members_[unreachable].State = MemberState.Unreachable;

        Assert.Equal(expected, ToThree.Objection(members, 3)?.Split(',')[0]);
    }

    [Fact]
    public void A_rollback_that_removes_no_member_is_allowed_while_a_member_is_down()
    {
        var members = Named("shop-0", "shop-1", "shop-2");
        members.Members_[2].State = MemberState.Unreachable;

        Assert.Null(ToThree.Objection(members, 3));
    }

    [Fact]
    public void Every_replica_needs_a_remaining_member() =>
        Assert.StartsWith("2 members would remain", ToThree.Objection(Named("shop-0", "shop-2", "shop-3"), 3), StringComparison.Ordinal);

    [Fact]
    public void A_misspelled_name_is_not_reported_as_safe() =>
        Assert.StartsWith("No member is named shop-N", ToThree.Objection(Named("store-0", "store-5"), 1), StringComparison.Ordinal);

    [Fact]
    public void A_node_outside_a_cluster_cannot_vouch_for_it() =>
        Assert.Contains("not in a cluster", ToThree.Objection(new Members(), 3), StringComparison.Ordinal);

    static Members Named(params string[] names) =>
        new() { Formed = true, Members_ = { names.Select(name => new Member { Name = name, State = MemberState.Up }) } };
}
