using System.Runtime.CompilerServices;
using System.Threading.Channels;
using ActorCluster.Calls;
using ActorCluster.Client.Membership;
using ActorCluster.Client.Routing;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Deployments;
using Google.Protobuf;
using ActorCluster.Protocol.Space;
using Proto;

namespace ActorCluster.Client;

/// <summary>Sends administrative requests to the admin actor of any node.</summary>
public sealed class AdminClient
{
    /// <summary>The admin actor's name on every node.</summary>
    internal const string Actor = "admin";

    readonly IRootContext _root;
    readonly MemberCalls _calls;
    readonly ActorClusterClientOptions _options;

    internal AdminClient(IRootContext root, MemberCalls calls, ActorClusterClientOptions options)
    {
        _root = root;
        _calls = calls;
        _options = options;
    }

    /// <summary>Returns all members with their state and the evidence for it, as one node sees them.</summary>
    /// <exception cref="NotExecutedException">No node responded in time.</exception>
    public Task<Members> MembersAsync(CancellationToken ct = default) => AskAsync<Members>(new GetMembers(), ct);

    /// <summary>Returns the Raft groups of the node at <paramref name="address"/>, or of any node if it is null.</summary>
    /// <exception cref="NotExecutedException">The node did not respond in time.</exception>
    public Task<Groups> GroupsAsync(string? address = null, CancellationToken ct = default) => AskAsync<Groups>(new GetGroups(), ct, address);

    /// <summary>
    /// Returns the health of the node at <paramref name="address"/>, or of any node if it is null: its clock, disk, certificate, limits and warnings.
    /// </summary>
    /// <exception cref="NotExecutedException">The node did not respond in time.</exception>
    public Task<NodeVitals> VitalsAsync(string? address = null, CancellationToken ct = default) =>
        AskAsync<NodeVitals>(new GetNodeVitals(), ct, address);

    /// <summary>
    /// Returns the application, version, kinds and methods of each node, and the stored work that no available node can handle. The node at
    /// <paramref name="address"/> responds, or any node if it is null. With tokens, it requires a reader without limits.
    /// </summary>
    /// <exception cref="NotExecutedException">The node did not respond in time.</exception>
    public Task<DeploymentReport> DeploymentAsync(string? address = null, CancellationToken ct = default) =>
        AskAsync<DeploymentReport>(new GetDeployment(), ct, address);

    /// <summary>
    /// Returns what uses a node's memory and disk, by purpose and grain kind, and when they will be full. The node at <paramref name="address"/>
    /// responds, or any node if it is null. The request wakes the node's idle partitions. With tokens, it requires a reader without limits.
    /// </summary>
    /// <exception cref="NotExecutedException">The node did not respond in time.</exception>
    public Task<SpaceReport> SpaceAsync(string? address = null, CancellationToken ct = default) => AskAsync<SpaceReport>(new GetSpace(), ct, address);

    /// <summary>
    /// Removes an application whose application nodes will not return. Calls of its kinds then fail immediately instead of waiting for a node. Its
    /// grains stay stored, and a node that attaches later restores the kinds.
    /// </summary>
    /// <param name="name">The name of the application.</param>
    /// <param name="ct">Cancels the wait. The removal may still be committed.</param>
    /// <exception cref="ClusterRequestException">The cluster does not know the application, or it still has application nodes.</exception>
    public Task<ApplicationRemoved> RemoveApplicationAsync(string name, CancellationToken ct = default) =>
        AskAsync<ApplicationRemoved>(new RemoveApplication { Name = name }, ct);

    /// <summary>Returns the partition map, with the leaders that one node knows and the load of each partition.</summary>
    /// <exception cref="NotExecutedException">No node responded in time.</exception>
    public Task<Partitions> PartitionsAsync(CancellationToken ct = default) => AskAsync<Partitions>(new GetPartitions { WithLoads = true }, ct);

    /// <summary>
    /// Splits, merges or moves a partition, or transfers its leadership. The method returns when the change has been decided. Use
    /// <see cref="PartitionsAsync"/> to follow its progress.
    /// </summary>
    /// <exception cref="ClusterRequestException">The change was rejected, or the coordinator has no quorum.</exception>
    /// <exception cref="OutcomeUnknownException">The response was lost. Check the partition map before you retry.</exception>
    public Task<PartitionChanged> ChangePartitionAsync(ChangePartition change, CancellationToken ct = default) =>
        AskAsync<PartitionChanged>(change, ct);

    /// <summary>Sets back the time of the partitions that a wrong clock has advanced, among those that one node leads.</summary>
    /// <param name="address">The node's cluster address.</param>
    /// <param name="ct">Ends the wait.</param>
    public Task<PartitionTimeReset> ResetPartitionTimeAsync(string address, CancellationToken ct = default) =>
        AskAsync<PartitionTimeReset>(new ResetPartitionTime(), ct, address);

    /// <summary>Returns where an identity is hosted, without activating it.</summary>
    /// <exception cref="NotExecutedException">No node responded in time.</exception>
    public Task<WhereReply> WhereAsync(string kind, string identity, CancellationToken ct = default) =>
        AskAsync<WhereReply>(new Where { Kind = kind, Identity = identity }, ct);

    /// <summary>Returns the addresses that are quarantined on the node at <paramref name="address"/>, or on any node if it is null.</summary>
    /// <exception cref="NotExecutedException">The node did not respond in time.</exception>
    public Task<Quarantine> QuarantineAsync(string? address = null, CancellationToken ct = default) =>
        AskAsync<Quarantine>(new GetQuarantine(), ct, address);

