namespace Aspire.Hosting.ApplicationModel;

/// <summary>A cluster resource in an AppHost. Its connection string is a comma-separated list of the addresses of all its nodes.</summary>
/// <param name="name">The name of the cluster, which is also the prefix of its nodes' names.</param>
/// <param name="nodes">The endpoints at which other nodes and clients reach each node.</param>
public sealed class ActorClusterResource(string name, IReadOnlyList<EndpointReference> nodes) : Resource(name), IResourceWithConnectionString
{
    /// <summary>Gets the cluster endpoint of each node.</summary>
    public IReadOnlyList<EndpointReference> Nodes { get; } = nodes;

    internal List<IResource> ApplicationNodes { get; } = [];

    /// <summary>Gets the connection string that clients use to connect to the cluster.</summary>
    public ReferenceExpression ConnectionStringExpression
    {
        get
        {
            var text = new ReferenceExpressionBuilder();
            foreach (var node in Nodes)
            {
                if (!text.IsEmpty) text.AppendLiteral(",");
                text.Append($"{node.Property(EndpointProperty.HostAndPort)}");
            }

            return text.Build();
        }
    }
}
