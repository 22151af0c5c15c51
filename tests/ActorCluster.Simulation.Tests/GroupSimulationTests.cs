using System.Diagnostics;
using System.Globalization;
using ActorCluster.Simulation.Groups;
using Xunit.Abstractions;

namespace ActorCluster.Simulation.Tests;

/// <summary>
/// Runs many seeds of <see cref="GroupSimulation"/>. A failure prints the command that replays its seed. The environment variables are SIM_FROM
/// (first seed), TEST_SEEDS (number of seeds) and SIM_STEPS (minimum core steps per run). Program.cs does the same outside a test.
/// </summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class GroupSimulationTests(ITestOutputHelper output)
{
    const int DefaultSeeds = 200;

    /// <summary>The situations that the default seeds must cover, because a state that the generator never reaches is not tested.</summary>
    static readonly string[] Covered =
    [
        "conflicting tail overwritten", "crash that lost unsynced writes", "died inside a disk operation", "disk wiped", "wiped node replaced",
        "election won",
        "joint configuration committed", "joint configuration taken back", "leader stepped down", "message duplicated", "message lost",
        "new leader struck", "read at a follower", "read by lease", "request repeated",
        "snapshot installed", "snapshot taken", "stopped by a disk error", "suspect replica repaired", "torn write", "write ended NotExecuted",
        "write ended Unknown",
        "read confirmed by support", "support was not enough", "read of a sleeping group", "withdrawal listed", "withdrawals missed",
        "group slept", "entries kept for an absent member",
        "slept and woken by peer loss",
        "restarted replica of a sleeping group found its leader",
        "node stood still and woke its groups",
        "all replicas compared", "state equal to a majority's",
        "disk: write cut at a byte", "disk: any sectors of a write kept", "disk: rename lost", "disk: bit flipped", "disk: sector reads as zeros",
        "disk: sector holds what belongs elsewhere",
        "disk: no room", "disk: sync failed",
        "run of 8 to 32 groups",
        .. Enumerable.Range(1, 7).Select(nodes => $"run of {nodes} nodes"),
        .. Enum.GetNames<NemesisMove>().Select(m => $"nemesis: {m}"),
    ];

    /// <summary>The situations that twice as many seeds must cover.</summary>
    static readonly string[] Rare = ["append refused for want of room", "waited for room on the disk"];

    [Fact]
    public void Seeds()
    {
        var plan = new SwarmPlan(
            ulong.Parse(Setting("SIM_FROM", "1"), CultureInfo.InvariantCulture),
            Sweep.Seeds(usual: DefaultSeeds, large: 2 * DefaultSeeds),
            int.Parse(Setting("SIM_STEPS", "0"), CultureInfo.InvariantCulture),
            Workers: Environment.ProcessorCount,
            RepeatEvery: 50);
        var summary = SwarmRunner.Run(plan);
        output.WriteLine(summary.ToString());
        output.WriteLine(summary.Coverage.ToString());
        if (summary.Failed is { } failed) Assert.Fail(FailureReport.Of(failed));
        Assert.True(summary.LeastCoreSteps >= plan.MinCoreSteps, $"a run made only {summary.LeastCoreSteps} core steps");
        if (plan.Seeds >= DefaultSeeds)
            Assert.Empty(Covered.Concat(plan.Seeds >= 2 * DefaultSeeds ? Rare : []).Where(
                c => !summary.Coverage.Counts.TryGetValue(c, out var times) || times == 0));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Reads_that_their_callers_confirm_are_linearizable(int nodes)
    {
        HashSet<string> covered = [];
        for (var seed = 1UL; seed <= (ulong)Sweep.Seeds(usual: 8, large: 300); seed++)
        {
            var options = SwarmOptions.Draw(seed) with { Nodes = nodes, Voters = nodes, Groups = 2, LeaseReads = false, CallerProofs = true };
            var report = GroupSimulation.Run(options with { Moves = [.. options.Moves.Union([NemesisMove.StallLeader])] });
            if (report.Failure is not null) Assert.Fail(FailureReport.Of(report));
            covered.UnionWith(report.Coverage.Counts.Keys);
        }

        Assert.Superset(new HashSet<string> { "read confirmed by its client", "condition of a read failed" }, covered);
        Assert.True(nodes > 3 || covered.Contains("read confirmed by its stamp"));
    }

    /// <summary>
    /// Real connections do not duplicate requests either. A late copy of a rejected write would be executed, which random runs hit once in thousands.
    /// </summary>
    [Fact]
    public void The_simulated_network_does_not_duplicate_conditional_writes()
    {
        for (var seed = 1UL; seed <= 30; seed++)
        {
            var report = GroupSimulation.Run(SwarmOptions.Draw(seed) with
            {
                Nodes = 1,
                Voters = 1,
                Groups = 1,
                Keys = 2,
                Clients = 4,
                OperationsPerClient = 40,
                Moves = [],
                ClientsWithoutSession = 0,
                Network = NetworkFaults.None with { Duplicate = 0.9, Straggle = 0.5, MaxStraggleMicros = 1_000_000 },
            });
            if (report.Failure is not null) Assert.Fail(FailureReport.Of(report));
        }
    }

    [Fact]
    public void The_same_seed_gives_the_same_trace()
    {
        for (var seed = 1UL; seed <= 12; seed++)
        {
            var first = GroupSimulation.Run(SwarmOptions.Draw(seed));
            var second = GroupSimulation.Run(SwarmOptions.FromJson(SwarmOptions.Draw(seed).ToJson()));
            Assert.True(first.Steps > 100, $"seed {seed} does nothing");
            Assert.Equal(
                (first.TraceHash, first.Steps, first.CoreSteps, first.VirtualMicros),
                (second.TraceHash, second.Steps, second.CoreSteps, second.VirtualMicros));
        }
    }

    /// <summary>Per-process variation (string hash codes, addresses, thread order) must not affect a run.</summary>
    [Fact]
    public void The_same_seed_gives_the_same_trace_in_another_process()
    {
        var seeds = Enumerable.Range(1, 6).Select(s => (ulong)s);
        var here = seeds.Select(seed => GroupSimulation.Run(SwarmOptions.Draw(seed))).Select(
            r => $"{r.Options.Seed} {r.TraceHash:x16} {r.CoreSteps}");
        var start = new ProcessStartInfo(Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? "dotnet")
        {
            RedirectStandardOutput = true,
            ArgumentList = { typeof(SwarmRunner).Assembly.Location, "--from", "1", "--seeds", "6", "--hashes" },
        };
        using var other = Process.Start(start)!;
        var there = other.StandardOutput.ReadToEnd().Split('\n').Take(6).Order(StringComparer.Ordinal);
        other.WaitForExit();
        Assert.Equal(0, other.ExitCode);
        Assert.Equal(here, there);
    }

    [Fact]
    public void Different_seeds_give_different_traces() =>
        Assert.Equal(20, Enumerable.Range(1, 20).Select(seed => GroupSimulation.Run(SwarmOptions.Draw((ulong)seed)).TraceHash).Distinct().Count());

    /// <summary>
    /// A core step is one call into one core. In a quiet run, these are the ticks plus a few for the election, the session, the operation and the
    /// scan.
    /// </summary>
    [Fact]
    public void Core_steps_count_calls_into_cores_and_nothing_else()
    {
        var quiet = SwarmOptions.Draw(1) with
        {
            Nodes = 1,
            Voters = 1,
            Groups = 1,
            Clients = 1,
            OperationsPerClient = 1,
            Moves = [],
            ClockSkew = 0,
            SnapshotEntries = 0,
            SleepAfterTicks = 0,
            CheckEveryMicros = 0
        };
        var report = GroupSimulation.Run(quiet);
        Assert.True(report.Ok, report.Failure);
        var ticks = report.VirtualMicros / quiet.TickMicros;
        Assert.InRange(report.CoreSteps, ticks, ticks + 40);
    }

    [Fact]
    public void A_run_continues_until_it_reaches_the_requested_core_steps()
    {
        var report = GroupSimulation.Run(SwarmOptions.Draw(2) with { MinCoreSteps = 60_000 });
        Assert.True(report.Ok, report.Failure);
        Assert.InRange(report.CoreSteps, 60_000, 120_000);
    }

    static string Setting(string name, string otherwise) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : otherwise;
}
