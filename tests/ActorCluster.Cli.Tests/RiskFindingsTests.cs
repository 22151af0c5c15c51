using ActorCluster.Cli.Health;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Membership;
using Member = ActorCluster.Protocol.Admin.Member;

namespace ActorCluster.Cli.Tests;

/// <summary>Tests the findings about zones and backups, which advise without failing the command.</summary>
public class RiskFindingsTests
{
    [Theory]
    [InlineData("default default default", "no Zone is set on the members", true)]
    [InlineData("a default c", "no Zone is set on n2,", true)]
    [InlineData("a b c", "no zone holds a majority", false)]
    [InlineData("a a b c", "zone a holds a majority of the coordinator's voters and of the replicas of 1 of 1 partitions, although", true)]
    [InlineData("a a b b", "zone a holds a majority of the coordinator's voters and of the replicas of 1 of 1 partitions; surviving", false)]
    [InlineData("a a a", "zone a holds a majority", false)]
    public void Missing_zones_and_an_avoidable_majority_get_advice(string zones, string expected, bool advises)
    {
        var finding = Assert.Single(ZoneFindings.Of(MembersIn(zones), PartitionsOn([1, 2, 3])));

        Assert.StartsWith(expected, finding.What, StringComparison.Ordinal);
        Assert.Equal((advises, false), (finding.Advice is not null, finding.IsProblem));
    }

    [Fact]
    public void Only_the_exposed_partitions_are_counted()
    {
        var finding = Assert.Single(ZoneFindings.Of(MembersIn("a b c c"), PartitionsOn([1, 2, 3], [1, 3, 4])));

        Assert.StartsWith("zone c holds a majority of the replicas of 1 of 2 partitions,", finding.What, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(MemberState.Leaving)]
    [InlineData(MemberState.Removed)]
    public void A_member_that_leaves_does_not_make_a_majority_avoidable(MemberState state)
    {
        var members = MembersIn("a a b c");
        members.Members_[3].State = state;

        Assert.Null(Assert.Single(ZoneFindings.Of(members, PartitionsOn([1, 2, 3]))).Advice);
    }

    [Fact]
    public void A_single_node_needs_no_zone() => Assert.Empty(ZoneFindings.Of(MembersIn("default"), PartitionsOn([1])));

    [Fact]
    public void A_backup_gets_advice_until_it_has_a_point()
    {
        var backup = new BackupStatus { Place = "/backups" };
        Assert.Contains("BackupTo", BackupFinding.Of(new Members()).Advice, StringComparison.Ordinal);
        Assert.Contains("first copy", BackupFinding.Of(new Members { Backup = backup }).Advice, StringComparison.Ordinal);

        backup.Error = "/backups belongs to cluster lost";
        Assert.Equal(backup.Error, BackupFinding.Of(new Members { Backup = backup }).Advice);

        (backup.RestorableMs, backup.AgeMs, backup.Error) = (1, 4_200, "");
        Assert.Equal(new Finding("backups", "the last point in /backups is 4 s old"), BackupFinding.Of(new Members { Backup = backup }));
    }

    [Fact]
    public void A_failing_backup_is_not_ok_although_it_has_a_point()
    {
        var backup = new BackupStatus { Place = "/backups", RestorableMs = 1, AgeMs = 4_200, Error = "the disk is full" };

        Assert.Equal(backup.Error, BackupFinding.Of(new Members { Backup = backup }).Advice);
    }

    /// <summary>Returns one member for each zone name. The first three are the coordinator's voters.</summary>
    static Members MembersIn(string zones) => new()
    {
        Members_ =
        {
            zones.Split(' ').Select(
                (zone, i) => new Member { Uid = (ulong)i + 1, Name = $"n{i + 1}", Zone = zone, State = MemberState.Up, CoordinatorVoter = i < 3 }),
        },
    };

    static Partitions PartitionsOn(params ulong[][] replicas) =>
        new() { Partitions_ = { replicas.Select(uids => new PartitionInfo { Partition = new Partition { Replicas = { uids } } }) } };
}
