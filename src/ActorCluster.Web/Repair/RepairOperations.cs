using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Grains;
using ActorCluster.Web.Admin;

namespace ActorCluster.Web.Repair;

/// <summary>Sends the authorized repair requests of the HTTP API and the gRPC API to the grain's leader, on behalf of their callers.</summary>
sealed class RepairOperations(IAdminQueries node)
{
    public Task<RepairReply> SendAsync(HttpContext http, Caller? caller, RepairRequest request, string idempotencyKey, CancellationToken deadline)
    {
        if (node.Repair is not { } client || node.Members() is not { Formed: true })
            return Fail(ErrorCode.NotAMember, "this node has not joined a cluster yet");
        (request.By, request.From) = (caller?.Name ?? "", $"{http.Connection.RemoteIpAddress}:{http.Connection.RemotePort}");
        request.Inspect?.Restricted |= caller is { Role: not AccessRole.Operator };
        request.Inspect?.ForReader |= caller is { Role: AccessRole.Reader };
        request.ReadCollection?.Restricted |= caller is { Role: not AccessRole.Operator };
        return client.SendAsync(request, idempotencyKey, deadline);
    }

    static Task<RepairReply> Fail(ErrorCode code, string why) => Task.FromResult(new RepairReply { Failure = Failures.NotExecuted(code, why) });
}
