using System.Security.Cryptography.X509Certificates;
using ActorCluster.Client.Hosting;
using ActorCluster.Links;
using ActorCluster.Links.Access;
using ActorCluster.Links.Http;
using ActorCluster.Membership;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Membership;
using ActorCluster.Tables.Calls;
using ActorCluster.Web.OpenId;
using Microsoft.Extensions.Logging;
using Proto;
using Proto.Remote;
using Proto.Remote.GrpcNet;

namespace ActorCluster.Access;

/// <summary>Owns a node's access control: the guard on its endpoints, the coordinator's access state, and the audit log.</summary>
sealed class AccessHost : IAsyncDisposable
{
    readonly string _name;
    readonly TimeProvider _time;
    readonly ILogger _logger;
    readonly NodeTls? _tls;

    /// <summary>Null unless the node's TLS follows from the secret. A port with the team's own certificates accepts no plain text.</summary>
    readonly PlainPeers? _plain;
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
        var secrets = AccessSettings.SecretsOf(options);
        Mode = AccessSettings.ModeOf(options);
        _plain = tls?.Fingerprint is null ? null : new PlainPeers(Mode);
        PortTls = _plain is null ? tls?.Options : tls!.Options with { AllowsPlain = _ => _plain.AreAllowed };
        Issuer = IssuerSettingsReader.Of(options) is { } issuer ? new OpenIdIssuer(issuer, time, loggers.CreateLogger<OpenIdIssuer>()) : null;
        Guard = Mode == AccessMode.Open ? null : new AccessGuard(secrets, IsMember, time, Issuer) { IsInsecure = Mode == AccessMode.Insecure };
        Origins = NodeOrigins.Of(options);
        Actors = new ActorGate(Guard);
    }

    public AccessMode Mode { get; }

    /// <summary>Gets the TLS of the cluster port and of calls to other members, or null.</summary>
    public TlsOptions? PortTls { get; }

    /// <summary>Gets the guard that checks tokens, or null if tokens are not required.</summary>
    public AccessGuard? Guard { get; }

    /// <summary>Gets the OpenID Connect issuer whose tokens are also accepted, or null if there is none.</summary>
    public OpenIdIssuer? Issuer { get; }

    /// <summary>Gets the policy that decides which web pages are trusted.</summary>
    public OriginPolicy Origins { get; }

    /// <summary>Gets the policy that listeners enforce. It is null with tokens, because a page of another origin has none.</summary>
    public OriginPolicy? EnforcedOrigins => Mode.Closes() ? null : Origins;

    public ActorGate Actors { get; }

    /// <summary>Gets the part that is registered with the coordinator's state machine.</summary>
    public AccessPart Part { get; } = new();

    /// <summary>Gets the service for operators' token requests, or null before <see cref="Start"/>.</summary>
    public AccessService? Service { get; private set; }

    /// <summary>Returns why a caller that claims to be a node is rejected, or null if it is accepted.</summary>
    public string? Refusal(LinkPeer caller) => caller.IsNode ? MemberRefusal(caller.Address, caller.Certificate) : null;

    /// <summary>Returns whether a stream of Proto.Remote is accepted. The messages of a client are checked one by one.</summary>
    public bool Admits(IncomingConnection connection) =>
        connection.MemberAddress is not { } address || MemberRefusal(address, connection.Certificate) is null;

    /// <summary>Checks the settings against the member table that the node has stored, before it opens its port.</summary>
    /// <exception cref="ActorClusterOptionsException">The settings would open a closed cluster, or lock out the callers of an open one.</exception>
    public void Recall(CommittedView view)
    {
        if (AccessModes.Refusal(Mode, view) is { } reason)
        {
            var problem = Mode == AccessMode.Open
                ? new OptionProblem(nameof(ActorClusterOptions.ClusterSecret), null, $"a file, because {reason}")
                : new OptionProblem(nameof(ActorClusterOptions.Insecure), "false", $"true, because {reason}");
            throw StartErrors.Mark(new ActorClusterOptionsException([problem]));
        }

        _plain?.Learn(view.IsClosed);
    }

    /// <summary>Starts requiring tokens from clients. Call it before the first client connects.</summary>
    public void Stand(NodeLinks links)
    {
        if (Guard is not null) links.Handlers.Clients = new ClientQuestions(Guard, Audit);
        else links.Handlers.AnonymousAudit = Audit;
    }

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
        if (Guard is not null) member.Membership.Changed += Learn;
        _reach = new ViewPropagation(system, _time);
        Service = new AccessService(_name, Part, new CoordinatorLeader(member.Membership, member.Links, _time), _reach, member.Links, _time)
        {
            Authority = AuthorityOfNewTokens,
            RequiresOperator = Guard is not null,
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

    static IEnumerable<NodeInfo> NodesOf(MembershipSnapshot? members) =>
        members?.Members.Values.Where(member => member.State != MemberState.Removed).Select(member => member.Node) ?? [];

    void Learn(MembershipSnapshot members)
    {
        // Until the first view arrives, it is unknown whether the cluster is closed, and whether any tokens exist.
        if (members.View == 0) return;
        Guard!.IsClosed = members.IsClosed;
        Guard.Learn(members.Access);
        if (_plain?.Learn(members.IsClosed) == true) _member!.Links.ReviewCallers();
    }

    string? MemberRefusal(string address, X509Certificate2? certificate) =>
        certificate is null && _plain is not null ? _plain.Refusal : _tls?.Refusal(certificate, address);

    /// <summary>The holder of a token with a fingerprint calls only with TLS, so it gets one only when every member has that.</summary>
    string AuthorityOfNewTokens() =>
        _tls?.Fingerprint is { } fingerprint && NodesOf(_member!.Membership.Current).All(node => node.Access != AccessMode.Open) ? fingerprint : "";

    /// <summary>Returns whether the certificate belongs to a current member.</summary>
    bool IsMember(X509Certificate2 certificate) =>
        _tls?.IsOfMember(certificate, NodesOf(_member?.Membership.Current).Select(node => node.Address)) == true;
}
