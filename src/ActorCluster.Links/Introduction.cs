using System.Net;
using ActorCluster.Links.Access;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Links;

/// <summary>Identifies the sender of node-to-node HTTP requests outside the links, by sending the handshake's fields as headers.</summary>
static class Introduction
{
    const string Address = "actorcluster-address";
    const string SystemId = "actorcluster-system";

    /// <summary>Adds this process's identity to the headers of a request.</summary>
    public static void Sign(this NodeLinks links, HttpRequestMessage request)
    {
        request.Headers.TryAddWithoutValidation(Address, links.Greeting.Address);
        request.Headers.TryAddWithoutValidation(SystemId, links.Greeting.SystemId);
    }

    /// <summary>Returns the reason why a request's sender is not accepted as a node, or null.</summary>
    public static string? RefusalOf(this NodeLinks links, HttpContext request)
    {
        var headers = request.Request.Headers;
        var peer = PeerOf(request, headers[Address].ToString(), headers[SystemId].ToString(), credential: default);
        return peer.IsNode ? links.Refusal(peer) : "it is not a node";
    }

    internal static LinkPeer PeerOf(HttpContext http, string address, string systemId, Credential credential)
    {
        var connection = http.Connection;
        return new LinkPeer(
            address, systemId, connection.RemoteIpAddress is { } ip ? new IPEndPoint(ip, connection.RemotePort) : null, connection.ClientCertificate)
        {
            Credential = credential,
        };
    }
}
