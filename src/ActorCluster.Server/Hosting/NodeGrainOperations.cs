using ActorCluster.Grains;
using ActorCluster.Grains.Features.Deployments;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Grains;
using ActorCluster.Web.Grains;
using Google.Protobuf;

namespace ActorCluster.Hosting;

/// <summary>Adapts a node's grain calls to the interface that the HTTP API uses.</summary>
sealed class NodeGrainOperations(NamedCalls grains, GrainKinds kinds, uint awaitedMs = 0) : IGrainOperations
{
    public ReadOnlyMemory<byte> Description => grains.Local.Description;

    IGrainOperations IGrainOperations.AwaitedFor(TimeSpan timeout) => new NodeGrainOperations(grains, kinds, (uint)timeout.TotalMilliseconds);

    public ValueTask<Located> LocateAsync(string kind, string identity, CancellationToken ct) => grains.Local.LocateAsync(kind, identity, ct);

    public async ValueTask<(ByteString Reply, Failure? Failure)> CallAsync(
        string kind, string identity, string method, ByteString body, bool isProtobuf, string idempotencyKey, bool onlyReads, CancellationToken ct)
    {
        var hosted = grains.HostedMethod(kind, method);
        var (reply, failure) = await grains.Local
            .CallAsync(hosted.Kind, identity, hosted.Method, body, isProtobuf, idempotencyKey, onlyReads, awaitedMs, ct).ConfigureAwait(false);
        if (!NamedCalls.IsUntranslated(failure)) return (reply, failure);
        if (failure is { Code: ErrorCode.UnknownKind } && !kinds.Contains(hosted.Kind)) failure.Message += $". {kinds.WhyUnknown(kind)}";

        var call = new NamedCall { Kind = kind, Identity = identity, Method = method, Body = body, IsProtobuf = isProtobuf };
        (call.IdempotencyKey, call.OnlyReads, call.AwaitedMs) = (idempotencyKey, onlyReads, awaitedMs);
        var forwarded = await grains.ForwardAsync(call, failure!, ct).ConfigureAwait(false);
        return (forwarded.Message, forwarded.Failure);
    }
}
