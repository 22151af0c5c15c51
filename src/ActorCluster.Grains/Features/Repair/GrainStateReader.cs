using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Storage;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Figures;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Grains.Features.Repair;

/// <summary>Returns a grain's committed state in human-readable form, from any node. It does not activate the grain.</summary>
sealed class GrainStateReader(NodeContext node, GrainKinds kinds, KindHosts hosts, IGrainLocks locks, StateConversions conversions)
{
    public void Serve() => node.Links.Handlers.Answer(LinkMessage.ContentOneofCase.GetGrainState, async (_, request) =>
        new LinkMessage
        {
            GrainStateTold =
                await ReadAsync(request.GetGrainState, isForwarded: true, node.Deadlines.After(TimeSpan.FromMilliseconds(request.TimeLeftMs)))
        });

    /// <summary>Reads the state locally, or from a member that has a replica of the grain's partition.</summary>
    public ValueTask<GrainStateTold> ReadAsync(string kind, string identity, CancellationToken ct) =>
        ReadAsync(new GetGrainState { Kind = kind, Identity = identity }, isForwarded: false, ct);

    async ValueTask<GrainStateTold> ReadAsync(GetGrainState request, bool isForwarded, CancellationToken ct)
    {
        var (kind, identity, state) = (request.Kind, request.Identity, node.State);
        if (!hosts.IsKnown(kind)) return Fail(ErrorCode.UnknownKind, $"kind '{kind}' has no replicated state");
        if (Keyspace.RequestValidation.CheckKey(identity) is { } wrong) return new GrainStateTold { Failure = wrong };
        if (state.Map?.Find(identity) is not { } partition) return Fail(ErrorCode.NotAMember, "this node does not know the partition map yet");
        if (state.Replica(partition.Group) is not { } replica)
        {
            var holder = state.Route(partition).Address ?? partition.Replicas.Select(state.AddressOf).FirstOrDefault(a => a is not null);
            if (isForwarded || holder is null)
                return Fail(ErrorCode.NoQuorum, $"this node knows of no member with a replica of partition {partition.Id}");
            var (_, answer, why) = await node.Links.AskAsync(
                holder, new LinkMessage { GetGrainState = request }, node.Options.ActivationTimeout, ct);
            return answer?.GrainStateTold ?? new GrainStateTold { Failure = answer?.Failure ?? Failures.NotExecuted(ErrorCode.NoQuorum, why) };
        }

        var (stored, failure) = await locks.ReadCommittedAsync(
            replica, kind, identity, m => m.Part<GrainStatePart>().Find(kind, identity), ct);
        if (failure is not null) return new GrainStateTold { Failure = failure };
        var told = new GrainStateTold { Partition = partition.Id, Version = stored.Version };
        if (stored.Version > 0) told.Json = hosts.HasCode(kind) ? kinds.Show(kind, stored) : await ShowElsewhereAsync(kind, stored, ct);
        told.Reminders.Add(stored.Reminders.All.Select(r => new ReminderTold { Name = r.Name, DueMs = r.DueMs }));
        return told;
    }

    /// <summary>Without a node that has the kind, the stored JSON is the best that can be shown.</summary>
    async ValueTask<string> ShowElsewhereAsync(string kind, StoredGrain stored, CancellationToken ct)
    {
        var hasNode = hosts.Catalog.AvailableBuilds.Any(build => build.Find(kind) is not null);
        var converted = hasNode ? (await conversions.ConvertAsync(kind, stored, null, ct)).State?.Result : null;
        return (converted ?? StateCodec.AsJson(stored.State))?.ToStringUtf8() ?? "";
    }

    static GrainStateTold Fail(ErrorCode code, string why) => new() { Failure = Failures.NotExecuted(code, why) };
}
