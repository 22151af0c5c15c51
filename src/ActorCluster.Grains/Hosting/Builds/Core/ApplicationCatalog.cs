using System.Collections.Immutable;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Grains.Hosting;

/// <summary>An application node that is attached to this node. Any thread may use it.</summary>
/// <param name="code">What it runs.</param>
/// <param name="member">How placement strategies see it.</param>
sealed class ApplicationNode(NodeBuild code, Member member)
{
    volatile Member _member = member;
    volatile string _impairment = "";
    volatile bool _needsOperator;
    volatile bool _isAvoided;
    int _placed;

    public NodeBuild Code => code;

    /// <summary>Gets the node as of its last heartbeat. It is Leaving while it drains or is avoided.</summary>
    public Member Member => _member;

    /// <summary>Gets or sets why it is impaired. The text is empty while it is fit.</summary>
    public string Impairment { get => _impairment; set => _impairment = value; }

    /// <summary>Gets or sets whether the cause of its impairment lasts.</summary>
    public bool NeedsOperator { get => _needsOperator; set => _needsOperator = value; }

    /// <summary>Gets or sets whether fit nodes take its work.</summary>
    public bool IsAvoided { get => _isAvoided; set => _isAvoided = value; }

    /// <summary>Gets its reported activations, and those that this node has placed on it since.</summary>
    public long Activations => (long)(_member.Node.Load?.Actors ?? 0) + Volatile.Read(ref _placed);

    /// <summary>Returns the value by which placement strategies know an application node.</summary>
    public static Member MemberOf(NodeInfo node, bool isDraining = false)
    {
        var state = isDraining ? MemberState.Leaving : MemberState.Up;
        return new Member(new NodeUid(node.Uid), node, state, state, Suspected: false, node.Incarnation, View: 0, Evidence: "an application node");
    }

    public void CountPlaced() => Interlocked.Increment(ref _placed);

    public void Update(Member reported)
    {
        _member = reported;
        Volatile.Write(ref _placed, 0);
    }
}

/// <summary>An immutable view of the application nodes and their builds. Adding or removing a node takes logarithmic time.</summary>
sealed record ApplicationCatalog
{
    public static readonly ApplicationCatalog Empty = new();

    /// <summary>The builds of the attached nodes, and how many run each.</summary>
    ImmutableSortedDictionary<ulong, (Build Build, int Nodes)> Running { get; init; } = ImmutableSortedDictionary<ulong, (Build, int)>.Empty;

    /// <summary>Gets the builds that the coordinator has committed, oldest first. They outlast their nodes.</summary>
    public IReadOnlyList<Build> Recorded { get; init; } = [];

    public ImmutableSortedDictionary<NodeUid, ApplicationNode> Nodes { get; private init; } =
        ImmutableSortedDictionary<NodeUid, ApplicationNode>.Empty;

    public IEnumerable<Build> Attached => Running.Values.Select(running => running.Build);

    /// <summary>Gets all builds: first those that have a node, and among equals the newest.</summary>
    public IEnumerable<Build> Builds => Attached.Except(Recorded).Concat(Recorded.Reverse()).OrderByDescending(IsAttached);

    /// <summary>Gets the builds of the applications that have no attached node.</summary>
    public IEnumerable<Build> ScaledToZero => Recorded.Where(build => Attached.All(other => other.Manifest.Name != build.Manifest.Name));

    public bool IsAttached(Build build) => Running.ContainsKey(build.Id);

    /// <summary>Adds a node that is not listed.</summary>
    public ApplicationCatalog With(ApplicationNode node) =>
        this with { Nodes = Nodes.Add(node.Code.Uid, node), Running = Count(node.Code.Build, 1) };

    public ApplicationCatalog Without(NodeUid uid) =>
        Nodes.TryGetValue(uid, out var node) ? this with { Nodes = Nodes.Remove(uid), Running = Count(node.Code.Build, -1) } : this;

    ImmutableSortedDictionary<ulong, (Build, int)> Count(Build build, int change)
    {
        var nodes = Running.GetValueOrDefault(build.Id).Nodes + change;
        return nodes == 0 ? Running.Remove(build.Id) : Running.SetItem(build.Id, (build, nodes));
    }
}
