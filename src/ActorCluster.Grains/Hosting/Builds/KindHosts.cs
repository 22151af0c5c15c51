using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using Proto;
using ActivatedClusterKind = Proto.Cluster.ActivatedClusterKind;
using Cluster = Proto.Cluster.Cluster;
using Failure = ActorCluster.Protocol.Failure;
using MemberState = ActorCluster.Protocol.Membership.MemberState;

namespace ActorCluster.Grains.Hosting;

/// <summary>Finds the nodes that have the code of a kind, and sends requests to them. This class is thread-safe.</summary>
sealed class KindHosts(ActorSystem system, NodeContext node, GrainKinds kinds, ApplicationLabel application)
{
    static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);

    /// <inheritdoc cref="BuildExchange.Changed"/>
    public event Action? Changed
    {
        add => Exchange.Changed += value;
        remove => Exchange.Changed -= value;
    }

    public BuildExchange Exchange { get; } = new(node.State.Self, Manifests.Of(application, kinds), node.Links, node.Time);

    public BuildCatalog Catalog => Exchange.Catalog;

    public WaitingGrains Waiting { get; } = new(() => node.NowMs);

    /// <summary>Gets the replicated kinds of all nodes, in sorted order.</summary>
    public IEnumerable<string> Names => kinds.Names.Union(Catalog.Kinds, StringComparer.Ordinal).Order(StringComparer.Ordinal);

    /// <summary>Gets the singleton kinds of all nodes.</summary>
    public IEnumerable<string> SingletonKinds => kinds.SingletonKinds.Union(Catalog.Kinds.Where(kind => OptionsOf(kind).IsSingleton));

    /// <summary>Returns whether this node or another one has a replicated kind.</summary>
    public bool IsKnown(string kind) => kinds.Contains(kind) || Catalog.Find(kind) is not null;

    /// <summary>Returns whether this node has a kind. The class of an application node replaces a built-in kind, as it would on a member.</summary>
    public bool HasCode(string kind)
    {
        if (kinds.Find(kind) is not { } own) return false;
        return !own.IsBuiltIn || Catalog.Find(kind) is null || !Catalog.Applications.Builds.Any(build => build.Find(kind) is not null);
    }

    /// <summary>Returns this node's plain virtual actors of a kind, or null. A replicated kind on any node replaces them.</summary>
    public ActivatedClusterKind? PlainKind(string kind) =>
        !IsKnown(kind) && system.Extensions.Get<Cluster>() is { } cluster && cluster.GetClusterKinds().Contains(kind, StringComparer.Ordinal)
            ? cluster.GetClusterKind(kind)
            : null;

    /// <summary>Returns the other available members with plain actors of a kind. One that is leaving counts only if no other has them.</summary>
    public List<Member> PlainHosts(string kind)
    {
        if (IsKnown(kind)) return [];
        var found = Catalog.Available.Where(member => member.Uid != node.State.Self && member.Process.Kinds.Contains(kind)).ToList();
        return found.FindAll(member => member.State == MemberState.Up) is [_, ..] up ? up : found;
    }

    /// <summary>Returns whether this node or another available one has plain virtual actors of a kind.</summary>
    public bool IsPlain(string kind) => PlainKind(kind) is not null || PlainHosts(kind).Count > 0;

    /// <summary>Returns whether a running member lists a kind, and has yet to advertise whether it is replicated there.</summary>
    public bool MayBeReplicated(string kind) => Catalog.Pending.Any(member => member.IsActive && member.Process.Kinds.Contains(kind));

    /// <summary>Returns whether the grains of a kind outlast their leaders.</summary>
    public bool KeepsSurvivors(string kind) => node.Options.KeepsSurvivors && IsInMemory(kind);

    /// <summary>Gets whether plain virtual actors outlast their leaders.</summary>
    public bool KeepsPlainSurvivors => node.Options.KeepsSurvivors;

    /// <summary>Returns whether a kind has plain virtual actors that the runtime never stops, as in Proto.Cluster.</summary>
    public bool RunsUntilStopped(string kind) => kinds.PlainKinds.GetValueOrDefault(kind)?.Idle == TimeSpan.MaxValue;

    /// <summary>Returns the failure for a call whose code is on no available node, and counts its grain as waiting.</summary>
    public Failure Unavailable(string kind, string identity, string what)
    {
        Waiting.Note(kind, identity);
        return DeploymentFailures.Unavailable(what);
    }

    /// <inheritdoc cref="Unavailable(string, string, string)"/>
    public Failure Unavailable(CallGrain request) =>
        Unavailable(request.Kind, request.Identity, $"{request.Call.MessageType} of kind '{request.Kind}'");

    /// <summary>Returns the description of a kind by each build that has it, this node's first. Built-in kinds have none.</summary>
    public IEnumerable<KindManifest> ManifestsOf(string kind) => Catalog.Builds.Select(build => build.Find(kind)?.Manifest).OfType<KindManifest>();

    /// <summary>Returns this node's options for a kind, or the advertised ones if only other nodes have the kind.</summary>
    public GrainKindOptions OptionsOf(string kind) => Catalog is { IsMixed: true } catalog && !HasCode(kind)
        && catalog.Find(kind) is { } foreign
            ? foreign.Options
            : kinds.OptionsOf(kind);

    /// <summary>Returns whether any node's grains of a kind may want to be notified of undeliverable messages.</summary>
    public bool HandlesUndelivered(string kind)
    {
        var catalog = Catalog;
        // A notice must not be lost because the only nodes that have the kind are down.
        if (!IsKnown(kind)) return catalog.Expects(kind, _ => false);
        return kinds.HandlesUndelivered(kind) || catalog.Builds.Any(build => build.Handles(kind, Undelivered.Descriptor.FullName));
    }

    /// <summary>Returns whether any node's grains of a kind may keep track of their subscriptions.</summary>
    public bool UnsubscribesOnDelete(string kind) =>
        ManifestsOf(kind).Any(manifest => manifest.UnsubscribesOnDelete) || (!IsKnown(kind) && Catalog.Expects(kind, _ => false));

    /// <summary>
    /// Returns the failure of a read of collections by a caller other than an operator, or null if the kind has no redacted fields in them. Without
    /// the kind's code, any protobuf value may have one.
    /// </summary>
    public Failure? CheckRedaction(string kind, bool readsProtobuf) =>
        (IsKnown(kind) ? ManifestsOf(kind).Any(manifest => manifest.HasRedactedCollections) : readsProtobuf)
            ? Failures.NotExecuted(
                ErrorCode.Refused, $"the collections of kind '{kind}' can hold redacted fields, so only an operator can read or export them")
            : null;

    /// <summary>Returns the shortest time after which a grain of any node's kinds is idle.</summary>
    public TimeSpan ShortestIdle(TimeSpan usual) =>
        Names.Concat(kinds.PlainKinds.Keys).Select(kind => OptionsOf(kind).IdleOr(usual)).Append(usual).Min();

    public bool IsInMemory(string kind) =>
        HasCode(kind) ? kinds.IsInMemory(kind) : Catalog.Find(kind)?.Manifest.IsInMemory == true;

    /// <summary>Sends a request to this node if it has a kind, and otherwise to the nodes that have it, until one of them responds.</summary>
    /// <param name="kind">The kind whose code the request needs.</param>
    /// <param name="request">The request, which must be safe to execute twice.</param>
    /// <param name="timeout">How long each node may take.</param>
    /// <param name="patience">How long to wait for a node to become available.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <param name="stateVersion">The version of the state that the node must be able to read.</param>
    public async ValueTask<(LinkMessage? Reply, Failure? Failure)> AskAsync(
        string kind, LinkMessage request, TimeSpan timeout, TimeSpan patience, CancellationToken ct, uint stateVersion = 0)
    {
        if (HasCode(kind) && kinds.OptionsOf(kind).StateVersion >= stateVersion)
            return await SendAsync(node.Name, node.State.Address, request, timeout, ct).ConfigureAwait(false);

        var what = stateVersion == 0 ? $"kind '{kind}'" : $"state version {stateVersion} of kind '{kind}'";
        var began = node.Time.GetTimestamp();
        while (Catalog.Expects(kind, Fits))
        {
            foreach (var host in BuildCatalog.Rank(Catalog.HostsOf(Fits), node.Name))
            {
                var response = await SendAsync(host.Name, host.Address, request.Clone(), timeout, ct).ConfigureAwait(false);
                if (response.Failure is not { } failure || !Failures.IsTransient(failure.Code)) return response;
            }

            if (node.Time.GetElapsedTime(began) >= patience || !await PauseAsync(ct).ConfigureAwait(false))
                return (null, Unavailable(kind, identity: "", what));
        }

        return (null, DeploymentFailures.Of(ErrorCode.UnknownKind, $"no node has {what}; registered kinds: {string.Join(", ", Names)}"));

        bool Fits(Build build) => build.Reads(kind, stateVersion);
    }

    /// <summary>Sends a request to one node. Without a response, the reply has a transient failure.</summary>
    public async ValueTask<DeploymentReply> AskAsync(Member host, DeploymentRequest request, TimeSpan timeout, CancellationToken ct)
    {
        var message = new LinkMessage { DeploymentRequest = request };
        var (reply, failure) = await SendAsync(host.Name, host.Address, message, timeout, ct).ConfigureAwait(false);
        return reply?.DeploymentReply ?? new DeploymentReply { Failure = failure };
    }

    /// <summary>Waits before nodes are tried again. Returns false if the caller no longer waits.</summary>
    public async ValueTask<bool> PauseAsync(CancellationToken ct)
    {
        await Task.Delay(RetryPause, node.Time, CancellationToken.None).ConfigureAwait(false);
        return !ct.IsCancellationRequested && !node.Links.IsClosed;
    }

    async ValueTask<(LinkMessage? Reply, Failure? Failure)> SendAsync(
        string name, string address, LinkMessage request, TimeSpan timeout, CancellationToken ct)
    {
        var (outcome, reply, why) = await node.Links.AskAsync(address, request, timeout, ct).ConfigureAwait(false);
        return outcome switch
        {
            LinkOutcome.Answered => reply!.Failure is { } failure ? (null, failure) : (reply, null),
            LinkOutcome.NotSent => (null, Failures.NotExecuted(ErrorCode.NotAMember, $"{name} cannot be reached: {why}")),
            _ => (null, Failures.Unknown(ErrorCode.DeadlineExceeded, $"{name} did not respond: {why}")),
        };
    }
}
