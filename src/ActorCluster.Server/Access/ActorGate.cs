using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ActorCluster.Admin;
using ActorCluster.Links.Access;
using ActorCluster.Membership.Actors;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Membership;
using Proto;
using Proto.Remote;

namespace ActorCluster.Access;

/// <summary>
/// Authorizes Proto.Remote connections and messages. The effect of a message on an application's actor is unknown here, so it requires an
/// unrestricted writer. The admin actor receives the caller's identity and responds to unauthorized callers itself.
/// </summary>
/// <param name="guard">The token guard, or null if tokens are not required.</param>
/// <param name="secrets">The secrets with which nodes authenticate each other.</param>
sealed class ActorGate(AccessGuard? guard, IReadOnlyCollection<Credential> secrets)
{
    static readonly AccessRight ToActors = new(AccessRole.Writer, AccessScope.Everything);

    static readonly Dictionary<string, AccessRight> AdminRequestRights = new(StringComparer.Ordinal)
    {
        [GetMembers.Descriptor.FullName] = AccessRight.Look,
        [GetNodeVitals.Descriptor.FullName] = AccessRight.Look,
        [GetGroups.Descriptor.FullName] = AccessRight.Look,
        [GetPartitions.Descriptor.FullName] = AccessRight.Look,
        [GetQuarantine.Descriptor.FullName] = AccessRight.Look,
        [Why.Descriptor.FullName] = AccessRight.Look,
        [Subscribe.Descriptor.FullName] = AccessRight.Look,
        [Unsubscribe.Descriptor.FullName] = AccessRight.Look,
        [GetDeployment.Descriptor.FullName] = new(AccessRole.Reader, AccessScope.Everything),
        [Protocol.Space.GetSpace.Descriptor.FullName] = new(AccessRole.Reader, AccessScope.Everything),
        [Where.Descriptor.FullName] = new(AccessRole.Reader, AccessScope.Everything),
    };

    readonly ConditionalWeakTable<IncomingConnection, StrongBox<Credential>> _credentials = [];

    /// <summary>The callers that have subscribed to the admin actor, by connection.</summary>
    readonly ConditionalWeakTable<IncomingConnection, Caller> _listeners = [];

    /// <summary>The addresses of peers that have presented the secret. There is one entry for each node that ever connected.</summary>
    readonly ConcurrentDictionary<string, bool> _nodes = new(StringComparer.OrdinalIgnoreCase);

    /// <inheritdoc cref="ClientQuestions.BindsCallers"/>
    public Func<bool> BindsCallers { get; init; } = static () => false;

    /// <summary>Returns whether to accept a connection without TLS. If tokens are required, a node must present the cluster secret.</summary>
    public bool Admits(IncomingConnection connection)
    {
        if (connection.IsClient) return true;
        if (!secrets.Contains(CredentialOf(connection))) return guard is null;
        _nodes.TryAdd(connection.MemberAddress!, true);
        return true;
    }

    /// <summary>
    /// Returns whether a peer at this address has presented the cluster secret. A node may connect before it appears in the member table.
    /// </summary>
    public bool HasAdmitted(string address) => _nodes.ContainsKey(address);

    /// <summary>
    /// Returns whether a subscriber of the admin actor may still be notified. A client's subscriber may be notified while its token is valid.
    /// </summary>
    public bool MayNotify(PID subscriber, string ownAddress) =>
        !_listeners.Any(listener => listener.Value.Ended.IsCancellationRequested && listener.Key.IsOfClient(subscriber, ownAddress));

    public ClientPass Pass(ClientMessage message)
    {
        var isForAdmin = string.Equals(message.TargetId, AdminActor.Name, StringComparison.Ordinal);
        var from = message.Connection.Caller?.ToString() ?? "";
        if (guard is null) return isForAdmin ? new ClientPass(null, new CallerInfo("", from, null).ToHeaders()) : default;
        var admission = guard.Enter(CredentialOf(message.Connection), message.Connection.Certificate, message.Connection.Caller);
        if (isForAdmin)
        {
            var refused = admission.Refusal(AdminRequestRights.GetValueOrDefault(message.TypeName, AccessRight.Operate));
            var subscribes = message.TypeName == Subscribe.Descriptor.FullName;
            if (message.HasForeignSender && (refused is not null || subscribes)) return new ClientPass("its sender is not an actor of this client");
            if (subscribes && refused is null) _listeners.AddOrUpdate(message.Connection, admission.Caller!);
            return new ClientPass(null, new CallerInfo(admission.Caller?.Name ?? "", from, refused).ToHeaders());
        }

        var isTopology = message.TargetId == MembershipService.ActorName && message.TypeName == GetTopology.Descriptor.FullName;
        if (admission.Refusal(isTopology ? AccessRight.Look : ToActors) is { } rejected) return new ClientPass(rejected.Message);
        var mayHaveSession = message.TypeName == KvRequest.Descriptor.FullName || message.TypeName == GrainCall.Descriptor.FullName;
        return new ClientPass(null, mayHaveSession && BindsCallers() ? PrincipalHeader.Write(admission.Caller!.Principal) : null);
    }

    Credential CredentialOf(IncomingConnection connection) => _credentials.GetValue(
        connection, static connection => new StrongBox<Credential>(Credential.OfHeader(connection.Headers.GetValue("authorization")))).Value;
}
