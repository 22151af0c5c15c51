using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Features.Expiry;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Figures;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Membership;
using Google.Protobuf;

namespace ActorCluster.Grains.Features.Repair;

/// <summary>Reads a grain on its partition's leader. It neither activates the grain nor counts as a use of it.</summary>
sealed class GrainInspector(
    NodeContext node, GrainKinds kinds, KindHosts hosts, DirectoryIndex directory, IGrainLocks locks, StateConversions conversions)
{
    /// <summary>How long an inspection waits for each node's last exception.</summary>
    static readonly TimeSpan FaultTimeout = TimeSpan.FromSeconds(1);

    public void Serve(LinkHandlers handlers) => handlers.Answer(LinkMessage.ContentOneofCase.GetLastFault, (_, message) =>
    {
        var fault = node.FaultLog.Recent.LastOf(message.GetLastFault.Kind, message.GetLastFault.Identity);
        return new(new LinkMessage { LastFault = fault is null ? new() : new(fault) { Node = node.Name } });
    });

    public async ValueTask<RepairReply> ReadAsync(PartitionReplica replica, RepairRequest request, CancellationToken deadline)
    {
        var (kind, identity) = (request.Kind, request.Identity);
        var ((rows, grain), failure) = await locks.ReadCommittedAsync(
            replica, kind, identity, m => (m.Part<GrainStatePart>().CaptureRows(), m.Part<GrainStatePart>().Find(kind, identity)), deadline);
        if (failure is not null) return new RepairReply { Failure = failure };
        GrainDetails details;
        using (rows)
        {
            // The grains of a kind that was removed from the application stay visible.
            if (grain.Version == 0 && !hosts.IsKnown(kind)) return new RepairReply { Failure = UnknownKind(kind) };
            await node.Scheduler.YieldAsync(); // The rows may be on disk, and the read may have completed on the replica's thread.
            if (request.ReadCollection is { } read)
                return ReplyWith(CollectionPages.Read(rows, GrainStatePart.KeyOf(kind, identity), read), request);
            details = StoredDetails.Of(rows, request, grain, kinds);
        }

        details.Partition = replica.Partition.Id;
        if (directory.Find(kind, identity) is { } activation) details.ActiveOn = activation.PlacedOn ?? node.Name;
        if (grain.IdleSinceMs > 0 && ExpirySweeper.TimeToLiveMs(hosts, kind) is > 0 and var ttl) details.ExpiresMs = grain.IdleSinceMs + ttl;
        if (grain.Version > 0)
        {
            var (converted, unreadable) = await conversions.ConvertAsync(kind, grain, null, deadline, request.Inspect);
            details.StateJson = (converted?.Result ?? StateCodec.AsJson(grain.State))?.ToStringUtf8() ?? "";
            details.StateError = unreadable?.Message ?? "";
            if (converted is { ShownState.IsEmpty: false }) details.State = converted.ShownState;

            // Only the kind's code can determine which of these bytes a reader may see.
            if (request.Inspect.ForReader && details.StateJson.Length == 0 && hosts.CheckRedaction(kind, readsProtobuf: true) is not null)
                details.State = ByteString.Empty;
        }

        if (!details.Restricted) details.LastException = await LastFaultAsync(new GetLastFault { Kind = kind, Identity = identity }, deadline);
        return new RepairReply { Details = details };
    }

    public static Failure UnknownKind(string kind) => Failures.NotExecuted(ErrorCode.UnknownKind, $"no node has a replicated grain kind '{kind}'");

    RepairReply ReplyWith(CollectionPage page, RepairRequest request) =>
        request.ReadCollection.Restricted && hosts.CheckRedaction(request.Kind, page.Items.Any(item => !item.IsJson)) is { } redacted
            ? new() { Failure = redacted }
            : new() { Page = page };

    /// <summary>Queries all nodes, because the grain may have run on an earlier leader or on the node that a placement chose.</summary>
    async Task<GrainFault?> LastFaultAsync(GetLastFault request, CancellationToken deadline)
    {
        var replies = await Task.WhenAll(node.State.Members.Members.Values
            .Concat(hosts.Catalog.ApplicationNodes.Where(host => hosts.Catalog.Of(host)?.Build.Find(request.Kind) is not null))
            .Where(member => member.State is MemberState.Up or MemberState.Leaving)
            .Select(member => node.Links.AskAsync(member.Address, new LinkMessage { GetLastFault = request }, FaultTimeout, deadline).AsTask()));
        return replies.Select(reply => reply.Message?.LastFault).Where(fault => fault?.Exception is not null).MaxBy(fault => fault!.UnixMs);
    }
}
