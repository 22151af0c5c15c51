using ActorCluster.Protocol.Membership;
using static ActorCluster.Membership.Tests.Build;

namespace ActorCluster.Membership.Tests;

/// <summary>Tests which empty nodes a cluster claims, and which clusters stop for an older one.</summary>
public class LostDisksTests
{
    const string Undated = "ffffffffffffffff";
    static readonly string Old = ClusterIds.Create(9, formedUnixMs: 1_000);
    static readonly string Young = ClusterIds.Create(1, formedUnixMs: 2_000);

    [Fact]
    public void OnlyAFounderOfTheYoungerCluster_WithTheSameNameAndAddress_Stops()
    {
        var self = Node(1);
        Assert.True(Stops(Young, Old, self.Name, self.Address, isFounder: true));
        Assert.True(Stops(Young, Undated, self.Name, self.Address, isFounder: true));
        Assert.False(Stops(Old, Young, self.Name, self.Address, isFounder: true));
        Assert.False(Stops(Undated, Young, self.Name, self.Address, isFounder: true));
        Assert.False(Stops(Young, Young, self.Name, self.Address, isFounder: true));
        Assert.False(Stops(Young, Old, "another", self.Address, isFounder: true));
        Assert.False(Stops(Young, Old, self.Name, "another:1", isFounder: true));
        Assert.False(Stops(Young, Old, self.Name, self.Address, isFounder: false));

        bool Stops(string own, string other, string name, string address, bool isFounder)
        {
            var older = new OlderCluster { ClusterId = other, Name = name, Address = address };
            var gossip = new Protocol.Membership.Gossip { ClusterId = other, Sender = Node(9), OlderCluster = older };
            return LostDisks.FindOlderCluster(gossip, self, own, Table(1, Coordinator(1, 2).View).Snapshot, isFounder) is not null;
        }
    }

    [Theory]
    [InlineData(2, 2, true)]
    [InlineData(9, 2, false)]
    [InlineData(2, 9, false)]
    public void OnlyAMember_CanPassOnAReport_AboutAMember(ulong sender, ulong subject, bool stops)
    {
        var older = new OlderCluster { ClusterId = Old, Name = Node(subject).Name, Address = Node(subject).Address };
        var gossip = new Protocol.Membership.Gossip { ClusterId = Young, Sender = Node(sender), OlderCluster = older };
        var table = Table(1, Coordinator(1, 2).View).Snapshot;
        Assert.Equal(stops, LostDisks.FindOlderCluster(gossip, Node(1), Young, table, isFounder: false) is not null);
    }

    [Fact]
    public void AMemberThatLeftOrWasReplaced_IsNotMissing_AndAStrangerAtItsAddressIsNotExpected()
    {
        var coordinator = Coordinator(1, 2, 3, 4);
        coordinator.Decide(c => c.Remove = new RemoveDecision { Uid = 2, Incarnation = 1 });
        coordinator.Decide(c => c.Leave = new LeaveDecision { Uid = 3 });
        coordinator.Decide(c => c.Remove = new RemoveDecision { Uid = 3, Incarnation = 1, Left = true });
        coordinator.Decide(c => c.Join = new JoinDecision { Node = new NodeInfo(Node(4)) { Uid = 5 }, Replaces = { 4 } });
        var table = Table(1, coordinator.View).Snapshot;
        Assert.Equal([Uid(2)], LostDisks.Missing(table).Select(member => member.Uid));

        var stranger = new NodeInfo(Node(2)) { Name = "stranger" };
        Assert.True(LostDisks.IsExpected(Node(2), table, seeds: []));
        Assert.False(LostDisks.IsExpected(Node(3), table, seeds: []));
        Assert.False(LostDisks.IsExpected(stranger, table, seeds: []));
        Assert.True(LostDisks.IsExpected(stranger, table, seeds: [stranger.Address]));
    }
}
