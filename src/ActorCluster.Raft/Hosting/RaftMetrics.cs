using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;

namespace ActorCluster.Raft;

/// <summary>The consensus counters (meter ActorCluster.Raft), shared by all nodes in the process.</summary>
static class RaftMetrics
{
    static readonly Meter Meter = new("ActorCluster.Raft");

    /// <summary>Snapshots taken because the node's log was large.</summary>
    public static readonly Counter<long> SnapshotsWanted = Meter.CreateCounter<long>(
        "actorcluster.raft.snapshots_wanted", description: "Snapshots that a group took to reduce the size of the node's log");

    /// <summary>Consistency checks that found diverged replicas.</summary>
    public static readonly Counter<long> Divergences = Meter.CreateCounter<long>(
        "actorcluster.raft.divergences", description: "Checks that found replicas of a group with different states");

    /// <summary>Consistency checks that a replica skipped, or whose result it did not learn in time.</summary>
    public static readonly Counter<long> IncompleteChecks = Meter.CreateCounter<long>(
        "actorcluster.raft.incomplete_checks", description: "Checks of a group's replicas that did not complete in time and will be repeated");

    /// <summary>The running hosts, which the gauge reads.</summary>
    public static readonly ConditionalWeakTable<RaftHost, RaftHost> Hosts = [];

    /// <summary>How far the consistency checks lag behind the changes.</summary>
    public static readonly ObservableGauge<double> OldestUnchecked = Meter.CreateObservableGauge(
        "actorcluster.raft.oldest_unchecked",
        () => Hosts.Select(host => host.Key.OldestUnchecked.TotalSeconds).DefaultIfEmpty().Max(),
        "s",
        "Age of the oldest change to a replica that no comparison with the other replicas has covered");
}
