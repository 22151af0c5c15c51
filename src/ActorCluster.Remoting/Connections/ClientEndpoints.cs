using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;

namespace Proto.Remote;

/// <summary>
/// Finds the endpoint through which a client gets its responses. In Proto.Remote 1.8, all streams of a client share it, and the first one that ends
/// disposes it. Any other stream then gets no response again, and its writer spins on a processor.
/// </summary>
static class ClientEndpoints
{
    /// <summary>Returns the endpoint of a stream that has been accepted, or null if it cannot be found.</summary>
    public static IRemoteEndpoint? Of(ServerCallContext stream, string systemId)
    {
        if (stream.GetHttpContext().RequestServices.GetService<Remoting.RemotingBase>() is not RemotingGrpcService service) return null;
        return ProtoInternals.Call(ProtoInternals.Get(service, "_endpointManager")!, "GetClientEndpoint", systemId) as IRemoteEndpoint;
    }

    /// <summary>Returns a task that completes when an endpoint can deliver no more responses.</summary>
    public static Task EndOf(IRemoteEndpoint endpoint) => endpoint is BlockedEndpoint ? Task.CompletedTask : endpoint.Outgoing.Reader.Completion;
}
