using ActorCluster.Grains.Hosting;

namespace ActorCluster.Grains.Features.Applications;

/// <summary>
/// Decides when the coordinator forgets a build that no application node runs any more. The last build of an application stays, because the
/// application may have scaled to zero.
/// </summary>
sealed class BuildRetirement
{
    /// <summary>For how many ticks each recorded build has had no node.</summary>
    Dictionary<ulong, int> _unusedTicks = [];

    /// <summary>Returns the builds that will be retired unless a node attaches.</summary>
    public static IEnumerable<Build> Candidates(BuildCatalog catalog) => catalog.Applications.Recorded.Where(
        build => !catalog.Applications.IsAttached(build) && catalog.Builds.Any(other => other != build && IsSameApplication(build, other)));

    /// <summary>Counts a tick, and returns the builds to retire.</summary>
    public List<ulong> Tick(BuildCatalog catalog)
    {
        var unused = catalog.Applications.Recorded.Where(build => !catalog.Applications.IsAttached(build));
        _unusedTicks = unused.ToDictionary(build => build.Id, build => _unusedTicks.GetValueOrDefault(build.Id) + 1);
        var expired = unused.Where(build => _unusedTicks[build.Id] >= ApplicationLimits.RetirementTicks);
        return [.. expired.Where(HasSuccessor).Select(build => build.Id)];

        // After a rollback, the older build is the one that ran last. The order of the record decides between builds that have stopped together.
        bool HasSuccessor(Build build) => catalog.Builds.Any(other => other != build && IsSameApplication(build, other)
            && (!_unusedTicks.ContainsKey(other.Id) || RankOf(other).CompareTo(RankOf(build)) > 0));

        (int, int) RankOf(Build build) => (-_unusedTicks[build.Id], catalog.Applications.Recorded.TakeWhile(other => other != build).Count());
    }

    /// <summary>Standalone nodes have no kinds, so their build replaces none.</summary>
    static bool IsSameApplication(Build build, Build other) => other.Manifest.Name == build.Manifest.Name && other.Manifest.Kinds.Count > 0;
}
