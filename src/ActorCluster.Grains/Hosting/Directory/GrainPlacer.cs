using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Membership;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Hosting;

/// <summary>The inputs for choosing the node of one activation.</summary>
/// <param name="Candidates">The nodes that have the code that the grain needs. A node that rejects the activation is removed.</param>
/// <param name="IsLeaderSuitable">Whether this node has that code.</param>
/// <param name="Caller">The address of the calling node, or empty for a client's call.</param>
/// <param name="FormerKind">The result of <see cref="GrainPlacer.FormerKind"/>.</param>
sealed record PlacementPlan(List<Member> Candidates, bool IsLeaderSuitable, string Caller, string? FormerKind)
{
    /// <summary>Gets the avoided application nodes that have the code. They become candidates if no other node takes the grain.</summary>
    public List<Member> Reserve { get; init; } = [];
}

/// <summary>
/// Runs on a partition's leader. It chooses a node for each activation whose kind has a placement strategy or whose code the leader lacks, and
/// activates the grain there.
/// </summary>
sealed class GrainPlacer(NodeContext node, GrainKinds kinds, KindHosts hosts, Attachments attachments, GrainPins pins, HostLosses losses)
{
    /// <summary>Does what <see cref="GrainKinds.FormerKind"/> does, also for a kind that only other nodes have.</summary>
    public string? FormerKind(GrainStatePart grains, string kind, string identity) => hosts.HasCode(kind)
        ? kinds.FormerKind(grains, kind, identity)
        : hosts.Catalog.Find(kind)?.Manifest.FormerKinds.FirstOrDefault(other => grains.Find(other, identity).Version > 0);

    /// <summary>Returns how to place an activation, or null if it simply runs on this node.</summary>
    public PlacementPlan? Plan(Activation activation, in StoredGrain stored, string caller, string? formerKind)
    {
        var catalog = hosts.Catalog;
        var fits = catalog.IsMixed || !hosts.HasCode(activation.Kind) ? RequirementOf(activation, stored.StateVersion, catalog) : null;
        var isLeaderSuitable = fits?.Invoke(catalog.Own.Build) != false;
        if (isLeaderSuitable && kinds.OptionsOf(activation.Kind).Placement is null) return null;
        var candidates = isLeaderSuitable ? UpNodes(activation.Kind, fits, catalog) : catalog.HostsOf(fits!);
        return new(candidates, isLeaderSuitable, caller, formerKind) { Reserve = AvoidedNodes(activation.Kind, fits, catalog, candidates) };
    }

    /// <summary>Runs a kind's strategy for a leader that lacks the code. The strategy sees this node in the role of the leader.</summary>
    public DeploymentReply Choose(ChooseHost request)
    {
        var applications = request.ApplicationNodes.ToDictionary(info => new NodeUid(info.Uid), info => ApplicationNode.MemberOf(info));
        if (Find(node.State.Self) is not { } self) return new DeploymentReply();
        var candidates = request.Candidates.Select(uid => Find(new NodeUid(uid))).OfType<Member>().ToList();
        var (chosen, failure) = RunStrategy(new Activation(request.Kind, request.Identity, 0, Epoch.None, 0), self, request.Caller, candidates);
        return new DeploymentReply { Chosen = chosen?.Uid.Value ?? 0, Failure = failure };

        Member? Find(NodeUid uid) => node.State.Members.Find(uid) ?? applications.GetValueOrDefault(uid);
    }

    /// <summary>Chooses a node and activates a grain on it.</summary>
    /// <param name="plan">The nodes to choose from.</param>
    /// <param name="placed">The activation, which this node already allows to commit.</param>
    /// <param name="root">The root of the grain's partition.</param>
    /// <param name="stored">The grain's committed state.</param>
    /// <returns>The hosting node or the failure. If both are null, the grain must be activated on this node.</returns>
    public async Task<(Member? Host, Failure? Failure)> PlaceAsync(PlacementPlan plan, PlacedActivation placed, uint root, StoredGrain stored)
    {
        var activation = placed.Activation;
        var self = node.State.Members.Find(node.State.Self);
        if (self is null && plan.IsLeaderSuitable) return default;
        Failure? refused = null;
        while (true)
        {
            var (chosen, failure) = plan.IsLeaderSuitable
                ? RunStrategy(activation, self!, plan.Caller, plan.Candidates)
                : await ChooseElsewhereAsync(plan, activation);
            if (failure is not null) return (null, failure);
            if (chosen is null && plan.Reserve.Count > 0)
            {
                plan.Candidates.AddRange(plan.Reserve);
                plan.Reserve.Clear();
                continue;
            }

            if (chosen is null) return (null, refused ?? NoNode(plan, activation));
            if (chosen.Uid == node.State.Self) return default;

            plan.Candidates.Remove(chosen);
            refused = await ActivateAsync(chosen, placed, HostRequest(placed, root, stored, plan.FormerKind));
            if (refused is null) return (chosen, null);

            // Another build may know a type in the state that this one lacks.
            if (refused is { Code: ErrorCode.ActivationFailed, AwaitsDeployment: false }) return (null, refused);
            if (refused.Outcome == OutcomeKind.Unknown) return (null, Unconfirmed(chosen, activation, refused));
        }
    }

