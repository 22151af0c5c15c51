using System.Globalization;
using ActorCluster.Grains;
using ActorCluster.Raft;
using ActorCluster.Simulation.Groups;
using ActorCluster.Tables.Typed;

namespace ActorCluster.Simulation.Grains;

/// <summary>The exception that is thrown when a scenario fails for a seed. The message explains how to reproduce the run.</summary>
public sealed class GrainSimulationException(string message, Exception cause) : Exception(message, cause);

/// <summary>The result of a run that found no violation.</summary>
/// <param name="TraceHash">A hash of all events in the run, which is the same for the same seed.</param>
/// <param name="VirtualTime">The virtual time that elapsed.</param>
/// <param name="Coverage">How often each notable event occurred.</param>
public sealed record GrainSimulationReport(ulong TraceHash, TimeSpan VirtualTime, Coverage Coverage);

/// <summary>
/// Runs your grains on simulated clusters, on one thread and in virtual time, with faults that a seed determines. Each run checks that no older
/// activation of a grain commits after a newer one, that each call, message and reminder takes effect once or is a dead letter, that the replicas
/// agree, that indexes match the states, that <see cref="GrainCluster.History"/> is linearizable, and that the scenario's own assertions hold.
/// <code>
/// GrainSimulation.Check(new GrainKinds().Add&lt;TransferGrain&gt;("transfer"), async cluster =>
/// {
///     await cluster.Client().CallAsync&lt;Empty&gt;("transfer", "1", new Transfer { … });
///     await cluster.HealAsync();
///     Assert.Equal(0, …);
/// });
/// </code>
/// </summary>
public static class GrainSimulation
{
    /// <summary>
    /// The environment variable that makes <see cref="Check(GrainKinds, Func{GrainCluster, Task}, int, GrainSimulationOptions?)"/> run a single seed.
    /// </summary>
    public const string SeedVariable = "ACTORCLUSTER_SEED";

    /// <summary>The number of replicas per partition in runs that need nodes without a replica.</summary>
    const int Replicas = 3;

    /// <summary>Runs a scenario with many seeds, or with the one that <see cref="SeedVariable"/> specifies.</summary>
    /// <param name="kinds">The grain kinds. Their factories must be deterministic.</param>
    /// <param name="scenario">The clients' actions and the assertions about their results.</param>
    /// <param name="seeds">The number of seeds.</param>
    /// <param name="options">The options for all runs.</param>
    /// <returns>How often each notable event occurred.</returns>
    /// <exception cref="GrainSimulationException">A run failed. The exception describes the first failed run.</exception>
    public static Coverage Check(GrainKinds kinds, Func<GrainCluster, Task> scenario, int seeds = 20, GrainSimulationOptions? options = null) =>
        Check(_ => kinds, scenario, seeds, options);

    /// <summary>Runs a scenario with many seeds, for grains that need their node's clock.</summary>
    public static Coverage Check(
        Func<TimeProvider, GrainKinds> kinds, Func<GrainCluster, Task> scenario, int seeds = 20, GrainSimulationOptions? options = null) =>
        Check((time, _) => kinds(time), scenario, seeds, options);

    /// <summary>Runs a scenario with many seeds, for grains that need their node's clock and the cluster's tables.</summary>
    public static Coverage Check(
        Func<TimeProvider, TableClient, GrainKinds> kinds, Func<GrainCluster, Task> scenario, int seeds = 20, GrainSimulationOptions? options = null)
    {
        var coverage = new Coverage();
        if (Environment.GetEnvironmentVariable(SeedVariable) is { Length: > 0 } one)
        {
            coverage.Add(Run(ulong.Parse(one, CultureInfo.InvariantCulture), kinds, scenario, options).Coverage);
            return coverage;
        }

        for (var seed = 1UL; seed <= (ulong)seeds; seed++) coverage.Add(Run(seed, kinds, scenario, options).Coverage);
        return coverage;
    }

    /// <summary>Runs a scenario with one seed.</summary>
    /// <exception cref="GrainSimulationException">The run failed.</exception>
    public static GrainSimulationReport Run(
        ulong seed, Func<TimeProvider, GrainKinds> kinds, Func<GrainCluster, Task> scenario, GrainSimulationOptions? options = null) =>
        Run(seed, (time, _) => kinds(time), scenario, options);

    /// <inheritdoc cref="Run(ulong, Func{TimeProvider, GrainKinds}, Func{GrainCluster, Task}, GrainSimulationOptions?)"/>
    public static GrainSimulationReport Run(
        ulong seed, Func<TimeProvider, TableClient, GrainKinds> kinds, Func<GrainCluster, Task> scenario, GrainSimulationOptions? options = null)
    {
        options ??= new GrainSimulationOptions();
        var run = new GrainRun(Draw(seed, options), options, kinds, scenario);
        try
        {
            run.Go();
        }
        // This is the boundary of a run. Report any exception as the run's failure, with the seed that reproduces it.
        catch (Exception e)
        {
            throw new GrainSimulationException(
                $"seed {seed}: {e.Message}\nTo run it again: {SeedVariable}={seed} dotnet test, with a filter for this test.\n{run.Describe()}",
                e);
        }

        return new GrainSimulationReport(run.World.Trace.Hash, TimeSpan.FromMicroseconds(run.World.NowMicros), run.Coverage);
    }

    static SwarmOptions Draw(ulong seed, GrainSimulationOptions options)
    {
        if (options.Nodes is < 0 or > 7)
            throw new ArgumentOutOfRangeException(nameof(options), options.Nodes, $"{nameof(options.Nodes)} must be 0 to 7");
        var random = new Xoshiro256(seed).Split(0x6a);
        var nodes = options.Nodes > 0 ? options.Nodes : random.Next(6) switch { < 4 => 3, 4 => 5, _ => 7 };
        if (options.Moves > 0) nodes = Math.Max(nodes, Replicas + 1);
        var rate = options.IsNetworkReliable ? 0 : 0.02;
        return SwarmOptions.Draw(seed) with
        {
            Nodes = nodes,
            Voters = options.Moves > 0 ? Replicas : nodes,
            Groups = options.Partitions,
            // The network has an endpoint for each client, which an application node needs too.
            Clients = options.Clients + options.ApplicationNodes,
            TickMicros = 20_000,
            ClockSkew = 0,
            LeaseReads = random.Chance(0.3),
            Network = new NetworkFaults(50, random.Next(200, 3_000), random.Chance(0.5) ? 0 : rate, 0, random.Chance(0.5) ? 0 : rate, 500_000),
            DiskMicros = random.Next(100, 5_000),
            ApplyMicros = random.Next(1, 1_000),
            SnapshotEntries = random.Chance(0.5) ? 0 : random.Next(20, 100),
            MaxAppendBytes = 5_000,
            MaxInflightMessages = 64,
            SegmentBytes = 1 << 16,
            MaxLogBytes = long.MaxValue,
            ShortReads = 0,
            SleepAfterTicks = 0,
            QuietEveryMicros = 0,
            CheckEveryMicros = 0,
            NemesisMicros = (int)options.FaultEvery.TotalMicroseconds,
            Outages = 0.1,
            Moves = [.. options.Faults.Where(_ => random.Chance(0.6))],
        };
    }
}
