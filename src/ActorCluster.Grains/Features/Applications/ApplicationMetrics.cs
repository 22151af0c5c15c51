using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using ActorCluster.Grains.Features.Deployments;
using ActorCluster.Grains.Hosting;

namespace ActorCluster.Grains.Features.Applications;

/// <summary>The metrics of application nodes as the storage nodes of this process see them (meter <c>ActorCluster.Applications</c>).</summary>
static class ApplicationMetrics
{
    static readonly Meter Meter = new("ActorCluster.Applications");

    /// <summary>A node that ends without being stopped is not kept alive.</summary>
    static readonly ConditionalWeakTable<DeploymentMonitor, KindHosts> Nodes = [];

    static ApplicationMetrics()
    {
        Meter.CreateObservableGauge(
            "actorcluster.applications.waiting", ObserveWaiting, "{grain}",
            "Grains for which a call or a delivery has found no node in the last 30 seconds, by `application`");
        Meter.CreateObservableGauge(
            "actorcluster.applications.nodes", () => Observe(_ => 1), "{node}", "Attached application nodes, by `application`");
        Meter.CreateObservableGauge(
            "actorcluster.applications.activations", () => Observe(node => node.Activations), "{activation}",
            "Activations on the attached application nodes, by `application`");
    }

    public static void Watch(DeploymentMonitor monitor, KindHosts hosts) => Nodes.Add(monitor, hosts);

    public static void Forget(DeploymentMonitor monitor) => Nodes.Remove(monitor);

    static IEnumerable<Measurement<long>> ObserveWaiting() =>
        from node in Nodes
        from waiting in node.Key.Waiting()
        group (long)waiting.Value by waiting.Key into counts
        select Measure(counts.Key, counts.Sum());

    /// <summary>Each storage node sees all application nodes, so several in one process do not add up.</summary>
    static IEnumerable<Measurement<long>> Observe(Func<ApplicationNode, long> what) =>
        from node in Nodes
        let known = node.Value.Catalog.Applications
        from name in known.Builds.Select(build => build.Manifest.Name).Distinct()
        group known.Nodes.Values.Where(attached => attached.Code.Build.Manifest.Name == name).Sum(what) by name into sums
        select Measure(sums.Key, sums.Max());

    static Measurement<long> Measure(string application, long value) => new(value, new KeyValuePair<string, object?>("application", application));
}
