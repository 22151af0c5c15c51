using System.Globalization;

namespace ActorCluster.Web.Legacy;

/// <summary>
/// Computes the addresses at which nodes serve a legacy API. Nodes advertise only their HTTP API, so the offset between the two ports must be the
/// same on every node.
/// </summary>
/// <param name="own">This node's address for the legacy API, as others reach it.</param>
/// <param name="ownHttp">The advertised address of this node's HTTP API.</param>
/// <param name="isTls">Whether the API uses TLS.</param>
sealed class LegacyAddresses(HostPort own, HostPort ownHttp, bool isTls)
{
    readonly int _distance = own.Port - ownHttp.Port;

    /// <summary>Returns the host:port of a node's legacy API, with an optional port offset.</summary>
    public string AddressOf(StoreNode node, int higher = 0) =>
        HostPort.TryParse(node.Http, out var http) ? (http with { Port = http.Port + _distance + higher }).ToString() : "";

    /// <summary>Returns the URL of a node's legacy API, or an empty string if the node is null.</summary>
    public string UrlOf(StoreNode? node) => node is null
        ? ""
        : string.Create(CultureInfo.InvariantCulture, $"{(isTls ? "https" : "http")}://{AddressOf(node)}");
}
