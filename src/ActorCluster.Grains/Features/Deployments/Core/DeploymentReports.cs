using System.Globalization;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;

namespace ActorCluster.Grains.Deployments;

/// <summary>Builds the report that shows operators which node runs what.</summary>
static class DeploymentReports
{
    /// <summary>Builds whose first nodes start within this time, in milliseconds, have started together.</summary>
    const ulong TogetherMs = 30_000;

    /// <param name="catalog">The builds of the nodes.</param>
    /// <param name="replies">What each available member has reported about itself.</param>
    public static DeploymentReport Of(BuildCatalog catalog, IReadOnlyDictionary<NodeUid, DeploymentReply> replies)
    {
        var members = catalog.Members.OrderBy(member => member.Name, StringComparer.Ordinal).ToList();
        var applications = members.Where(member => catalog.Of(member) is not null)
            .GroupBy(member => catalog.Of(member)!.Build.Manifest.Name, StringComparer.Ordinal).OrderBy(nodes => nodes.Key, StringComparer.Ordinal);
        return new DeploymentReport
        {
            Applications = { applications.Select(nodes => ApplicationOf(nodes.Key, [.. nodes], catalog)) },
            Nodes = { members.Select(member => NodeOf(member, catalog.Of(member)?.Build, replies.GetValueOrDefault(member.Uid))) },
            Kinds = { catalog.Kinds.Select(kind => KindOf(kind, catalog)) },
            Unserved = { Unserved.Sum(replies.Values.SelectMany(reply => reply.Unserved)) },
            Silent = { members.Where(m => m.IsActive && replies.GetValueOrDefault(m.Uid) is not { Failure: null }).Select(m => m.Name) },
        };
    }

    /// <summary>Returns the name of a method without its namespace, such as <c>ICart.Add</c>.</summary>
    public static string NameOf(string key) => MethodKey.Parse(key) is { } method ? $"{method.Contract}.{method.Method}" : key;

    static DeployedApplication ApplicationOf(string name, List<Member> nodes, BuildCatalog catalog)
    {
        // The build whose first node started last is the one being deployed, even if a node of the other build has restarted since.
        // Among builds that started together, the order of the starts is random, so the highest version is taken.
        var builds = nodes.GroupBy(node => catalog.Of(node)!.Build).ToList();
        var lastMs = builds.Max(StartOf);
        var versions = builds.OrderByDescending(build => lastMs - StartOf(build) <= TogetherMs ? NumberOf(build.Key.Manifest.Version) : null)
            .ThenByDescending(StartOf)
            .Select(b => new DeployedVersion { Version = b.Key.Manifest.Version, Build = b.Key.ShortId, Nodes = { b.Select(node => node.Name) } })
            .ToList();
        var newest = versions[0];
        var label = versions.Count(v => v.Version == newest.Version) > 1 ? $"{newest.Version} (build {newest.Build})" : newest.Version;
        return new DeployedApplication
        {
            Name = name,
            Nodes = (uint)nodes.Count,
            RollingOut = versions.Count > 1,
            Summary = versions.Count > 1
                ? string.Create(CultureInfo.InvariantCulture, $"rolling out {label}: {newest.Nodes.Count} of {nodes.Count} nodes")
                : string.Create(CultureInfo.InvariantCulture, $"{label} on {nodes.Count} {(nodes.Count == 1 ? "node" : "nodes")}"),
            Versions = { versions },
        };

        ulong StartOf(IEnumerable<Member> build) => build.Min(node => catalog.Of(node)!.StartedMs);
    }

    /// <summary>Returns the numeric part of a version such as <c>2</c> or <c>v1.4.0-rc.1</c>, or null.</summary>
    static Version? NumberOf(string version)
    {
        var number = version.TrimStart('v').Split('-', '+')[0];
        return Version.TryParse(number, out var parsed) || Version.TryParse($"{number}.0", out parsed) ? parsed : null;
    }

    static DeployedNode NodeOf(Member member, Build? build, DeploymentReply? reply) => new()
    {
        Name = member.Name,
        Application = build?.Manifest.Name ?? "",
        Version = build?.Manifest.Version ?? "",
        Build = build?.ShortId ?? "",
        Available = member.IsActive,
        Guests = reply?.Guests ?? 0,
    };

    static DeployedKind KindOf(string kind, BuildCatalog catalog)
    {
        var methods = catalog.Builds.SelectMany(build => build.Find(kind)?.Manifest.Methods ?? [])
            .GroupBy(method => NameOf(method.Key), StringComparer.Ordinal).OrderBy(same => same.Key, StringComparer.Ordinal)
            .Select(same => new DeployedMethod { Name = same.Key, Nodes = { NodesWith(build => same.Any(m => build.Handles(kind, m.Key))) } });
        return new DeployedKind { Kind = kind, Nodes = { NodesWith(build => build.Find(kind) is not null) }, Methods = { methods } };

        IEnumerable<string> NodesWith(Func<Build, bool> fits) =>
            catalog.Available.Where(member => fits(catalog.Of(member)!.Build)).Select(member => member.Name).Order(StringComparer.Ordinal);
    }
}
