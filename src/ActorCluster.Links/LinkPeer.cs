using System.Net;
using System.Security.Cryptography.X509Certificates;
using ActorCluster.Links.Access;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Links;

/// <summary>A peer that connected to this node.</summary>
/// <param name="Address">The peer's advertised address, or empty for a client.</param>
/// <param name="SystemId">The actor system ID that the peer claims.</param>
/// <param name="Caller">The connection's remote endpoint, or null if the transport does not provide it.</param>
/// <param name="Certificate">The certificate that TLS accepted, or null without mutual TLS.</param>
sealed record LinkPeer(string Address, string SystemId, EndPoint? Caller, X509Certificate2? Certificate)
{
    public bool IsNode => Address.Length > 0;

    /// <summary>Gets the address of an application node, or an empty string for any other peer.</summary>
    internal string Application { get; init; } = "";

    internal bool IsApplication => Application.Length > 0;

    /// <summary>Gets whether the peer is an application node that receives requests on this connection.</summary>
    internal bool IsReversed { get; init; }

    /// <summary>Gets the number under which a member takes responses on this node's own link to it, or 0 if it takes none there.</summary>
    internal ulong Channel { get; init; }

    /// <summary>Gets whether the peer runs grains, and may therefore speak for their turns.</summary>
    internal bool RunsGrains => IsNode || IsApplication;

    /// <summary>Gets the address at which this node reaches the peer, or an empty string for a client.</summary>
    internal string ReplyAddress => IsNode ? Address : Application;

    /// <summary>Gets the kinds to which its token limits an application node, or null if it may host any.</summary>
    internal IReadOnlyCollection<string>? HostableKinds { get; init; }

    /// <summary>Gets the credential from the peer's token or from the cluster's secret.</summary>
    public Credential Credential { get; init; }

    /// <summary>Gets the name that the audit log uses for a client that sent an operator request.</summary>
    public string Name { get; init; } = "";

    public override string ToString() => IsNode ? Address : $"{(IsApplication ? "application node" : "client")} {SystemId} at {Caller}";

    /// <summary>Returns this peer with what its greeting says about a member's channel or an application node.</summary>
    internal LinkPeer With(LinkGreeting greeting) => IsNode || greeting.ApplicationSecret.Length != ApplicationAddress.SecretBytes
        ? this with { Channel = IsNode ? greeting.Channel : 0 }
        : this with
        {
            Application = ApplicationAddress.Of(ApplicationAddress.UidOf(greeting.ApplicationSecret.Span)),
            IsReversed = greeting.IsReversed,
        };
}
