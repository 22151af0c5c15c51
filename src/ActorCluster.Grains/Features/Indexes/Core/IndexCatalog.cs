using ActorCluster.Grains.Hosting;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Features.Indexes;

/// <summary>The indexes that one version of an application declares for one of its kinds.</summary>
/// <param name="Addresses">The available nodes that run this version.</param>
/// <param name="Kind">The kind.</param>
/// <param name="Indexes">The indexes, which may be none.</param>
sealed record IndexDeclarations(IEnumerable<string> Addresses, string Kind, IReadOnlyList<GrainIndexDefinition> Indexes);

/// <summary>
/// The indexes that a cluster's nodes declare, from which each leader decides what its partition builds and drops. An outdated catalog can cause
/// a needless build, but never a wrong result.
/// </summary>
/// <param name="declarations">The declarations of the members and of the attached application nodes.</param>
/// <param name="isComplete">Whether the declarations of all members are known.</param>
sealed class IndexCatalog(IReadOnlyList<IndexDeclarations> declarations, bool isComplete)
{
    /// <summary>The declared indexes. One for an older state version gives way to its successor, because it cannot read the newer states.</summary>
    readonly ILookup<ulong, GrainIndexDefinition> _byId = declarations.SelectMany(member => member.Indexes)
        .GroupBy(index => (index.Kind, index.Name))
        .SelectMany(same => same.GroupBy(index => index.StateVersion).MaxBy(version => version.Key)!)
        .ToLookup(index => index.Id);

    /// <summary>
    /// The indexes of the builds without an attached node. This node may be the only one that does not see such a build, and a rollback may bring it
    /// back, so only a newer state version drops them. No node can compute them, so they displace no other.
    /// </summary>
    IReadOnlySet<ulong> Remembered { get; init; } = new HashSet<ulong>();

    /// <summary>Collects the declarations that the nodes have advertised.</summary>
    public static IndexCatalog Of(BuildCatalog builds)
    {
        var declarations = builds.Builds.Intersect(builds.RunningBuilds).SelectMany(
            build => build.Manifest.Kinds, (build, kind) => new IndexDeclarations(AddressesOf(build), kind.Name, kind.Indexes));
        var stopped = builds.Builds.Except(builds.RunningBuilds).SelectMany(build => build.Manifest.Kinds);
        return new IndexCatalog([.. declarations], builds.Members.Count > 0 && builds.Pending.Count == 0)
        {
            Remembered = stopped.SelectMany(kind => kind.Indexes).Select(index => index.Id).ToHashSet(),
        };

        // The sequence is enumerated only when values are missing, because there can be many application nodes.
        IEnumerable<string> AddressesOf(Build build) =>
            builds.Available.Concat(builds.ApplicationNodes).Where(node => builds.Of(node)!.Build == build).Select(node => node.Address);
    }

    /// <summary>Gets each declared index. Versions can differ in the members of an enum, and the version with the most is taken.</summary>
    public IReadOnlyList<GrainIndexDefinition> All =>
        field ??= [.. _byId.Select(versions => versions.MaxBy(index => index.Columns.Sum(column => column.Members.Count))!)];

    /// <summary>Returns whether an index is kept only for a stopped build, while other builds run its kind.</summary>
    public bool IsOnlyRemembered(GrainIndexDefinition index) => Remembered.Contains(index.Id)
        && !_byId.Contains(index.Id)
        && declarations.Any(member => member.Kind == index.Kind)
        && !All.Any(other => other.Kind == index.Kind && other.Name == index.Name && other.StateVersion > index.StateVersion);

    /// <summary>Returns the addresses of the nodes that can compute an index.</summary>
    public IEnumerable<string> AddressesFor(ulong id) =>
        declarations.Where(member => member.Indexes.Any(index => index.Id == id)).SelectMany(member => member.Addresses);

    /// <summary>Returns the commands that bring a partition's definitions in line with the declarations.</summary>
    public IEnumerable<GrainIndexCommand> ChangesFor(IReadOnlyList<StoredGrainIndex> stored)
    {
        foreach (var added in All.ExceptBy(stored.Select(index => index.Definition.Id), index => index.Id)) yield return Define(added);
        if (!isComplete) yield break;
        foreach (var index in stored.Where(index => index.Phase != GrainIndexPhase.Dropping).Select(index => index.Definition))
        {
            if (IsOnlyRemembered(index)) continue;
            GrainIndexDefinition[] versions = [.. _byId[index.Id].Distinct()];
            // An application whose nodes are all gone keeps its indexes, as it keeps its grains.
            if (versions is [] && declarations.Any(member => member.Kind == index.Kind)) yield return Drop(index);
            else if (versions is [var agreed] && !agreed.Equals(index)) yield return IsRenumbered(index, agreed) ? Drop(index) : Define(agreed);
        }
    }

    /// <summary>A state that stores an enum by name has another value after the enum was renumbered, so the index is built again.</summary>
    static bool IsRenumbered(GrainIndexDefinition before, GrainIndexDefinition after) => before.Columns.Zip(after.Columns).Any(
        column => column.First.Members.Join(column.Second.Members, m => m.Name, m => m.Name, (old, now) => old.Number != now.Number).Contains(true));

    static GrainIndexCommand Define(GrainIndexDefinition index) => new() { Kind = index.Kind, Id = index.Id, Define = index };

    static GrainIndexCommand Drop(GrainIndexDefinition index) => new() { Kind = index.Kind, Id = index.Id, Drop = true };
}