    /// <summary>Ends the quarantine of an address early, on the node at <paramref name="node"/>, or on any node if it is null.</summary>
    /// <exception cref="ClusterRequestException">The node did not respond in time.</exception>
    public Task<QuarantineLifted> LiftQuarantineAsync(string address, string? node = null, CancellationToken ct = default) =>
        AskAsync<QuarantineLifted>(new LiftQuarantine { Address = address }, ct, node);

    /// <summary>
    /// Explains a node's membership status: the current observations, the decisions about it with their evidence, and why a decision is still
    /// pending.
    /// </summary>
    /// <param name="node">The node's current or former name, address or uid.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="NotExecutedException">No node responded in time, or the node is unknown.</exception>
    public Task<WhyReply> WhyAsync(string node, CancellationToken ct = default) => AskAsync<WhyReply>(new Why { Node = node }, ct);

    /// <summary>
    /// Removes a member that is unresponsive or leaving. The request is rejected if the member responds, or if too few members are in contact to
    /// decide that.
    /// </summary>
    /// <param name="node">The member's name, address or uid.</param>
    /// <param name="reason">A human-readable reason, which is stored with the decision.</param>
    /// <param name="ct">Cancels the wait. The removal may still be decided.</param>
    /// <exception cref="ClusterRequestException">The request was rejected, or the coordinator has no quorum.</exception>
    public Task<Removed> RemoveAsync(string node, string reason, CancellationToken ct = default) =>
        AskAsync<Removed>(new Remove { Node = node, Reason = reason }, ct);

    /// <summary>
    /// Starts decommissioning a member, or cancels the decommissioning, which is possible until the member is Removed. The method returns when the
    /// decision has been made. Use <see cref="MembersAsync"/> to follow the member's progress.
    /// </summary>
    /// <param name="node">The member's name or address.</param>
    /// <param name="stay">Whether to cancel the decommissioning.</param>
    /// <param name="ct">Cancels the wait. The request may still be decided.</param>
    /// <exception cref="ClusterRequestException">The member does not exist, or the coordinator rejected the request or has no quorum.</exception>
    public Task<Drained> DrainAsync(string node, bool stay = false, CancellationToken ct = default) =>
        AskAsync<Drained>(new Drain { Node = node, Stay = stay }, ct);

    /// <summary>
    /// Streams membership changes as a node's admin actor pushes them, until <paramref name="ct"/> is canceled. If that node is lost, the watch
    /// resumes on another one and reports the changes that happened in between.
    /// </summary>
    /// <param name="since">An earlier member list, to also report the changes since that list, or null to start now.</param>
    /// <param name="ct">Ends the watch.</param>
    /// <exception cref="NotExecutedException">The reader is too slow, and more changes are pending than the options allow.</exception>
    public async IAsyncEnumerable<MembershipChanged> WatchAsync(Members? since = null, [EnumeratorCancellation] CancellationToken ct = default)
    {
        await foreach (var change in WatchAsync(since, allEvents: false, ct)) yield return (MembershipChanged)change;
    }

    /// <summary>
    /// Streams all membership events. It returns each <see cref="MembershipChanged"/> as <see cref="WatchAsync(Members?, CancellationToken)"/> does,
    /// and a <see cref="MembershipEvent"/> for everything else that the watched node observes. Events of the second type are lost if they occur while
    /// the watch moves to another node.
    /// </summary>
    /// <inheritdoc cref="WatchAsync(Members?, CancellationToken)" path="/exception"/>
    public IAsyncEnumerable<IMessage> WatchEventsAsync(CancellationToken ct = default) => WatchAsync(null, allEvents: true, ct);

    async IAsyncEnumerable<IMessage> WatchAsync(Members? since, bool allEvents, [EnumeratorCancellation] CancellationToken ct)
    {
        var changes = Channel.CreateBounded<IMessage>(new BoundedChannelOptions(_options.MaxPendingChanges) { SingleReader = true });
        var tracker = new MembershipTracker();
        if (since is not null) tracker.Apply(since);
        var watch = _root.Spawn(Props.FromProducer(() => new WatchActor(_calls.Directory, tracker, allEvents, changes.Writer)));
        try
        {
            await foreach (var change in changes.Reader.ReadAllAsync(ct)) yield return change;
        }
        finally
        {
            _root.Stop(watch);
        }
    }

    async Task<T> AskAsync<T>(object question, CancellationToken ct, string? address = null)
    {
        using var timeout = new CancellationTokenSource(_options.RequestTimeout, _options.Time);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, ct);
        var calls = address is null ? _calls : _calls.Only(address);
        if (question is ChangePartition { Order: 0 } change)
            question = new ChangePartition(change) { Order = (ulong)Random.Shared.NextInt64(1, long.MaxValue) };
        if (question is ChangePartition or ResetPartitionTime)
        {
            // A split can take longer than an attempt, and a retry would only start its work again. So the client finds a node that responds,
            // and waits for it.
            await calls.AskAsync<Members>(Actor, new GetMembers(), deadline.Token);
            calls = calls.WithAttemptTimeout(_options.RequestTimeout);
        }

        return await calls.AskAsync<T>(Actor, question, deadline.Token, EffectOf(question));
    }

    static Effect EffectOf(object request) => request switch
    {
        ChangePartition { HasLeadOn: false } => Effect.Once,
        ChangePartition or ResetPartitionTime or Remove or RemoveApplication or Drain or LiftQuarantine => Effect.Harmless,
        _ => Effect.None,
    };
}
