using System.Globalization;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Turns;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Grains.Features.Deployments;

/// <summary>Builds the report that shows operators which node runs what.</summary>
static class DeploymentReports
{
    /// <summary>Builds whose first nodes start within this time, in milliseconds, have started together.</summary>
    const ulong TogetherMs = 30_000;

    /// <summary>The most nodes that are named for a kind or a method, because hundreds of nodes may each have hundreds of methods.</summary>
    const int MaxNodesPerMethod = 256;

    /// <param name="catalog">The builds of the nodes.</param>
    /// <param name="replies">What each available member has reported about itself.</param>
    public static DeploymentReport Of(BuildCatalog catalog, IReadOnlyDictionary<NodeUid, DeploymentReply> replies)
    {
        var members = catalog.Members.OrderBy(member => member.Name, StringComparer.Ordinal).ToList();
        var running = members.Where(member => catalog.Of(member) is not null)
            .Concat(catalog.ApplicationNodes.OrderBy(node => node.Name, StringComparer.Ordinal))
            .ToLookup(node => catalog.Of(node)!.Build.Manifest.Name, StringComparer.Ordinal);
        var applications = running.Select(nodes => nodes.Key).Union(catalog.Applications.Builds.Select(build => build.Manifest.Name));
        return new DeploymentReport
        {
            Applications = { applications.Order(StringComparer.Ordinal).Select(name => ApplicationOf(name, [.. running[name]], catalog, replies)) },
            Nodes =
            {
                members.Select(member => NodeOf(member, catalog.Of(member)?.Build, replies.GetValueOrDefault(member.Uid))),
                ApplicationNodesOf(catalog),
            },
            Kinds = { catalog.Kinds.Select(kind => KindOf(kind, catalog)) },
            Unserved = { Unserved.Sum(replies.Values.SelectMany(reply => reply.Unserved)) },
            Silent = { members.Where(m => m.IsActive && replies.GetValueOrDefault(m.Uid) is not { Failure: null }).Select(m => m.Name) },
        };
    }

    /// <summary>Returns the application nodes as of their last heartbeats, ordered by name.</summary>
    public static IEnumerable<DeployedNode> ApplicationNodesOf(BuildCatalog catalog) =>
        from node in catalog.ApplicationNodes.OrderBy(node => node.Name, StringComparer.Ordinal)
        select new DeployedNode(NodeOf(node, catalog.Of(node)?.Build, reply: null))
        {
            IsApplicationNode = true,
            IsDraining = node.State == MemberState.Leaving,
            Impairment = catalog.Applications.Nodes[node.Uid].Impairment,
            Zone = node.Node.Zone,
            Guests = node.Node.Load?.Actors ?? 0,
            CpuPercent = node.Node.Load?.CpuPercent ?? 0,
            MemoryPercent = node.Node.Load?.MemoryPercent ?? 0,
        };

    /// <summary>Returns the name of a method without its namespace, such as <c>ICart.Add</c>.</summary>
    public static string NameOf(string key) => MethodKey.Parse(key) is { } method ? $"{method.Contract}.{method.Method}" : key;

    static DeployedApplication ApplicationOf(
        string name, List<Member> nodes, BuildCatalog catalog, IReadOnlyDictionary<NodeUid, DeploymentReply> replies)
    {
        var application = nodes.Count > 0 ? VersionsOf(name, nodes, catalog) : WithoutNodes(name, catalog);
        application.ApplicationNodes = (uint)nodes.Count(node => catalog.Applications.Nodes.ContainsKey(node.Uid));
        application.Waiting = (uint)replies.Values.Sum(reply => reply.Waiting.GetValueOrDefault(name));
        return application;
    }

    static DeployedApplication WithoutNodes(string name, BuildCatalog catalog)
    {
        var last = catalog.Applications.Builds.First(build => build.Manifest.Name == name);
        return new DeployedApplication
        {
            Name = name,
            Summary = $"{last.Manifest.Version} on 0 nodes",
            Versions = { new DeployedVersion { Version = last.Manifest.Version, Build = last.ShortId } },
        };
    }

    static DeployedApplication VersionsOf(string name, List<Member> nodes, BuildCatalog catalog)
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
            catalog.Available.Concat(catalog.ApplicationNodes)
                .Where(node => fits(catalog.Of(node)!.Build))
                .Select(node => node.Name)
                .Order(StringComparer.Ordinal)
                .Take(MaxNodesPerMethod);
    }
}
