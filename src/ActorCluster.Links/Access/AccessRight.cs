using ActorCluster.Protocol.Access;

namespace ActorCluster.Links.Access;

/// <summary>Specifies the kind of resource that a right applies to.</summary>
enum AccessScope
{
    /// <summary>The cluster itself. A token's limits do not apply.</summary>
    Cluster,

    /// <summary>All data in the cluster. A token with limits never has this right.</summary>
    Everything,

    Keys,
    Tables,
    Kinds,
}

/// <summary>The permission that a request requires.</summary>
/// <param name="Role">The minimum role.</param>
/// <param name="Scope">The kind of resource.</param>
/// <param name="Name">The key or key prefix, the table name, or the grain kind.</param>
readonly record struct AccessRight(AccessRole Role, AccessScope Scope, string Name = "")
{
    /// <summary>The right to view members, leaders and metrics, which every token has.</summary>
    public static readonly AccessRight Look = new(AccessRole.Reader, AccessScope.Cluster);

    /// <summary>The right to manage members, partitions, tokens and backups.</summary>
    public static readonly AccessRight Operate = new(AccessRole.Operator, AccessScope.Cluster);

    /// <summary>Returns a human-readable phrase that follows "may not".</summary>
    public override string ToString() => (Role, Scope) switch
    {
        (AccessRole.Operator, _) => "operate the cluster",
        (AccessRole.Writer, AccessScope.Kinds) => "make grain calls that can change state",
        (_, AccessScope.Kinds) => "call grains",
        (_, AccessScope.Cluster) => "view the cluster",
        _ => $"{(Role == AccessRole.Writer ? "write" : "read")} {Scope.ToString().ToLowerInvariant()}",
    };
}
