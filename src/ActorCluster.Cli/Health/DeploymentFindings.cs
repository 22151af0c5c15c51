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
    public static IEnumerable<Finding> Versions(DeploymentReport report) => report.Applications.Select(application => new Finding(
        "application", $"{application.Name}: {application.Summary}{(application.RollingOut ? $" ({NodesByVersion(application)})" : "")}"));

    public static IEnumerable<Finding> Unserved(DeploymentReport report) => report.Unserved.Select(work => new Finding("grains", work.Text, Remedy));

    /// <summary>Returns the kinds and methods that only some nodes have, and the grains that run away from their leader.</summary>
    public static IEnumerable<Finding> Details(DeploymentReport report)
    {
        var available = report.Nodes.Where(node => node.Available && node.Build.Length > 0).ToList();
        var kinds = report.Kinds.Where(kind => kind.Nodes.Count < available.Count).Select(kind => (Name: kind.Kind, kind.Nodes));
        var methods = report.Kinds.SelectMany(kind => kind.Methods.Where(m => m.Nodes.Count < kind.Nodes.Count)).Select(m => (m.Name, m.Nodes));
        foreach (var same in kinds.Concat(methods).Where(code => code.Nodes.Count > 0).GroupBy(code => Named(code.Nodes), StringComparer.Ordinal))
            yield return new("code", $"only on {same.Key}: {Named([.. same.Select(code => code.Name)])}");
        if (available.Sum(node => node.Guests) is > 0 and var guests)
            yield return new("grains", string.Create(CultureInfo.InvariantCulture, $"{guests} active on another node than their partition's leader"));
    }

    static string NodesByVersion(DeployedApplication application) =>
        string.Join("; ", application.Versions.Select(version => $"{version.Version} on {Named(version.Nodes)}"));

    static string Named(IReadOnlyList<string> names) => string.Join(", ", names.Take(MostNamed)) + (names.Count > MostNamed ? ", …" : "");
}
