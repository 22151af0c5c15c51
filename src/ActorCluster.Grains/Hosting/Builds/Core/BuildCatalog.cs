using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Grains.Hosting;

/// <summary>The build that an incarnation of a node has advertised.</summary>
sealed record NodeBuild(NodeUid Uid, ulong Incarnation, ulong StartedMs, Build Build);

/// <summary>An immutable view of which member or application node runs which build.</summary>
sealed class BuildCatalog
{
    readonly Dictionary<NodeUid, NodeBuild> _nodes;
    readonly Dictionary<string, KindCode> _kinds = new(StringComparer.Ordinal);

    /// <param name="members">The member table.</param>
    /// <param name="own">This node's build.</param>
    /// <param name="others">The last advertisement of each other node, which may be newer or older than the member table.</param>
    /// <param name="applications">The application nodes, or null if there are none.</param>
    public BuildCatalog(MembershipSnapshot members, NodeBuild own, IEnumerable<NodeBuild> others, ApplicationCatalog? applications = null)
    {
        Applications = applications ?? ApplicationCatalog.Empty;
        (Members, Own) = ([.. members.Members.Values.Where(member => member.State != MemberState.Removed)], own);
        _nodes = others.Append(own).ToDictionary(node => node.Uid);
        Builds = [.. _nodes.Values.Select(node => node.Build).OrderBy(build => build.Id).Prepend(own.Build).Union(Applications.Builds)];
        Pending = [.. Members.Where(m => !(Of(m)?.Incarnation >= m.Incarnation))];
        Available = [.. Members.Where(member => member.IsActive && Of(member)?.Incarnation == member.Incarnation)];
        foreach (var build in Builds)
        {
            foreach (var kind in build.Manifest.Kinds) _kinds.TryAdd(kind.Name, build.Find(kind.Name)!);
        }
    }

    public NodeBuild Own { get; }

    public ApplicationCatalog Applications { get; }

    /// <summary>Gets the members that are not removed.</summary>
    public IReadOnlyList<Member> Members { get; }

    /// <summary>Gets the distinct builds, including those whose nodes are down or gone. This node's build is the first.</summary>
    public IReadOnlyList<Build> Builds { get; }

    /// <summary>Gets the members whose current incarnation has yet to advertise its build.</summary>
    public IReadOnlyList<Member> Pending { get; }

    /// <summary>Gets the members that can receive requests and whose build is known.</summary>
    public IReadOnlyList<Member> Available { get; }

    /// <summary>Gets the builds that an available member or an attached application node runs.</summary>
    public IEnumerable<Build> AvailableBuilds => Available.Select(member => Of(member)!.Build).Union(Applications.Attached);

    /// <summary>Gets the builds of all members, including those that are down, and of the attached application nodes.</summary>
    public IEnumerable<Build> RunningBuilds => _nodes.Values.Select(node => node.Build).Union(Applications.Attached);

    /// <summary>Gets the application nodes as of their last heartbeats.</summary>
    public IEnumerable<Member> ApplicationNodes => Applications.Nodes.Values.Select(node => node.Member);

    public bool IsMixed => Builds.Count > 1;

    public IEnumerable<string> Kinds => _kinds.Keys.Order(StringComparer.Ordinal);

    /// <summary>Gets the hosted kind for each kind that no build hosts, but that an interface of a hosted class names.</summary>
    public IReadOnlyDictionary<string, string> Aliases => field ??= Builds
        .SelectMany(build => build.Aliases)
        .Where(alias => Find(alias.Key) is null)
        .DistinctBy(alias => alias.Key)
        .ToDictionary(StringComparer.Ordinal);

    /// <summary>Returns what a member or an application node has last advertised, or null if there is none.</summary>
    public NodeBuild? Of(Member member) => _nodes.GetValueOrDefault(member.Uid) ?? Applications.Nodes.GetValueOrDefault(member.Uid)?.Code;

    /// <summary>Returns a kind as the first build that has it describes it, or null.</summary>
    public KindCode? Find(string kind) => _kinds.GetValueOrDefault(kind);

    /// <summary>Returns the available nodes whose build fits. A node that is leaving is returned only if no other fits.</summary>
    public List<Member> HostsOf(Func<Build, bool> fits)
    {
        var hosts = Available.Where(member => fits(Of(member)!.Build)).ToList();
        if (Applications.Attached.Where(fits).ToList() is [_, ..] builds)
            hosts.AddRange(Applications.Nodes.Values.Where(node => builds.Contains(node.Code.Build)).Select(node => node.Member));
        if (hosts.Exists(member => member.State == MemberState.Up)) hosts.RemoveAll(member => member.State != MemberState.Up);
        return hosts;
    }

    /// <summary>
    /// Returns whether a build that fits may become available without a deployment: its nodes are down, or a member that lists the kind in the member
    /// table has not advertised its build yet.
    /// </summary>
    public bool Expects(string kind, Func<Build, bool> fits) =>
        Builds.Any(fits) || Pending.Any(member => member.Node.Kinds.Contains(kind) && (member.IsActive || Find(kind) is null));

    /// <summary>Returns whether another catalog has the same builds, the same available members and the same attached builds.</summary>
    public bool IsEquivalentTo(BuildCatalog other) =>
        Builds.SequenceEqual(other.Builds)
        && Entries().SequenceEqual(other.Entries())
        && Applications.Attached.SequenceEqual(other.Applications.Attached);

    /// <summary>Orders nodes by rendezvous hashing, so that a key keeps its node while other nodes come and go.</summary>
    public static IEnumerable<Member> Rank(IEnumerable<Member> nodes, string key) =>
        nodes.OrderByDescending(member => StableHash.Of($"{member.Uid.Value}/{key}"));

    IEnumerable<(NodeUid, bool, ulong, NodeBuild?)> Entries() => Members.Select(m => (m.Uid, m.IsActive, m.Incarnation, Of(m)));
}
