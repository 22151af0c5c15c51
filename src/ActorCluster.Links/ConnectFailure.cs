using System.Net.Sockets;
using System.Security.Authentication;
using Grpc.Core;

namespace ActorCluster.Links;

/// <summary>Explains a connection failure, indicating which side rejected the connection.</summary>
static class ConnectFailure
{
    /// <param name="failure">The exception that ended the attempt.</param>
    /// <param name="withTls">Whether this side uses TLS.</param>
    public static string Explain(Exception failure, bool withTls)
    {
        // An RpcException carries either the server's status or the HTTP client's exception.
        if (failure is RpcException rpc)
        {
            if (rpc.Status.DebugException is not { } cause) return rpc.Status.Detail;
            failure = cause;
        }

        var reason = failure.GetBaseException();
        if (reason is SocketException || failure is not (HttpRequestException or IOException { InnerException: not null })) return reason.Message;
        return (withTls, Find<AuthenticationException>(failure)) switch
        {
            (true, not null) =>
                $"TLS handshake failed: {reason.Message.TrimEnd('.')}. Either one side rejected the other's certificate (see its log), "
                    + $"or the peer does not use TLS, as an HTTP proxy may not (see the guide \"Behind a reverse proxy\")",
            (true, _) =>
                $"the peer closed the connection before responding: it rejected this system's certificate or requires one (see its log), "
                    + $"or it has stopped ({reason.Message})",
            _ => $"the peer closed the connection before responding: it may expect TLS, or it has stopped ({reason.Message})",
        };
    }

    static T? Find<T>(Exception? e) where T : Exception
    {
        while (e is not (null or T)) e = e.InnerException;
        return e as T;
    }
}