    /// <summary>Starts a plain virtual actor on one of some nodes. The result is that of <see cref="PlaceAsync"/>.</summary>
    public async Task<(Member? Host, Failure? Failure)> PlacePlainAsync(List<Member> candidates, PlacedActivation placed, uint root, bool mayRunHere)
    {
        var activation = placed.Activation;
        Failure? refused = null;

        // Its node lists it like an adopted one, so a leader can detect when it waits for an adoption.
        (placed.IsAdopted, placed.ActorId) = (true, activation.Address.Id);
        foreach (var chosen in BuildCatalog.Rank(candidates, activation.Identity))
        {
            refused = await ActivateAsync(chosen, placed, HostRequest(placed, root, StoredGrain.New, formerKind: null));
            if (refused is null) return (chosen, null);
            if (refused.Code == ErrorCode.ActivationFailed) return (null, refused);
            if (refused.Outcome == OutcomeKind.Unknown) return (null, Unconfirmed(chosen, activation, refused));
        }

        return (null, mayRunHere ? null : refused ?? Failures.NotExecuted(ErrorCode.NotAMember, $"no available node has kind '{activation.Kind}'"));
    }

    /// <summary>The activation may exist on that node, now or later, so only an activation with a new epoch may be tried elsewhere.</summary>
    static Failure Unconfirmed(Member chosen, Activation activation, Failure unknown) =>
        Failures.NotExecuted(ErrorCode.NotLeader, $"{chosen.Name} did not confirm the activation of {activation.Address}: {unknown.Message}");

    async Task<Failure?> ActivateAsync(Member chosen, PlacedActivation placed, PlacedGrain request)
    {
        var host = placed.Host = attachments.Of(chosen);
        hosts.Catalog.Applications.Nodes.GetValueOrDefault(chosen.Uid)?.CountPlaced();

        // A node whose machine has failed stays listed for seconds. A creation that meets several of them must not be blamed for their loss.
        if (losses.HasInterruptedCreation(placed.Activation) && !await host.RespondsAsync(node.Options.ActivationTimeout))
            return Failures.NotExecuted(ErrorCode.NotLeader, $"{chosen.Name} does not respond");

        var (outcome, answer, why) = await host.AskAsync(request, node.Options.ActivationTimeout);
        if (outcome == LinkOutcome.NotSent) return Failures.NotExecuted(ErrorCode.NotLeader, $"{chosen.Name} cannot be reached: {why}");
        if (answer is null)
        {
            losses.Count(host, placed.Activation, call: null);
            return Failures.Unknown(ErrorCode.NotLeader, why);
        }

        var failure = answer.Failure ?? answer.PlacedReply.Failure;
        if (failure is null) losses.Acquit(placed.Activation, call: null);
        return failure;
    }

    Failure NoNode(PlacementPlan plan, Activation activation)
    {
        var kind = activation.Kind;
        if (plan.IsLeaderSuitable || plan.Candidates.Count > 0)
            return Failures.NotExecuted(ErrorCode.NotAMember, $"no available node satisfies the placement strategy of kind '{kind}'");
        var hasOtherVersion = hosts.HasCode(kind) || hosts.Catalog.HostsOf(build => build.Find(kind) is not null).Count > 0;
        return hosts.Unavailable(kind, activation.Identity, hasOtherVersion ? $"the required version of kind '{kind}'" : $"kind '{kind}'");
    }

