using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Links;
using Op = ActorCluster.Protocol.Deployments.DeploymentRequest.OpOneofCase;

namespace ActorCluster.Grains.Deployments;

/// <summary>Serves the deployment requests of other nodes. Clients cannot send them. This class is thread-safe.</summary>
sealed class DeploymentService(KindHosts hosts)
{
    public void Serve(LinkHandlers handlers) => handlers.Answer(
        LinkMessage.ContentOneofCase.DeploymentRequest,
        (_, message) => ValueTask.FromResult(new LinkMessage { DeploymentReply = Execute(message.DeploymentRequest) }));

    DeploymentReply Execute(DeploymentRequest request)
    {
        if (request.OpCase != Op.Advertise) return new() { Failure = Failures.NotExecuted(ErrorCode.InvalidArgument, "unsupported request") };
        hosts.Exchange.Learn(request.Advertise);
        return new DeploymentReply { Advertisement = hosts.Exchange.Advertise() };
    }
}
