using ActorCluster.Protocol.Membership;
using static ActorCluster.Membership.Tests.Build;

namespace ActorCluster.Membership.Tests;

public class LoadTests
{
    [Fact]
    public void Load_IsReportedAgainOnlyAfterASignificantChange()
    {
        var told = new NodeLoad { Actors = 100, Leads = 5, CpuPercent = 30, MemoryPercent = 40 };
        Assert.True(LoadNews.IsNews(null, told));
        Assert.False(LoadNews.IsNews(told, new NodeLoad { Actors = 140, Leads = 9, CpuPercent = 49, MemoryPercent = 21 }));
        Assert.True(LoadNews.IsNews(told, new NodeLoad { Actors = 201, Leads = 5, CpuPercent = 30, MemoryPercent = 40 }));
        Assert.True(LoadNews.IsNews(told, new NodeLoad { Actors = 100, Leads = 5, CpuPercent = 50, MemoryPercent = 40 }));
    }

    [Theory]
    [InlineData(1, 30_000, 3, true)]
    [InlineData(18, 600_000, 3, false)]
    [InlineData(1, 30_000, 100, false)]
    [InlineData(1, 120_000, 100, true)]
    public void SmallerChange_IsReportedAtARateThatTheClusterSizeBounds(uint cpu, long ageMs, int members, bool isReported) =>
        Assert.Equal(isReported, LoadNews.IsOutdated(new NodeLoad { CpuPercent = 19 }, new NodeLoad { CpuPercent = cpu }, ageMs, members));

    [Fact]
    public void Load_ReachesOthersAsASelfObservation_AndIsNeverCommitted()
    {
        var coordinator = Coordinator(1, 2);
        var (mine, others) = (Table(1, coordinator.View), Table(2, coordinator.View));
        var busy = Node(1, 2);
        busy.Load = new NodeLoad { CpuPercent = 80 };
        mine.SetSelf(busy);
        Assert.True(others.Merge(mine.ObservationOf(mine.Self)!));
        Assert.Equal(80U, others.Find(mine.Self)!.Node.Load.CpuPercent);

        var restarted = Assert.Single(
            new CoordinatorPolicy().Decide(0, coordinator.View, others.Snapshot, _ => true, new CoordinatorGroupState(true)));
        Assert.Null(restarted.Update.Load);
    }
}
