namespace EdgeControlPlane;

/// <summary>A snapshot of the data that the fleet page shows.</summary>
public sealed record FleetPicture
{
    /// <summary>The control plane node that produced the snapshot.</summary>
    public string SeenBy { get; init; } = "";
    public long Revision { get; init; }
    public IReadOnlyList<RegionPicture> Regions { get; init; } = [];

    /// <summary>The deployments of all functions, newest first.</summary>
    public IReadOnlyList<Deployment> Deployments { get; init; } = [];
    public IReadOnlyList<MemberPicture> ControlPlane { get; init; } = [];

    /// <summary>The reason why the data is stale, or null if it is current.</summary>
    public string? Problem { get; init; }
}

/// <param name="Region">The region's name.</param>
/// <param name="Nodes">The node counts by status.</param>
/// <param name="Shown">A subset of the nodes, with those that need attention first.</param>
public sealed record RegionPicture(string Region, IReadOnlyDictionary<NodeStatus, int> Nodes, IReadOnlyList<NodeInfo> Shown)
{
    const int MostShown = 60;

    public static IReadOnlyList<RegionPicture> Of(IEnumerable<NodeInfo> nodes) =>
    [
        .. nodes.GroupBy(n => n.Region).OrderBy(r => r.Key, StringComparer.Ordinal)
            .Select(r => new RegionPicture(r.Key, r.CountBy(n => n.Status).ToDictionary(), Some(r))),
    ];

    static IReadOnlyList<NodeInfo> Some(IEnumerable<NodeInfo> nodes) =>
        [.. nodes.OrderBy(IsWell).ThenBy(n => n.Name, StringComparer.Ordinal).ThenBy(n => n.Id, StringComparer.Ordinal).Take(MostShown)];

    static bool IsWell(NodeInfo node) => node.Status != NodeStatus.Offline && node.Warning is null;
}

/// <summary>A node of the control plane.</summary>
public sealed record MemberPicture(string Name, string State, uint Leads, string Evidence);
