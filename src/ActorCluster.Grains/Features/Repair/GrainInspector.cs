using ActorCluster.Grains.Repair;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Figures;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Grains.Actors;

/// <summary>Reads a grain on its partition's leader. It neither activates the grain nor counts as a use of it.</summary>
sealed class GrainInspector(GrainHost.Shared shared, StateConversions conversions)
{
    /// <summary>How long an inspection waits for each node's last exception.</summary>
    static readonly TimeSpan FaultTimeout = TimeSpan.FromSeconds(1);

    public void Serve(LinkHandlers handlers) => handlers.Answer(LinkMessage.ContentOneofCase.GetLastFault, (_, message) =>
    {
        var fault = shared.FaultLog.Recent.LastOf(message.GetLastFault.Kind, message.GetLastFault.Identity);
        return new(new LinkMessage { LastFault = fault is null ? new() : new(fault) { Node = shared.NodeName } });
    });

    public async ValueTask<RepairReply> ReadAsync(PartitionReplica replica, RepairRequest request, CancellationToken deadline)
    {
        var (kind, identity) = (request.Kind, request.Identity);
        var ((rows, grain), failure) = await shared.Transactions.Locks.ReadCommittedAsync(
            replica, kind, identity, m => (m.Part<GrainStatePart>().CaptureRows(), m.Part<GrainStatePart>().Find(kind, identity)), deadline);
        if (failure is not null) return new RepairReply { Failure = failure };
        GrainDetails details;
        using (rows)
        {
            // The grains of a kind that was removed from the application stay visible.
            if (grain.Version == 0 && !shared.Hosts.IsKnown(kind)) return new RepairReply { Failure = UnknownKind(kind) };
            await shared.Execution.Scheduler.YieldAsync(); // The rows may be on disk, and the read may have completed on the replica's thread.
            if (request.ReadCollection is { } read)
                return ReplyWith(CollectionPages.Read(rows, GrainStatePart.KeyOf(kind, identity), read), request);
            details = StoredDetails.Of(rows, request, grain, shared.Kinds);
        }

        details.Partition = replica.Partition.Id;
        if (shared.Active.Find(kind, identity) is { } activation) details.ActiveOn = activation.PlacedOn ?? shared.NodeName;
        if (grain.IdleSinceMs > 0 && ExpirySweeper.TimeToLiveMs(shared, kind) is > 0 and var ttl) details.ExpiresMs = grain.IdleSinceMs + ttl;
        if (grain.Version > 0)
        {
            var (converted, unreadable) = await conversions.ConvertAsync(kind, grain, null, deadline, request.Inspect.EnumNames);
            details.StateJson = (converted?.Result ?? StateCodec.AsJson(grain.State))?.ToStringUtf8() ?? "";
            details.StateError = unreadable?.Message ?? "";
        }

        if (!details.Restricted) details.LastException = await LastFaultAsync(new GetLastFault { Kind = kind, Identity = identity }, deadline);
        return new RepairReply { Details = details };
    }

    public static Failure UnknownKind(string kind) => Failures.NotExecuted(ErrorCode.UnknownKind, $"no node has a replicated grain kind '{kind}'");

    RepairReply ReplyWith(CollectionPage page, RepairRequest request) =>
        request.ReadCollection.Restricted && shared.Hosts.CheckRedaction(request.Kind, page.Items.Any(item => !item.IsJson)) is { } redacted
            ? new() { Failure = redacted }
            : new() { Page = page };

    /// <summary>Queries all nodes, because the grain may have run on an earlier leader or on the node that a placement chose.</summary>
    async Task<GrainFault?> LastFaultAsync(GetLastFault request, CancellationToken deadline)
    {
        var replies = await Task.WhenAll(shared.State.Members.Members.Values
            .Where(member => member.State is MemberState.Up or MemberState.Leaving)
            .Select(member => shared.Links.AskAsync(member.Address, new LinkMessage { GetLastFault = request }, FaultTimeout, deadline).AsTask()));
        return replies.Select(reply => reply.Message?.LastFault).Where(fault => fault?.Exception is not null).MaxBy(fault => fault!.UnixMs);
    }
}
