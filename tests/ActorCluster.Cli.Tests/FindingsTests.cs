using ActorCluster.Cli.Health;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Membership;
using Member = ActorCluster.Protocol.Admin.Member;

namespace ActorCluster.Cli.Tests;

public class FindingsTests
{
    static readonly DateTimeOffset Now = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Dead_letters_of_a_node_that_cannot_be_reached_are_reported_once_through_the_others()
    {
        var relayed = new NodeVitals { ClusterWarnings = { new NodeWarning { Node = "n3", Condition = "dead_letters", Text = "dead letters: 2" } } };
        NodeReport[] nodes =
            [new(new() { Name = "n1" }) { Vitals = relayed }, new(new() { Name = "n2" }) { Vitals = relayed }, new(new() { Name = "n3" })];

        var finding = Assert.Single(ClusterFindings.Of(new Members { Formed = true }, new Partitions(), nodes));

        Assert.Equal(("n3", "dead letters: 2", true), (finding.About, finding.What, finding.IsProblem));
    }

    [Fact]
    public void A_warning_of_several_nodes_is_reported_once_with_the_figures_that_differ()
    {
        NodeReport[] nodes =
        [
            Warned("n1", "backup_behind", "the backup is 61 s behind"), Warned("n2", "backup_behind", "the backup is 62 s behind"),
            Warned("n3", "backup_behind", "the backup is 61 s behind"),
            Warned("n4", "log_long", "the log has 9 segments"), Warned("n5", "log_long", "the log has 9 segments"),
        ];

        var found = ClusterFindings.Of(new Members { Formed = true }, new Partitions(), nodes);

        // The remedy for a long log has the address of its node.
        Assert.Equal(["n1, n3", "n4", "n5"], found.Select(finding => finding.About));
        Assert.Equal("the backup is 61 s behind; also on n2 (62)", found[0].What);

        static NodeReport Warned(string name, string condition, string text) => new(new() { Name = name, Address = $"{name}:4050" })
        {
            Vitals = new() { Warnings = { new NodeWarning { Node = name, Condition = condition, Text = text } } },
        };
    }

    [Fact]
    public void A_healthy_cluster_yields_one_finding()
    {
        var finding = Assert.Single(ClusterFindings.Of(MembersOf(), PartitionsOf(1, 2), [Report("n1")]));
        Assert.Equal("3 members are Up, and all 2 partitions have a leader", finding.What);
        Assert.False(finding.IsProblem);
    }

    [Fact]
    public void A_lost_node_is_reported_with_a_remedy()
    {
        var members = MembersOf(MemberState.Unreachable);
        var found = ClusterFindings.Of(members, PartitionsOf(1, 1), []);
        Assert.Equal(("n1", "Unreachable: missed 3 probes"), (found[0].About, found[0].What));
        Assert.Contains("actorctl remove n1", found[0].Remedy, StringComparison.Ordinal);
        Assert.Single(found); // two of three voters are a majority
    }

    [Theory]
    [InlineData(false, "check its CPU, its thread pool and its network")]
    [InlineData(true, null)]
    public void An_impaired_node_is_reported_once_and_is_a_problem_until_it_recovers(bool isRecovering, string? remedy)
    {
        var members = MembersOf();
        var slow = members.Members_[1];
        (slow.Fitness, slow.Impaired) = (new NodeFitness { Impairment = Impairment.Slow, IsRecovering = isRecovering }, "it is slow");
        var vitals = new NodeVitals();
        if (!isRecovering) vitals.Warnings.Add(new NodeWarning { Condition = "impaired", Text = "it is impaired: it is slow" });

        var found = ClusterFindings.Of(members, PartitionsOf(1, 1), [new NodeReport(slow) { Vitals = vitals }]);

        Assert.Equal(new Finding("n2", "impaired: it is slow", remedy), Assert.Single(found));
    }

