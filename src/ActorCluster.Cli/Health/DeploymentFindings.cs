using System.Globalization;
using ActorCluster.Protocol.Deployments;

namespace ActorCluster.Cli.Health;

/// <summary>Describes the applications of a cluster, their rollouts, and the work that no node can handle. The functions are pure.</summary>
static class DeploymentFindings
{
    /// <summary>The node warning that shows one leader's share of the unserved work.</summary>
    public const string Condition = "unserved_grains";

    public const string Remedy = "start or deploy a node that has it, or delete what is no longer needed (docs/guides/deploying.md)";

    const int MostNamed = 8;

    /// <summary>Returns one finding for each application. A rollout is not a problem, because a canary may run for days.</summary>
    public static IEnumerable<Finding> Versions(DeploymentReport report) => report.Applications.Select(application =>
    {
        var versions = $"{application.Name}: {application.Summary}{(application.RollingOut ? $" ({NodesByVersion(application)})" : "")}";
        if (!UsesApplicationNodes(application)) return new Finding("application", versions);

        // Waiting grains are not a problem, because they are what makes an autoscaler start the first node.
        return new Finding("application", $"{versions}; {LoadOf(application, report)}")
        {
            Advice = application.Waiting == 0 ? null
                : application.Nodes > 0 ? "if they keep waiting, start an application node that has their code"
                : $"start an application node; if the application is retired: actorctl applications remove {application.Name}",
        };
    });

    /// <summary>Returns whether an application has application nodes, or has scaled to zero.</summary>
    public static bool UsesApplicationNodes(DeployedApplication application) => application.ApplicationNodes > 0 || application.Nodes == 0;

    public static IEnumerable<Finding> Unserved(DeploymentReport report) => report.Unserved.Select(work => new Finding("grains", work.Text, Remedy));

    /// <summary>Returns the kinds and methods that only some nodes have, and the grains that run away from their leader.</summary>
    public static IEnumerable<Finding> Details(DeploymentReport report)
    {
        var available = report.Nodes.Where(node => node.Available && node.Build.Length > 0).ToList();
        var kinds = report.Kinds.Where(kind => kind.Nodes.Count < available.Count).Select(kind => (Name: kind.Kind, kind.Nodes));
        var methods = report.Kinds.SelectMany(kind => kind.Methods.Where(m => m.Nodes.Count < kind.Nodes.Count)).Select(m => (m.Name, m.Nodes));
        foreach (var same in kinds.Concat(methods).Where(code => code.Nodes.Count > 0).GroupBy(code => Named(code.Nodes), StringComparer.Ordinal))
            yield return new("code", $"only on {same.Key}: {Named([.. same.Select(code => code.Name)])}");
        if (available.Where(node => !node.IsApplicationNode).Sum(node => node.Guests) is > 0 and var guests)
            yield return new("grains", string.Create(CultureInfo.InvariantCulture, $"{guests} active on another node than their partition's leader"));
    }

    static string LoadOf(DeployedApplication application, DeploymentReport report)
    {
        var waiting = $"{Counted(application.Waiting, "grain")} waiting";
        var nodes = report.Nodes.Where(node => node.IsApplicationNode && node.Application == application.Name).ToList();
        if (nodes.Count == 0) return waiting;
        var draining = nodes.Count(node => node.IsDraining) is > 0 and var count
            ? string.Create(CultureInfo.InvariantCulture, $" ({count} draining)")
            : "";
        return $"{Counted(nodes.Sum(node => node.Guests), "activation")} on {Counted(nodes.Count, "application node")}{draining}, {waiting}";
    }

    static string Counted(long count, string noun) => string.Create(CultureInfo.InvariantCulture, $"{count} {noun}{(count == 1 ? "" : "s")}");

    static string NodesByVersion(DeployedApplication application) =>
        string.Join("; ", application.Versions.Select(version => $"{version.Version} on {Named(version.Nodes)}"));

    static string Named(IReadOnlyList<string> names) => string.Join(", ", names.Take(MostNamed)) + (names.Count > MostNamed ? ", …" : "");
}
