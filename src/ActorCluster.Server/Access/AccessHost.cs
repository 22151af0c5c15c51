using System.Security.Cryptography.X509Certificates;
using ActorCluster.Links;
using ActorCluster.Links.Access;
using ActorCluster.Links.Http;
using ActorCluster.Membership.Actors;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Membership;
using ActorCluster.Tables.Calls;
using ActorCluster.Web.OpenId;
using Microsoft.Extensions.Logging;
using Proto;

namespace ActorCluster.Access;

/// <summary>Owns a node's access control: the guard on its endpoints, the coordinator's access state, and the audit log.</summary>
sealed class AccessHost : IAsyncDisposable
{
    readonly string _name;
    readonly TimeProvider _time;
    readonly ILogger _logger;
    readonly string? _secret;
    readonly NodeTls? _tls;
    MembershipHost? _member;
    AuditTrail? _audit;
    ViewPropagation? _reach;

    /// <param name="options">Specifies whether callers need a token, and how nodes authenticate each other.</param>
    /// <param name="tls">The node's TLS, or null if TLS is disabled.</param>
    /// <param name="time">The clock by which tokens expire.</param>
    /// <param name="loggers">Creates the logger for operators' actions.</param>
    public AccessHost(ActorClusterOptions options, NodeTls? tls, TimeProvider time, ILoggerFactory loggers)
    {
        (_name, _tls, _time, _logger) = (options.Name, tls, time, loggers.CreateLogger("audit"));
        var secrets = string.IsNullOrEmpty(options.ClusterSecret) ? [] : ClusterSecret.Read(options.ClusterSecret, out _);
        _secret = secrets.Count == 0 ? null : secrets[0];
        Issuer = IssuerSettingsReader.Of(options) is { } issuer ? new OpenIdIssuer(issuer, time, loggers.CreateLogger<OpenIdIssuer>()) : null;
        Guard = options.Tokens ? new AccessGuard([.. secrets.Select(secret => Credential.Of(secret))], IsMember, time, Issuer) : null;
        Origins = NodeOrigins.Of(options);
        Actors = new ActorGate(Guard, [.. secrets.Select(secret => Credential.Of(secret))]) { BindsCallers = BindsCallers };
    }

    /// <summary>Gets the guard that checks tokens, or null if tokens are not required.</summary>
    public AccessGuard? Guard { get; }

    /// <summary>Gets the OpenID Connect issuer whose tokens are also accepted, or null if there is none.</summary>
    public OpenIdIssuer? Issuer { get; }

    /// <summary>Gets the policy that decides which web pages are trusted.</summary>
    public OriginPolicy Origins { get; }

    /// <summary>Gets the policy that listeners enforce. It is null with tokens, because a page of another origin has none.</summary>
    public OriginPolicy? EnforcedOrigins => Guard is null ? Origins : null;

    public ActorGate Actors { get; }

    /// <summary>Gets the part that is registered with the coordinator's state machine.</summary>
    public AccessPart Part { get; } = new();

    /// <summary>Gets the service for operators' token requests, or null before <see cref="Start"/>.</summary>
    public AccessService? Service { get; private set; }

    /// <summary>
    /// Returns the authorization header for an outgoing Proto.Remote connection. The secret is sent only to nodes, because a client can claim any
    /// address and responses are then sent there.
    /// </summary>
    /// <param name="address">The destination, as host:port.</param>
    /// <returns>The header, or null if the address is not a node's or there is no secret.</returns>
    public string? AuthorizationFor(string address) => _secret is not null && (Actors.HasAdmitted(address) || IsMemberAt(address))
        ? Credential.HeaderOf(_secret)
        : null;

    /// <summary>Returns the secret that this node presents to other nodes, or null if it has none.</summary>
    public string? Secret() => _secret;

    /// <summary>Returns why a caller that claims to be a node is rejected, or null if it is accepted.</summary>
    public string? Refusal(LinkPeer caller) => _tls is not null ? _tls.Refusal(caller) : caller.IsNode ? Guard?.NodeRefusal(caller.Credential) : null;

    /// <summary>Starts requiring tokens from clients. Call it before the first client connects.</summary>
    public void Stand(NodeLinks links)
    {
        if (Guard is not null) links.Handlers.Clients = new ClientQuestions(Guard, Audit) { BindsCallers = BindsCallers };
        else links.Handlers.AnonymousAudit = Audit;
    }

    bool BindsCallers() => _member?.Membership.Current.Capability >= Membership.Capabilities.BoundCallers;

    /// <summary>Starts the access service and the audit log. Call it once membership has been created.</summary>
    /// <param name="system">Publishes how far each view has propagated.</param>
    /// <param name="member">Supplies the cluster's tokens.</param>
    /// <param name="tables">Returns the table caller that verifies clients' repair claims, once tables are served.</param>
    public void Start(ActorSystem system, MembershipHost member, Func<TableCaller> tables)
    {
        _member = member;
        var deadlines = member.Links.Deadlines;
        if (member.Links.Handlers.Clients is { } clients) clients.IsTrue = async question =>
            question.TableRequest is { } request
                && await new RepairClaims(tables()).AreTrueAsync(request, deadlines.After(TimeSpan.FromMilliseconds(question.TimeLeftMs)));
        if (Guard is not null) member.Membership.Changed += members =>
        {
            // Until the first view arrives, it is unknown whether any tokens exist.
            if (members.View > 0) Guard.Learn(members.Access);
        };
        _reach = new ViewPropagation(system, _time);
        Service = new AccessService(_name, Part, new CoordinatorLeader(member.Membership, member.Links, _time), _reach, member.Links, _time)
        {
            Level = () => member.Membership.Current.Capability,
        };
        Service.Serve();
        _audit = new AuditTrail(_name, Service.NoteAsync, Guard, _time, _logger);
    }

    /// <summary>Records an operator action in the audit log.</summary>
    public void Audit(AuditEntry auditEntry) => _audit?.Add(auditEntry);

    public async ValueTask DisposeAsync()
    {
        if (_audit is not null) await _audit.DisposeAsync();
        _reach?.Dispose();
        Guard?.Dispose();
        Issuer?.Dispose();
    }

    bool IsMemberAt(string address) => _member?.Membership.Current.Members.Values.Any(member =>
        member.State != MemberState.Removed && HostPort.TryParse(member.Address, out var at)
            && string.Equals(at.ToString(), address, StringComparison.OrdinalIgnoreCase))
            == true;

    /// <summary>Returns whether the certificate belongs to a current member.</summary>
    bool IsMember(X509Certificate2 certificate) => _tls is not null && _member?.Membership.Current.Members.Values.Any(member =>
        member.State != MemberState.Removed && HostPort.TryParse(member.Address, out var address) && _tls.IsOfMember(certificate, address.Host))
            == true;
}
