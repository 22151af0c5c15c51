using ActorCluster.Protocol;
using ActorCluster.Protocol.Figures;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Grains.Actors;

/// <summary>Returns a grain's committed state in human-readable form, from any node. It does not activate the grain.</summary>
sealed class GrainStateReader(GrainHost.Shared shared)
{
    public void Serve() => shared.Links.Handlers.Answer(LinkMessage.ContentOneofCase.GetGrainState, async (_, request) =>
        new LinkMessage
        {
            GrainStateTold =
                await ReadAsync(request.GetGrainState, isForwarded: true, shared.Deadlines.After(TimeSpan.FromMilliseconds(request.TimeLeftMs)))
        });

    /// <summary>Reads the state locally, or from a member that has a replica of the grain's partition.</summary>
    public ValueTask<GrainStateTold> ReadAsync(string kind, string identity, CancellationToken ct) =>
        ReadAsync(new GetGrainState { Kind = kind, Identity = identity }, isForwarded: false, ct);

    async ValueTask<GrainStateTold> ReadAsync(GetGrainState request, bool isForwarded, CancellationToken ct)
    {
        var (kind, identity, state) = (request.Kind, request.Identity, shared.State);
        if (!shared.Kinds.Contains(kind)) return Fail(ErrorCode.UnknownKind, $"kind '{kind}' has no replicated state");
        if (Keyspace.RequestValidation.CheckKey(identity) is { } wrong) return new GrainStateTold { Failure = wrong };
        if (state.Map?.Find(identity) is not { } partition) return Fail(ErrorCode.NotAMember, "this node does not know the partition map yet");
        if (state.Replica(partition.Group) is not { } replica)
        {
            var holder = state.Route(partition).Address ?? partition.Replicas.Select(state.AddressOf).FirstOrDefault(a => a is not null);
            if (isForwarded || holder is null)
                return Fail(ErrorCode.NoQuorum, $"this node knows of no member with a replica of partition {partition.Id}");
            var (_, answer, why) = await shared.Links.AskAsync(
                holder, new LinkMessage { GetGrainState = request }, shared.Options.ActivationTimeout, ct);
            return answer?.GrainStateTold ?? new GrainStateTold { Failure = answer?.Failure ?? Failures.NotExecuted(ErrorCode.NoQuorum, why) };
        }

        var (stored, failure) = await shared.Transactions.Locks.ReadCommittedAsync(
            replica, kind, identity, m => m.Part<GrainStatePart>().Find(kind, identity), ct);
        if (failure is not null) return new GrainStateTold { Failure = failure };
        var told = new GrainStateTold { Partition = partition.Id, Version = stored.Version };
        if (stored.Version > 0) told.Json = shared.Kinds.Show(kind, stored);
        told.Reminders.Add(stored.Reminders.All.Select(r => new ReminderTold { Name = r.Name, DueMs = r.DueMs }));
        return told;
    }

    static GrainStateTold Fail(ErrorCode code, string why) => new() { Failure = Failures.NotExecuted(code, why) };
}
