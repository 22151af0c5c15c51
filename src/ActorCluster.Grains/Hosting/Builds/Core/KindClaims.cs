using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;

namespace ActorCluster.Grains.Hosting;

/// <summary>Decides which application may host a kind. All applications with a kind of the same name get a part of its grains.</summary>
static class KindClaims
{
    const int MostNamed = 3;

    /// <summary>Returns why an application node must not host its kinds, or null.</summary>
    /// <param name="manifest">The node's code.</param>
    /// <param name="known">The builds that the cluster knows.</param>
    public static string? Check(ApplicationManifest manifest, IReadOnlyList<Build> known)
    {
        foreach (var kind in manifest.Kinds)
        {
            var owners = known.Where(build => build.Find(kind.Name)?.Manifest.IsClaimed == true).Select(build => build.Manifest.Name).ToList();

            // Two applications that first attach at the same moment both get the claim. Rejecting both would leave the kind without a node.
            if (owners.Count == 0 || owners.Contains(manifest.Name)) continue;
            var owner = Printable.Of(owners[0]);
            return $"the application '{owner}' has claimed the kind '{kind.Name}', so '{Printable.Of(manifest.Name)}' cannot host it. "
                + $"Check this node's Seeds and Application. If '{owner}' is retired, run 'actorctl applications remove {owner}'";
        }

        return null;
    }

    /// <summary>Describes the kinds that several applications host, or returns null if there are none.</summary>
    public static string? FindContested(IEnumerable<Build> running)
    {
        var builds = running.ToList();
        if (builds.DistinctBy(build => build.Manifest.Name).Count() < 2) return null;
        var contested = (
            from build in builds
            from kind in build.Manifest.Kinds
            group (Application: build.Manifest.Name, kind.IsShared) by kind.Name into hosts
            let applications = hosts.Select(host => host.Application).Distinct().Order(StringComparer.Ordinal).ToList()
            where applications.Count > 1 && !hosts.Any(host => host.IsShared)
            select $"'{hosts.Key}' ({string.Join(", ", applications)})").Order(StringComparer.Ordinal).ToList();
        if (contested.Count == 0) return null;
        var named = string.Join(", ", contested.Take(MostNamed)) + (contested.Count > MostNamed ? $" and {contested.Count - MostNamed} more" : "");
        return Printable.Of($"several applications host the same kind, and each gets a part of its grains: {named}. ")
            + "Stop the stray nodes and leave ClaimsKinds on, or mark the class with [SharedKind]";
    }
}