    [Fact]
    public void Without_a_majority_it_lists_the_nodes_to_restart()
    {
        var found = ClusterFindings.Of(MembersOf(MemberState.Unreachable, MemberState.Unreachable), PartitionsOf(0, 1), []);
        Assert.Equal(["n1", "n2", "coordinator", "partitions"], found.Select(f => f.About));
        Assert.StartsWith("restart n1 or n2;", found[2].Remedy, StringComparison.Ordinal);
        Assert.Equal("1 of 2 have no leader and are unavailable: 0", found[3].What);
        Assert.StartsWith("restart n1, n2:", found[3].Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void Transient_conditions_are_not_problems_and_come_last()
    {
        var partitions = PartitionsOf(1, 1);
        partitions.Partitions_[1].UnderWay = "a replica moves to n3";
        var full = Report("n3", v => v.Warnings.Add(new NodeWarning { Condition = "disk_full", Text = "its disk is full" }));
        var found = ClusterFindings.Of(MembersOf(MemberState.Leaving), partitions, [full]);
        Assert.Equal([("n3", true), ("n1", false), ("partitions", false)], found.Select(f => (f.About, f.IsProblem)));
        Assert.Equal("free space on its disk", found[0].Remedy);
    }

    [Fact]
    public void A_forming_cluster_lists_the_missing_nodes() =>
        Assert.Contains(
            "h:3", Assert.Single(ClusterFindings.Of(new Members { WaitingFor = { "h:3" } }, new Partitions(), [])).What, StringComparison.Ordinal);

    [Fact]
    public void Each_passing_check_yields_one_finding()
    {
        var found = DoctorChecks.Of([Report("n1"), Report("n2")], null, Now);
        Assert.Equal(["ports", "versions", "clocks", "disks", "open files", "certificates"], found.Select(f => f.About));
        Assert.DoesNotContain(found, f => f.IsProblem);
    }

    [Fact]
    public void Each_problem_has_its_remedy()
    {
        var sick = Report("n2", v =>
        {
            (v.SyncUs, v.OpenFiles, v.MaxOpenFiles) = (32_000, 900, 1024);
            v.CertificateEndsMs = (ulong)Now.AddDays(3).ToUnixTimeMilliseconds();
        }) with
        { Ahead = TimeSpan.FromSeconds(4), HttpTrouble = "Connection refused" };
        sick.Member.Version = "0.3.0";
        var silent = new NodeReport(new Member { Name = "n3", Address = "h:3", Version = "0.2.0" }) { Silence = "no answer" };
        var found = DoctorChecks.Of([Report("n1"), sick, silent], new CertificateLife("actorctl", Now.AddDays(-1)), Now);
        Assert.All(found, f => Assert.NotNull(f.Remedy));
        Assert.Equal(
            [
                "does not respond at h:3: no answer",
                "does not serve HTTP at h:80: Connection refused",
                "0.2.0 on n1, n3, 0.3.0 on n2",
                "n2 is 4.0 s ahead of n1",
                "a sync of its disk takes 32 ms, and every write waits for one",
                "has 900 files and connections open, and its limit is 1024",
                "its certificate expires at 2026-03-04T12:00:00.000Z",
                "its certificate expired at 2026-02-28T12:00:00.000Z",
            ],
            found.Select(f => f.What));
    }

    /// <summary>A response that took a second gives only an imprecise clock offset.</summary>
    [Fact]
    public void Clocks_are_not_blamed_for_a_slow_network()
    {
        var far = Report("n2") with { Ahead = TimeSpan.FromSeconds(1), Unsure = TimeSpan.FromSeconds(0.9) };
        Assert.DoesNotContain(DoctorChecks.Of([Report("n1"), far], null, Now), f => f.IsProblem);
    }

    [Theory]
    [InlineData("backup_unreachable", "backups")]
    [InlineData("disk_full", "disks")]
    [InlineData("clock_wrong", "clocks")]
    [InlineData("tls_files_invalid", "certificates")]
    public void No_check_passes_while_a_node_warns_about_its_subject(string condition, string subject)
    {
        NodeReport[] nodes = [Report("n1"), Report("n2", vitals => vitals.Warnings.Add(new NodeWarning { Condition = condition }))];
        Finding[] checks = [.. DoctorChecks.Of(nodes, null, Now), new("backups", "the last point is 4 s old")];

        Assert.Equal(subject, Assert.Single(checks.Except(DoctorChecks.WithoutContradicted(checks, nodes))).About);
    }

    static NodeReport Report(string name, Action<NodeVitals>? change = null)
    {
        var vitals = new NodeVitals { Node = name, SyncUs = 900, OpenFiles = 100, MaxOpenFiles = 65_536 };
        change?.Invoke(vitals);
        return new NodeReport(new Member { Name = name, Address = "h:1", HttpAddress = "h:80", Version = "0.2.0", State = MemberState.Up })
        {
            Vitals = vitals,
        };
    }

    /// <summary>Three voters, the first of which are in these states.</summary>
    static Members MembersOf(params MemberState[] states)
    {
        var members = new Members { Formed = true };
        for (var i = 0; i < 3; i++)
        {
            var state = i < states.Length ? states[i] : MemberState.Up;
            members.Members_.Add(new Member
            {
                Uid = (ulong)i + 1,
                Name = $"n{i + 1}",
                State = state,
                CoordinatorVoter = true,
                Evidence = state == MemberState.Unreachable ? "missed 3 probes" : "",
            });
        }

        return members;
    }

    static Partitions PartitionsOf(params ulong[] leaders)
    {
        var partitions = new Partitions();
        foreach (var leader in leaders)
            partitions.Partitions_.Add(new PartitionInfo
            {
                Partition = new Partition { Id = (uint)partitions.Partitions_.Count },
                Leader = leader,
                ReplicaNames = { "n1", "n2", "n3" },
            });
        return partitions;
    }
}
