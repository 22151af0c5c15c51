using System.Text;
using ActorCluster.Links.Access;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.V1;
using ActorCluster.Web.Access;
using ActorCluster.Web.Grains;
using ActorCluster.Web.Input;
using Google.Protobuf;
using Grpc.Core;
using Body = ActorCluster.Protocol.V1.CallGrainRequest.BodyOneofCase;
using Service = ActorCluster.Protocol.V1.Grains;

namespace ActorCluster.Web.Grpc;

/// <summary>Calls grains of any kind by method name.</summary>
sealed class GrainsService(GrpcApi api) : Service.GrainsBase
{
    static readonly JsonParser Descriptions = new(JsonParser.Settings.Default.WithIgnoreUnknownFields(true));

    public override Task<CallGrainReply> Call(CallGrainRequest request, ServerCallContext context) =>
        api.WriteAsync(request, context, async (caller, ct) =>
    {
        var isProtobuf = request.BodyCase == Body.Protobuf;
        var body = isProtobuf ? request.Protobuf : ByteString.CopyFromUtf8(request.Json);
        if (!isProtobuf && JsonCheck.Check(body.Span, "json") is { } malformed) throw GrpcErrors.Of(malformed);
        if (TopicRights.Refusal(caller, request.Kind, request.Method, body, isProtobuf) is { } refusal) throw GrpcErrors.Of(refusal);
        var onlyReads = caller is { Role: AccessRole.Reader };
        var key = IdempotencyKey.Of(context, request.IdempotencyKey);
        var grains = Operations.AwaitedFor(api.TimeoutOf(context));
        var (reply, failure) = await grains.CallAsync(request.Kind, request.Identity, request.Method, body, isProtobuf, key, onlyReads, ct)
            .ConfigureAwait(false);
        if (TopicRights.AuditEntryOf(request.Kind, request.Identity, request.Method, body, isProtobuf, failure) is { } change)
            api.Admin.Audit(new(change) { By = caller?.Name ?? "", From = context.Peer });
        if (failure is not null) throw GrpcErrors.Of(failure);
        return isProtobuf ? new CallGrainReply { Protobuf = reply } : new CallGrainReply { Json = reply.ToStringUtf8() };
    });

    public override Task<LocateGrainReply> Locate(LocateGrainRequest request, ServerCallContext context) =>
        api.ReadAsync(request, context, async ct =>
    {
        var located = await Operations.LocateAsync(request.Kind, request.Identity, ct).ConfigureAwait(false);
        return located.Failure is { } failure
            ? throw GrpcErrors.Of(failure)
            : new LocateGrainReply
            {
                Active = located.Active,
                Node = located.Node,
                Partition = located.Partition,
                ActiveMs = located.ActiveMs,
                Why = located.Why,
            };
    });

    public override Task<ListKindsReply> ListKinds(ListKindsRequest request, ServerCallContext context) =>
        api.ReadAsync(request, context, (caller, _) => Task.FromResult(
            Descriptions.Parse<ListKindsReply>(Encoding.UTF8.GetString(KindFilter.Description(Operations.Description, caller).Span))));

    IGrainOperations Operations => api.Node.Grains ?? throw GrpcApi.Starting();
}
