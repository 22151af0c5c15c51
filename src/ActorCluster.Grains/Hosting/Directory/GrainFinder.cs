using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using Proto;
using Proto.Cluster;
using Failure = ActorCluster.Protocol.Failure;
using Activation = ActorCluster.Grains.Model.Activation;

namespace ActorCluster.Grains.Hosting;

/// <summary>Helps a node to locate a virtual actor, or to forward the lookup to another node.</summary>
sealed class GrainFinder(ActorSystem system, NodeContext node, GrainKinds kinds, KindHosts hosts)
{
    /// <summary>Validates a lookup request. Returns the failure, or null if the request is valid.</summary>
    public Failure? Check(Locate locate)
    {
        if (locate.Kind != WellKnownNames.KvKind && GrainAddress.CheckKind(locate.Kind) is { } badKind)
            return Failures.NotExecuted(ErrorCode.InvalidArgument, badKind);
        if (RequestValidation.CheckKey(locate.Identity) is { } badIdentity)
        {
            badIdentity.Message = badIdentity.Message.Replace("key", "identity", StringComparison.Ordinal);
            return badIdentity;
        }

        if (node.State.Unready() is { } unready) return unready;
        if (locate.Kind != WellKnownNames.KvKind && !hosts.IsKnown(locate.Kind) && !hosts.IsPlain(locate.Kind))
            return DeploymentFailures.Of(
                ErrorCode.UnknownKind,
                $"kind '{locate.Kind}' is not registered on node {node.Name}; registered kinds: {string.Join(", ", KnownKinds())}. "
                + kinds.WhyUnknown(locate.Kind));
        var options = hosts.OptionsOf(locate.Kind);
        if (options.IsSingleton && locate.Identity != GrainKinds.SingletonIdentity)
            return Failures.NotExecuted(
                ErrorCode.InvalidArgument,
                $"invalid identity '{locate.Identity}': kind '{locate.Kind}' is a singleton, "
                    + $"whose only identity is '{GrainKinds.SingletonIdentity}'");
        if (options.IsWorker)
            return Failures.NotExecuted(
                ErrorCode.InvalidArgument,
                $"kind '{locate.Kind}' has stateless workers, which have no fixed location; call them through Grains");
        return null;
    }

    /// <summary>Returns the location of an activation.</summary>
    public Located Found(Activation activation)
    {
        var found = Found(activation.Partition, activation.Address.Id, activation.Epoch, active: true);
        found.ActiveMs = (ulong)Math.Max(0, node.NowMs - activation.BeganMs);
        if (activation.PlacedOn is not { } host) return found;
        found.Node = host;
        var reason = kinds.OptionsOf(activation.Kind).Placement is null
            ? $"it needs code that {host} has"
            : $"the placement strategy of its kind chose {host}";
        found.Why = $"{reason}; {node.Name} leads partition {activation.Partition}, which owns its identity, and commits its turns";
        return found;
    }

    /// <summary>Returns the location of a placed plain actor. It has the epoch in the actor's name, by which callers report a failure.</summary>
    public Located Found(PlacedActivation plain)
    {
        var found = Found(plain.Activation);
        (found.Address, found.Id) = (plain.Host!.Address, plain.ActorId);
        if (GrainAddress.TryParse(plain.ActorId, out var actor, out _)) found.Epoch = actor.Epoch.ToMessage();
        found.Why = $"it began on {found.Node}, and stays there; {node.Name} leads partition {found.Partition}, which owns its identity";
        return found;
    }

    public Located Found(uint partition, string id, Epoch epoch, bool active) => new()
    {
        Address = system.Address,
        Id = id,
        Epoch = epoch.ToMessage(),
        Partition = partition,
        MapVersion = node.State.Map!.Version,
        Node = node.Name,
        Active = active,
        Why = $"{node.Name} leads partition {partition}, which owns its identity",
    };

    /// <summary>
    /// Returns the address to forward a lookup to when this node does not lead the partition, or null if no other node can serve it.
    /// </summary>
    public string? LeaderOf(Locate locate, PartitionView partition)
    {
        var route = node.State.Route(partition);
        var address = route.Address;
        if (address is null && node.State.Replica(partition.Group) is null)
            address = partition.Replicas.Select(node.State.AddressOf).FirstOrDefault(a => a is not null);
        return locate.Forwarded || route.Local is not null || address == system.Address ? null : address;
    }

    /// <summary>Forwards the lookup to the leader's node, which does not forward it again.</summary>
    public async Task<Located> AskAsync(string address, Locate locate)
    {
        var request = new Locate(locate) { Forwarded = true };
        for (var secondChance = true; ; secondChance = false)
        {
            var (_, answer, why) = await node.Links.AskAsync(
                address, new LinkMessage { Locate = request }, node.Options.ActivationTimeout, CancellationToken.None);
            if (answer?.Located is not { } located)
                return new Located
                {
                    Failure = answer?.Failure ?? Failures.NotExecuted(ErrorCode.NotLeader, $"the leader's node did not respond: {why}"),
                };

            // A node without a replica queries a node that has one, because that node knows the leader.
            var hint = located.Failure is { Code: ErrorCode.NotLeader } failure ? failure.LeaderAddress : "";
            if (hint.Length == 0 || hint == address || !secondChance) return located;
            address = hint;
        }
    }

    /// <summary>Returns whether a kind is replicated, on this node or on another one.</summary>
    public bool IsReplicated(string kind) => hosts.IsKnown(kind);

    IEnumerable<string> KnownKinds() =>
        hosts.Names.Concat(system.Extensions.Get<Cluster>()?.GetClusterKinds() ?? []).Append(WellKnownNames.KvKind).Distinct(StringComparer.Ordinal)
            .Order(StringComparer.Ordinal);
}
