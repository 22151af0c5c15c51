using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Hosting;
using ActorCluster.Keyspace;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Grains;
using ActorCluster.Raft;
using Proto;

namespace ActorCluster.Grains.Features.Deployments;

/// <summary>Reports which node runs what, and warns of stored work that no node can handle. This class is thread-safe.</summary>
/// <param name="node">This node.</param>
/// <param name="kinds">The kinds of this node.</param>
/// <param name="hosts">The nodes that have each kind.</param>
/// <param name="guests">The activations that other leaders have placed here.</param>
/// <param name="deliveries">Returns the delayed deliveries of the partitions that this node leads.</param>
sealed class DeploymentMonitor(NodeContext node, GrainKinds kinds, KindHosts hosts, GuestIndex guests, Func<DeliverySummary> deliveries)
{
    public const string ConditionName = "unserved_grains";

    const int NamedEntries = 3;

    static readonly TimeSpan MemberTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The maximum age of the counts while there is a warning, so that it clears when an operator has deleted the grains.</summary>
    static readonly TimeSpan MaxAgeOfWarning = TimeSpan.FromSeconds(10);

    static readonly TimeSpan MaxAgeOfReport = TimeSpan.FromMinutes(1);

    readonly PartitionInventories _inventories = new(node);
    EventStreamSubscription<object>? _leaderships;

    /// <summary>Gets the warning about kinds that several applications host.</summary>
    public NodeCondition ContestedKinds => new("kinds_contested", _ => KindClaims.FindContested(hosts.Catalog.AvailableBuilds));

    /// <summary>Starts monitoring, and returns the node warning. Sends are left to the warning <c>awaiting_deployment</c>.</summary>
    public NodeCondition Start(ActorSystem system)
    {
        hosts.Changed += _inventories.OnBuildsChanged;
        // A new leader reads its partition immediately, before the group can fall asleep.
        _leaderships = system.EventStream.Subscribe<PartitionLeadership>(_ => _inventories.OnLeadershipChanged());
        return new NodeCondition(ConditionName, isActive =>
        {
            _inventories.Refresh(isActive ? MaxAgeOfWarning : TimeSpan.MaxValue);
            if (!_inventories.Needs.Any() || Find([]) is not [_, ..] unserved) return null;
            return $"in the partitions that this node leads, {string.Join("; ", unserved.Take(NamedEntries).Select(work => work.Text))}"
                + (unserved.Count > NamedEntries ? "; actorctl status lists more" : "");
        });
    }

    public Task StopAsync()
    {
        _leaderships?.Unsubscribe();
        return _inventories.StopAsync();
    }

    /// <summary>Returns this node's part of the report, from memory.</summary>
    public DeploymentReply ReportOwn()
    {
        _inventories.Refresh(MaxAgeOfReport);
        return new DeploymentReply { Unserved = { Find(deliveries().Delayed) }, Guests = (uint)guests.Count, Waiting = { Waiting() } };
    }

    /// <summary>Returns for each application of application nodes how many grains have recently found none of its nodes.</summary>
    public Dictionary<string, uint> Waiting()
    {
        var waiting = hosts.Waiting.Count();
        return hosts.Catalog.Applications.Builds.GroupBy(build => build.Manifest.Name, StringComparer.Ordinal).ToDictionary(
            application => application.Key,
            application => (uint)waiting.Where(kind => application.Any(build => build.Find(kind.Key) is not null)).Sum(kind => kind.Value),
            StringComparer.Ordinal);
    }

    /// <summary>Returns the application nodes that are attached to this node.</summary>
    public IEnumerable<DeployedNode> ApplicationNodes() => DeploymentReports.ApplicationNodesOf(hosts.Catalog);

    /// <summary>Returns the report of the whole cluster.</summary>
    public async Task<DeploymentReport> ReportAsync(CancellationToken ct)
    {
        var catalog = hosts.Catalog;
        var request = new DeploymentRequest { Report = new GetDeployment() };
        var replies = catalog.Available.Select(
            async member => (member.Uid, await hosts.AskAsync(member, request, MemberTimeout, ct).ConfigureAwait(false)));
        return DeploymentReports.Of(catalog, (await Task.WhenAll(replies).ConfigureAwait(false)).ToDictionary());
    }

    List<UnservedWork> Find(IEnumerable<DelayedDeliveries> delayed) =>
        Unserved.Find(_inventories.Needs, delayed, hosts.Catalog, kinds.IsBuiltIn);
}
