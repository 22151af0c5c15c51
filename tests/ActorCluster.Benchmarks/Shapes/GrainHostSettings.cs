using System.Net;
using ActorCluster.Benchmarks.Customers;

namespace ActorCluster.Benchmarks.Shapes;

/// <summary>Describes how the processes of <see cref="GrainHost"/> are started.</summary>
sealed record GrainHostSettings
{
    /// <summary>Gets the system's name in reports.</summary>
    public string Name { get; init; } = Comparison.Ours;

    public string Program { get; init; } = typeof(GrainHost).Assembly.Location;

    public bool LeaseReads { get; init; }

    public bool GrainsOnDisk { get; init; }

    /// <summary>Gets whether the nodes have a secret, so that all connections use TLS and the client has a token.</summary>
    public bool HasSecret { get; init; }

    public bool HasWorkflows { get; init; }

    public bool HasPlainActors { get; init; }

    /// <summary>Gets whether the nodes serve a SignalR hub on their web endpoints.</summary>
    public bool HasHub { get; init; }

    /// <summary>Gets whether the nodes have the grain and the health check of the <c>availability</c> command.</summary>
    public bool HasPatients { get; init; }

    /// <summary>Gets whether the customers, counters and inventories run away from their partitions' leaders.</summary>
    public bool IsRemote { get; init; }

    /// <summary>Gets the number of additional application nodes. If there are any, the members have no grain code.</summary>
    public int ApplicationNodes { get; init; }

    public CustomerSettings? Customers { get; init; }

    /// <summary>Returns a node's first arguments. Defaults add no flag, because an older build would reject it.</summary>
    public string[] Arguments(IPEndPoint usage, IPEndPoint web, bool isMember = true)
    {
        List<string> arguments = [Program, GrainHost.Verb, "--usage", usage.ToString()];
        if (LeaseReads) arguments.Add("--lease-reads");
        if (GrainsOnDisk) arguments.Add("--grains-on-disk");
        if (IsRemote) arguments.Add("--remote");
        if (ApplicationNodes > 0) arguments.Add(isMember ? "--only-storage" : "--no-storage");
        if (HasWorkflows) arguments.Add("--workflows");
        if (HasPlainActors) arguments.Add("--plain-actors");
        if (HasHub) arguments.AddRange("--hub", web.ToString());
        if (HasPatients) arguments.Add("--patients");
        if (Customers is { } customers) arguments.AddRange(CustomerHostOptions.Arguments(customers, web));
        return [.. arguments];
    }
}
