using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;

namespace ActorCluster.Membership.Tests;

public class FitnessTests
{
    const string Slow = "its responses are much slower than those of the other nodes";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_cut_link_impairs_both_ends_even_if_only_one_notices(bool isBothWays)
    {
        var world = new FitnessWorld(3) { TripMs = (from, to) => (from, to) == (1, 2) || (isBothWays && (from, to) == (2, 1)) ? null : 1 };
        world.Run(seconds: 9);
        Assert.Equal(["n1: its link to n2 is down", "n2: its link to n1 is down"], world.Impaired);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void A_node_whose_links_are_all_down_does_not_impair_its_peers(int nodes)
    {
        var world = new FitnessWorld(nodes) { TripMs = (from, to) => from == 1 || to == 1 ? null : 1 };
        world.Run(seconds: 60);
        Assert.Equal(["n1: most of its links are down"], world.Impaired);
        Assert.Equal([1], world.EverImpaired);
    }

    [Fact]
    public void A_crash_and_a_restart_impair_no_node()
    {
        var world = new FitnessWorld(3) { TripMs = (from, to) => from == 1 || to == 1 ? null : 1 };
        world.Run(seconds: 3);
        world.SetState(1, MemberState.Unreachable);
        world.Run(seconds: 20);
        world.SetState(1, MemberState.Up);
        world.TripMs = (_, _) => 1;
        world.Run(seconds: 20);
        Assert.Empty(world.EverImpaired);
    }

    [Fact]
    public void A_node_is_not_impaired_by_its_link_to_a_member_that_misses_its_probes()
    {
        var world = new FitnessWorld(2) { TripMs = (from, _) => from == 1 ? null : 1 };
        world.Suspect(2);
        world.Run(seconds: 20);
        Assert.Empty(world.EverImpaired);
    }

    [Theory]
    [InlineData(300)]
    [InlineData(2500)]
    public void A_slow_node_is_impaired_for_as_long_as_it_is_slow(long tripMs)
    {
        var world = new FitnessWorld(3) { TripMs = (from, to) => from == 1 || to == 1 ? tripMs : 1 };
        world.Run(seconds: 11);
        Assert.Equal([$"n1: {Slow}"], world.Impaired);
        var reports = world.Reports;
        world.Run(seconds: 600);
        Assert.Equal([$"n1: {Slow}"], world.Impaired);
        Assert.Equal([1], world.EverImpaired);
        Assert.Equal(reports, world.Reports);
    }

    [Theory]
    [InlineData(1, 90)]
    [InlineData(80, 300)]
    public void A_round_trip_below_100_ms_or_four_times_the_usual_one_is_not_slow(long usualMs, long tripMs)
    {
        var world = new FitnessWorld(3, usualMs) { TripMs = (from, to) => from == 1 || to == 1 ? tripMs : usualMs };
        world.Run(seconds: 60);
        Assert.Equal(0, world.Reports);
    }

    [Theory]
    [InlineData(300)]
    [InlineData(2500)]
    public void Uniform_latency_is_not_even_gossiped_and_hides_no_cut_link(long tripMs)
    {
        var world = new FitnessWorld(3) { TripMs = (_, _) => tripMs };
        world.Run(seconds: 600);
        Assert.Equal(0, world.Reports);

        world.TripMs = (from, to) => from + to == 3 ? null : tripMs;
        world.Run(seconds: 9);
        Assert.Equal([1, 2], world.EverImpaired);
    }

    /// <summary>Every ping is delayed independently, which makes a node stand out by chance more often than a shared backlog does.</summary>
    [Theory]
    [InlineData(3, 0.2)]
    [InlineData(3, 0.5)]
    [InlineData(3, 0.9)]
    [InlineData(7, 0.3)]
    [InlineData(7, 0.6)]
    public void Uniform_starvation_impairs_no_node_in_ten_minutes(int nodes, double delayedShare)
    {
        var random = new Xoshiro256(1);
        var world = new FitnessWorld(nodes) { TripMs = (_, _) => random.Chance(delayedShare) ? random.Next(100, 2000) : random.Next(1, 100) };
        world.Run(seconds: 600);
        Assert.Empty(world.EverImpaired);
    }

    [Fact]
    public void A_second_slow_node_of_five_stays_fit()
    {
        var world = new FitnessWorld(5) { TripMs = (from, to) => from == 1 || to == 1 ? 300 : 1 };
        world.Run(seconds: 15);
        world.TripMs = (from, to) => from <= 2 || to <= 2 ? 300 : 1;
        world.Run(seconds: 60);
        Assert.Equal([1], world.EverImpaired);
    }

    [Theory]
    [InlineData(3, new string[0])]
    [InlineData(6, new[] { "n1: its link to n2 is slow", "n2: its link to n1 is slow" })]
    public void A_slow_link_impairs_its_ends_if_they_are_at_most_a_third_of_the_nodes(int nodes, string[] impaired)
    {
        var world = new FitnessWorld(nodes) { TripMs = (from, to) => from + to == 3 ? 300 : 1 };
        world.Run(seconds: 60);
        Assert.Equal(impaired, world.Impaired);
    }

    [Fact]
    public void A_log_that_stays_stalled_impairs_its_node_and_a_pause_of_the_process_does_not()
    {
        var world = new FitnessWorld(3) { Log = node => new LogHealth(node < 3 ? 10_000 : 0, IsDiskFull: false) };
        world.Run(seconds: 1);
        world.Log = node => new LogHealth(node == 1 ? 11_000 : 0, IsDiskFull: false);
        world.Run(seconds: 1);
        Assert.Equal(["n1: its disk writes are stalled"], world.Impaired);
    }

    [Fact]
    public void Recovery_takes_30_seconds_and_doubles_with_each_relapse_up_to_ten_minutes()
    {
        var world = new FitnessWorld(1);
        Assert.Equal([30, 60, 120, 240, 480, 600, 600], Enumerable.Range(0, 7).Select(_ => SecondsToRecover()).ToList());
        world.Run(seconds: 600);
        Assert.Equal(30, SecondsToRecover());
        Assert.Null(world.ReportOf(1));

        int SecondsToRecover()
        {
            world.Log = _ => new LogHealth(0, IsDiskFull: true);
            world.Run(seconds: 1);
            Assert.Equal(["n1: its disk is full"], world.Impaired);
            world.Log = _ => default;
            world.Run(seconds: 3);
            Assert.Equal(["n1: its disk was full, and it is recovering"], world.Impaired);
            var seconds = 3;
            for (; world.Impaired.Count > 0; seconds++) world.Run(seconds: 1);
            return seconds;
        }
    }

    /// <summary>Members drop the gossip of a node whose description is too large.</summary>
    [Fact]
    public void The_largest_report_fits_into_the_description_of_any_node()
    {
        var world = new FitnessWorld(20) { TripMs = (from, to) => from > 1 ? 1 : to < 8 ? null : to < 12 ? 300 : 1 };
        world.Run(seconds: 15);
        var added = new NodeInfo
        {
            Fitness = new NodeFitness(world.ReportOf(1)) { IsRecovering = true, Peer = 2 },
            Incarnation = MemberRules.MaxNumber,
            Load = new NodeLoad { Actors = uint.MaxValue, Leads = 100_000, CpuPercent = 100, MemoryPercent = 100 },
            ProbeKey = Google.Protobuf.ByteString.CopyFrom(new byte[64]),
        };
        Assert.Equal((6, 2), (added.Fitness.DownLinks.Count, added.Fitness.SlowLinks.Count));
        Assert.InRange(added.CalculateSize(), 0, MemberRules.MaxNodeBytes - MemberRules.MaxNodeBytesAtStart);
    }
}
