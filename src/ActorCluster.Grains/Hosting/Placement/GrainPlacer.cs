using ActorCluster.Grains.Deployments;
using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Membership;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Actors;

/// <summary>The remote node that hosts an activation.</summary>
/// <param name="Member">The node.</param>
/// <param name="Life">A token that is canceled when the node is lost.</param>
sealed record HostingNode(Member Member, CancellationToken Life)
{
    /// <summary>Gets the node's human-readable name.</summary>
    public string Node => Member.Name;

    public string Address => Member.Address;

    /// <summary>Gets whether the node continues an in-memory grain of an earlier activation. It can then be the leader's own node.</summary>
    public bool IsAdopted { get; init; }
}

/// <summary>What the leader keeps for an activation on another node.</summary>
/// <param name="Log">Commits its turns.</param>
/// <param name="Collections">Serves its durable collections, or null if it cannot use any.</param>
sealed record PlacedActivation(LocalGrainLog Log, LentCollections? Collections);

/// <summary>The inputs for choosing the node of one activation.</summary>
/// <param name="Candidates">The nodes that have the code that the grain needs. A node that rejects the activation is removed.</param>
/// <param name="IsLeaderSuitable">Whether this node has that code.</param>
/// <param name="Caller">The address of the calling node, or empty for a client's call.</param>
/// <param name="FormerKind">The result of <see cref="GrainPlacer.FormerKind"/>.</param>
sealed record PlacementPlan(List<Member> Candidates, bool IsLeaderSuitable, string Caller, string? FormerKind);

/// <summary>
/// Runs on a partition's leader. It chooses a node for each activation whose kind has a placement strategy or whose code the leader lacks, and
/// activates the grain there.
/// </summary>
sealed class GrainPlacer(GrainHost.Shared shared)
{
    /// <summary>Does what <see cref="GrainKinds.FormerKind"/> does, also for a kind that only other nodes have.</summary>
    public string? FormerKind(GrainStatePart grains, string kind, string identity) => shared.Kinds.Contains(kind)
        ? shared.Kinds.FormerKind(grains, kind, identity)
        : shared.Hosts.Catalog.Find(kind)?.Manifest.FormerKinds.FirstOrDefault(other => grains.Find(other, identity).Version > 0);

    /// <summary>Returns how to place an activation, or null if it simply runs on this node.</summary>
    public PlacementPlan? Plan(Activation activation, in StoredGrain stored, string caller, string? formerKind)
    {
        var catalog = shared.Hosts.Catalog;
        var fits = catalog.IsMixed || !shared.Kinds.Contains(activation.Kind) ? RequirementOf(activation, stored.StateVersion, catalog) : null;
        if (fits?.Invoke(catalog.Own.Build) == false) return new(catalog.HostsOf(fits), IsLeaderSuitable: false, caller, formerKind);
        return StrategyOf(activation.Kind) is null ? null : new(UpMembers(fits, catalog), IsLeaderSuitable: true, caller, formerKind);
    }

    /// <summary>Runs a kind's strategy for a leader that lacks the code. The strategy sees this node in the role of the leader.</summary>
    public DeploymentReply Choose(ChooseHost request)
    {
        var members = shared.State.Members;
        if (members.Find(shared.State.Self) is not { } self) return new DeploymentReply();
        var candidates = request.Candidates.Select(uid => members.Find(new NodeUid(uid))).OfType<Member>().ToList();
        var (chosen, failure) = RunStrategy(new Activation(request.Kind, request.Identity, 0, Epoch.None, 0), self, request.Caller, candidates);
        return new DeploymentReply { Chosen = chosen?.Uid.Value ?? 0, Failure = failure };
    }

    /// <summary>Chooses a node and activates a grain on it.</summary>
    /// <param name="plan">The nodes to choose from.</param>
    /// <param name="activation">The activation, which this node already allows to commit.</param>
    /// <param name="root">The root of the grain's partition.</param>
    /// <param name="stored">The grain's committed state.</param>
    /// <returns>The hosting node or the failure. If both are null, the grain must be activated on this node.</returns>
    public async Task<(HostingNode? Place, Failure? Failure)> PlaceAsync(PlacementPlan plan, Activation activation, uint root, StoredGrain stored)
    {
        var self = shared.State.Members.Find(shared.State.Self);
        if (self is null && plan.IsLeaderSuitable) return default;
        Failure? refused = null;
        while (true)
        {
            var (chosen, failure) = plan.IsLeaderSuitable
                ? RunStrategy(activation, self!, plan.Caller, plan.Candidates)
                : await ChooseElsewhereAsync(plan, activation);
            if (failure is not null) return (null, failure);
            if (chosen is null) return (null, refused ?? NoNode(plan, activation.Kind));
            if (chosen.Uid == shared.State.Self) return default;
            plan.Candidates.Remove(chosen);

            var place = new HostingNode(chosen, shared.Lives.Of(chosen));
            var (outcome, answer, why) = await shared.Links.AskAsync(
                place.Address, HostRequest(activation, root, stored, plan.FormerKind), shared.Options.ActivationTimeout, place.Life);
            refused = outcome switch
            {
                LinkOutcome.Answered => answer!.Failure ?? answer.PlacedReply.Failure,
                LinkOutcome.NotSent => Failures.NotExecuted(ErrorCode.NotLeader, $"{chosen.Name} cannot be reached: {why}"),
                _ => Failures.Unknown(ErrorCode.NotLeader, why),
            };
            if (refused is null) return (place, null);
            // Another build may know a type in the state that this one lacks.
            if (refused is { Code: ErrorCode.ActivationFailed, AwaitsDeployment: false }) return (null, refused);
            // The activation may exist on that node, now or later, so only an activation with a new epoch may be tried elsewhere.
            if (refused.Outcome == OutcomeKind.Unknown)
                return (null, Failures.NotExecuted(
                    ErrorCode.NotLeader,
                    $"{chosen.Name} did not confirm the activation of {activation.Address}: {refused.Message}"));
        }
    }