    /// <summary>Returns which builds may run an activation, or null if the builds make no difference.</summary>
    Func<Build, bool>? RequirementOf(Activation activation, uint stateVersion, BuildCatalog catalog)
    {
        var kind = activation.Kind;
        var hasCode = hosts.HasCode(kind);
        var pinned = pins.Take(kind, activation.Identity, ReadsState, node.NowMs).ToHashSet();
        if (pinned.Count > 0 && catalog.HostsOf(pinned.Contains).Count > 0) return pinned.Contains;
        if (catalog.Builds.Any(ReadsState) && !(hasCode && kinds.IsBuiltIn(kind))) return ReadsState;

        // No build can read the state, and any node that has the kind can report that.
        return hasCode ? null : build => build.Find(kind) is not null;

        bool ReadsState(Build build) => build.Reads(kind, stateVersion);
    }

    /// <summary>Returns the nodes that are up, except those whose build is known not to fit.</summary>
    List<Member> UpNodes(string kind, Func<Build, bool>? fits, BuildCatalog catalog)
    {
        var applications = catalog.ApplicationNodes.Where(member => catalog.Of(member)!.Build.Find(kind) is not null);
        return [.. node.State.Members.Members.Values.Concat(applications).Where(IsCandidate)];

        bool IsCandidate(Member member) =>
            member.State == MemberState.Up && (catalog.Of(member) is not { } code || fits?.Invoke(code.Build) != false);
    }

    static List<Member> AvoidedNodes(string kind, Func<Build, bool>? fits, BuildCatalog catalog, List<Member> candidates) =>
    [
        .. from avoided in catalog.Applications.Nodes.Values
           where avoided.IsAvoided && avoided.Code.Build.Find(kind) is not null && fits?.Invoke(avoided.Code.Build) != false
           where !candidates.Exists(candidate => candidate.Uid == avoided.Code.Uid)
           select avoided.Member,
    ];

    (Member? Chosen, Failure? Failure) RunStrategy(Activation activation, Member leader, string caller, List<Member> candidates)
    {
        if (kinds.OptionsOf(activation.Kind).Placement is not { } strategy) return (leader, null);
        try
        {
            candidates.Sort((one, other) => one.Uid.CompareTo(other.Uid));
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
        var catalog = hosts.Catalog;
        var ranked = BuildCatalog.Rank(plan.Candidates, activation.Identity);
        foreach (var host in ranked)
        {
            if (catalog.Of(host)?.Build.Find(activation.Kind) is not { Manifest.HasPlacement: true })
                return (LessLoaded(host, ranked, catalog), null);
            var request = new ChooseHost { Kind = activation.Kind, Identity = activation.Identity, Caller = plan.Caller };
            request.Candidates.Add(plan.Candidates.Select(candidate => candidate.Uid.Value));
            request.ApplicationNodes.Add(plan.Candidates.Where(candidate => ApplicationAddress.Is(candidate.Address)).Select(found => found.Node));
            var reply = await hosts.AskAsync(host, new() { ChooseHost = request }, node.Options.ActivationTimeout, attachments.Of(host).Lost);
            if (reply.Failure is null or { Code: ErrorCode.ActivationFailed })
                return (plan.Candidates.Find(candidate => candidate.Uid.Value == reply.Chosen), reply.Failure);
        }

        return default;
    }

    /// <summary>Compares only two application nodes. Their loads are a second old, so the least loaded of all would get every grain.</summary>
    static Member LessLoaded(Member first, IEnumerable<Member> ranked, BuildCatalog catalog)
    {
        var nodes = catalog.Applications.Nodes;
        if (!nodes.TryGetValue(first.Uid, out var one) || ranked.Take(2).FirstOrDefault(host => host.Uid != first.Uid) is not { } second)
            return first;
        if (!nodes.TryGetValue(second.Uid, out var other)) return first;
        return other.Activations < one.Activations ? second : first;
    }

    PlacedGrain HostRequest(PlacedActivation placed, uint root, StoredGrain stored, string? formerKind)
    {
        var activation = placed.Activation;
        var request = new HostGrain
        {
            Leader = node.State.Address,
            Partition = root,
            FormerKind = formerKind ?? "",
            EffectsHeld = placed.Log.Replica.Part<GrainStatePart>().AreEffectsHeld,
            Crashes = losses.OfBackground(activation),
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
        };
        if (stored.KeptVersion is { } kept) request.KeptVersion = kept;
        if (stored.Collections is { } collections) request.RowsHeader = collections.Source.Header;
        return new PlacedGrain { Id = activation.Address.Id, Host = request, IsPlain = activation.IsPlain };
    }
}
