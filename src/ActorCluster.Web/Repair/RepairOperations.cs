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
            return Task.FromResult(new RepairReply { Failure = NotJoined() });
        (request.By, request.From) = OriginOf(http, caller);
        request.Inspect?.Restricted |= caller is { Role: not AccessRole.Operator };
        request.Inspect?.ForReader |= caller is { Role: AccessRole.Reader };
        request.ReadCollection?.Restricted |= caller is { Role: not AccessRole.Operator };
        return client.SendAsync(request, idempotencyKey, deadline);
    }

    /// <summary>Each step of an erasure has its own deadline, and the erasure ends when the caller disconnects.</summary>
    public async Task<(ErasureReceipt? Receipt, Failure? Failure)> EraseAsync(HttpContext http, Caller? caller, ErasureRequest request)
    {
        if (node.Repair is not { } client || node.Members() is not { Formed: true }) return (null, NotJoined());
        var origin = new RepairRequest();
        (origin.By, origin.From) = OriginOf(http, caller);
        try
        {
            return (await client.EraseForAsync(request, origin, http.RequestAborted), null);
        }
        catch (RequestFailedException e)
        {
            return (null, new Failure { Outcome = e.Outcome, Code = e.Error, Message = e.Message });
        }
    }

    static (string By, string From) OriginOf(HttpContext http, Caller? caller) =>
        (caller?.Name ?? "", $"{http.Connection.RemoteIpAddress}:{http.Connection.RemotePort}");

    static Failure NotJoined() => Failures.NotExecuted(ErrorCode.NotAMember, "this node has not joined a cluster yet");
}