    static Failure NoNode(PlacementPlan plan, string kind) => plan is { IsLeaderSuitable: false, Candidates: [] }
        ? DeploymentFailures.Unavailable($"the required version of kind '{kind}'")
        : Failures.NotExecuted(ErrorCode.NotAMember, $"no available node satisfies the placement strategy of kind '{kind}'");

    IGrainPlacement? StrategyOf(string kind) =>
        shared.State.Members.Capability >= Capabilities.Tables ? shared.Kinds.OptionsOf(kind).Placement : null;

    /// <summary>Returns which builds may run an activation, or null if the builds make no difference.</summary>
    Func<Build, bool>? RequirementOf(Activation activation, uint stateVersion, BuildCatalog catalog)
    {
        var kind = activation.Kind;
        var pinned = shared.Pins.Take(kind, activation.Identity, ReadsState, shared.NowMs).ToHashSet();
        if (pinned.Count > 0 && catalog.HostsOf(pinned.Contains).Count > 0) return pinned.Contains;
        if (catalog.Builds.Any(ReadsState) && !shared.Kinds.IsBuiltIn(kind)) return ReadsState;
        // No build can read the state, and any node that has the kind can report that.
        return shared.Kinds.Contains(kind) ? null : build => build.Find(kind) is not null;

        bool ReadsState(Build build) => build.Reads(kind, stateVersion);
    }

    /// <summary>Returns the members that are up, except those whose build is known not to fit.</summary>
    List<Member> UpMembers(Func<Build, bool>? fits, BuildCatalog catalog) => shared.State.Members.Members.Values
        .Where(member => member.State == MemberState.Up && (catalog.Of(member) is not { } node || fits?.Invoke(node.Build) != false)).ToList();

    (Member? Chosen, Failure? Failure) RunStrategy(Activation activation, Member leader, string caller, List<Member> candidates)
    {
        if (StrategyOf(activation.Kind) is not { } strategy) return (leader, null);
        try
        {
            var from = caller.Length == 0 ? null : candidates.Find(m => m.Address == caller);
            var chosen = strategy.Choose(new PlacementRequest(activation.Kind, activation.Identity, leader, from, candidates));
            return chosen is null || chosen.Uid == leader.Uid || candidates.Contains(chosen) ? (chosen, null) : throw new InvalidOperationException(
                $"the placement strategy of kind '{activation.Kind}' chose {chosen.Name}, which is not one of the candidates");
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            return (null, GrainInstanceFactory.FailureOf(activation, e)); // The placement is application code.
        }
    }

    /// <summary>Chooses a node by the grain's identity. If the kind has a strategy on that node, that node chooses instead.</summary>
    async ValueTask<(Member? Chosen, Failure? Failure)> ChooseElsewhereAsync(PlacementPlan plan, Activation activation)
    {
        foreach (var node in BuildCatalog.Rank(plan.Candidates, activation.Identity))
        {
            if (shared.Hosts.Catalog.Of(node)?.Build.Find(activation.Kind) is not { Manifest.HasPlacement: true }) return (node, null);
            var request = new ChooseHost { Kind = activation.Kind, Identity = activation.Identity, Caller = plan.Caller };
            request.Candidates.Add(plan.Candidates.Select(candidate => candidate.Uid.Value));
            var reply = await shared.Hosts.AskAsync(node, new() { ChooseHost = request }, shared.Options.ActivationTimeout, shared.Lives.Of(node));
            if (reply.Failure is null or { Code: ErrorCode.ActivationFailed })
                return (plan.Candidates.Find(candidate => candidate.Uid.Value == reply.Chosen), reply.Failure);
        }

        return default;
    }

    LinkMessage HostRequest(Activation activation, uint root, StoredGrain stored, string? formerKind)
    {
        var request = HostRequest(activation, root, stored);
        request.PlacedGrain.Host.FormerKind = formerKind ?? "";
        if (stored.Collections is { } collections) request.PlacedGrain.Host.RowsHeader = collections.Source.Header;
        return request;
    }

    LinkMessage HostRequest(Activation activation, uint root, StoredGrain stored) => new()
    {
        PlacedGrain = new PlacedGrain
        {
            Id = activation.Address.Id,
            Host = new HostGrain
            {
                Leader = shared.State.Address,
                Partition = root,
                State = new GrainState
                {
                    Kind = activation.Kind,
                    Identity = activation.Identity,
                    Epoch = activation.Epoch.ToMessage(),
                    State = stored.State,
                    StateVersion = stored.StateVersion,
                    Version = stored.Version,
                    Reminders = { stored.Reminders.All },
                },
            },
        },
    };
}
