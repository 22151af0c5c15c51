using System.Globalization;
using ActorCluster.Simulation.Groups;
using Xunit.Abstractions;

namespace ActorCluster.Simulation.Tests;

/// <summary>
/// A harness that cannot find the bugs that other systems shipped proves nothing (faults F4). Each bug is injected and must be found within a bounded
/// number of seeds; those visible to clients must also be found with all internal checks disabled.
/// </summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class InjectedFaultTests(ITestOutputHelper output)
{
    /// <summary>The number of seeds in a CI run. No fault may need more.</summary>
    const int CiSeeds = 400;

    [Theory]
    [InlineData(InjectedFault.AcknowledgeBeforeSync, 20)]
    [InlineData(InjectedFault.ForgetVoteOnRestart, 50)]
    [InlineData(InjectedFault.TrustDamagedLog, 100)]
    [InlineData(InjectedFault.ReadWithoutQuorum, CiSeeds)]
    [InlineData(InjectedFault.ReadBeforeOwnCommit, CiSeeds)]
    [InlineData(InjectedFault.NoSessionDeduplication, 100)]
    [InlineData(InjectedFault.WakeByIndexOnly, CiSeeds)]
    [InlineData(InjectedFault.SnapshotWithoutSessions, CiSeeds)]
    [InlineData(InjectedFault.ReportLostLeadershipAsNotExecuted, CiSeeds)]
    [InlineData(InjectedFault.AppendTruncatesTooMuch, 50)]
    [InlineData(InjectedFault.AppliedIndexSavedApart, 20)]
    [InlineData(InjectedFault.LogReleasedBeforeSnapshot, CiSeeds)]
    [InlineData(InjectedFault.LearnerCountedInQuorum, 100)]
    [InlineData(InjectedFault.WipedDiskKeepsUid, CiSeeds)]
    [InlineData(InjectedFault.SleepersNotWoken, 200)]
    internal void An_injected_fault_is_detected(InjectedFault fault, int withinSeeds) => Find(fault, withinSeeds, seed => SwarmOptions.Draw(seed));

    [Theory]
    [InlineData(InjectedFault.AcknowledgeBeforeSync, 200)]
    [InlineData(InjectedFault.ReadWithoutQuorum, CiSeeds)]
    [InlineData(InjectedFault.ReadBeforeOwnCommit, CiSeeds)]
    [InlineData(InjectedFault.NoSessionDeduplication, 100)]
    [InlineData(InjectedFault.WakeByIndexOnly, CiSeeds)]
    [InlineData(InjectedFault.ReportLostLeadershipAsNotExecuted, CiSeeds)]
    [InlineData(InjectedFault.AppliedIndexSavedApart, 100)]
    internal void An_injected_fault_is_detected_from_client_histories(InjectedFault fault, int withinSeeds) =>
        Find(fault, withinSeeds, seed => SwarmOptions.Draw(seed) with { CheckInside = false });

    /// <summary>Needs two logs of which neither is ahead in both term and index, which requires tails from several terms.</summary>
    [Fact]
    public void B3_A_vote_compared_field_by_field_is_found() => Find(InjectedFault.VoteComparedFieldByField, 300, TailsOfManyTerms);

    /// <summary>Figure 8 of the Raft paper: log tails from several terms, and a leader that fails between two appends.</summary>
    [Fact]
    public void B5_Commit_of_an_older_term_by_counting_is_found() => Find(InjectedFault.CommitOldTermByCounting, 300, TailsOfManyTerms);

    /// <summary>Returns options with three nodes, slow disks, one entry per append, and leaders that fail right after their election.</summary>
    static SwarmOptions TailsOfManyTerms(ulong seed)
    {
        var options = SwarmOptions.Draw(seed);
        return options with
        {
            Nodes = 3,
            Voters = 3,
            Groups = 4,
            Clients = 1,
            OperationsPerClient = 20,
            TickMicros = 40_000,
            DiskMicros = 100_000,
            Network = options.Network with { MaxDelayMicros = 40_000 },
            MaxAppendBytes = 1,
            Moves = [NemesisMove.StrikeNewLeader],
            NemesisMicros = 200_000,
            SafetyMicros = 30_000_000,
        };
    }

    /// <summary>
    /// A client must read twice at one follower while a response to the first read is still in flight. This needs many reads of one key, duplicated
    /// and delayed responses, and followers that apply late. Only client-visible results are checked.
    /// </summary>
    [Fact]
    public void C2_A_reused_read_id_is_found() => Find(
        InjectedFault.ReadIdReused,
        100,
        seed => SwarmOptions.Draw(seed) with
        {
            Nodes = 3,
            Voters = 3,
            Groups = 1,
            Clients = 6,
            Keys = 1,
            OperationsPerClient = 150,
            TickMicros = 40_000,
            DiskMicros = 500,
            ApplyMicros = 100_000,
            Network = new NetworkFaults(50, 1_000, Loss: 0, Duplicate: 0.3, Straggle: 0.3, MaxStraggleMicros: 100_000),
            LeaseReads = false,
            Moves = [],
            SafetyMicros = 3_000_000,
            CheckInside = false,
        });

    /// <summary>
    /// Most clients of a stalled leader wait for its response, and few call it again after another leader has taken over. So this uses three nodes,
    /// one group, many frequent callers, and repeatedly stalled leaders. Only client-visible results are checked.
    /// </summary>
    [Fact]
    public void B9_C5_A_lease_counted_in_ticks_is_found() => Find(
        InjectedFault.LeaseCountedInTicks,
        60,
        seed => SwarmOptions.Draw(seed) with
        {
            Nodes = 3,
            Voters = 3,
            Groups = 1,
            Keys = 2,
            Clients = 8,
            OperationsPerClient = 150,
            LeaseReads = true,
            Moves = [NemesisMove.StallLeader],
            NemesisMicros = 1_500_000,
            CheckInside = false,
        });

    /// <summary>A deposed leader must get a read before it learns of its successor. Only client-visible results are checked.</summary>
    [Fact]
    public void A_missing_increment_of_the_support_epoch_is_found() => Find(InjectedFault.SupportNotWithdrawn, 60, WithStalledLeaders);

    [Fact]
    public void A_stamp_that_is_read_before_its_request_is_found() =>
        Find(InjectedFault.StampBeforeRequest, 300, seed => WithStalledLeaders(seed) with { CallerProofs = true });

    [Fact]
    public void A_stamp_from_an_earlier_ping_is_found() =>
        Find(InjectedFault.StampOfEarlierPing, 300, seed => WithStalledLeaders(seed) with { CallerProofs = true });

    /// <summary>
    /// The product's own replica comparison must find the fault, not the oracle, which sees all replicas, or a client that reads from that replica.
    /// </summary>
    [Fact]
    public void A_corrupted_state_is_detected_by_the_consistency_check() => Find(
        InjectedFault.StateGoesWrong,
        100,
        seed => SwarmOptions.Draw(seed) with { CheckEveryMicros = 1_000_000, CheckInside = false },
        by: "a consistency check found");

    static SwarmOptions WithStalledLeaders(ulong seed) => SwarmOptions.Draw(seed) with
    {
        Nodes = 3,
        Voters = 3,
        Groups = 1,
        Keys = 1,
        Clients = 8,
        OperationsPerClient = 150,
        LeaseReads = false,
        Moves = [NemesisMove.StallLeader],
        NemesisMicros = 1_500_000,
        CheckInside = false,
    };

    void Find(InjectedFault fault, int withinSeeds, Func<ulong, SwarmOptions> draw, string by = "")
    {
        for (var seed = 1UL; seed <= (ulong)withinSeeds; seed++)
        {
            var report = GroupSimulation.Run(draw(seed) with { Fault = fault });
            if (report.Ok || !report.Failure!.Split('\n')[0].Contains(by, StringComparison.Ordinal)) continue;
            output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{fault}: found by seed {seed}: {report.Failure!.Split('\n')[0]}"));
            // A check must have found the failure, not a crash of the harness, and the same seed must pass without the fault.
            Assert.Matches("^(OracleViolationException|InvariantViolationException):", report.Failure);
            var without = GroupSimulation.Run(draw(seed));
            Assert.True(without.Ok, without.Failure);
            return;
        }

        Assert.Fail($"{fault} was not found by {withinSeeds} seeds");
    }
}
