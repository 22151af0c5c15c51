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
/// Authorizes clients' messages over Proto.Remote. The effect of a message on an application's actor is unknown here, so it requires an
/// unrestricted writer. The admin actor receives the caller's identity and responds to unauthorized callers itself.
/// </summary>
/// <param name="guard">The token guard, or null if tokens are not required.</param>
sealed class ActorGate(AccessGuard? guard)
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

    /// <summary>
    /// Returns whether a subscriber of the admin actor may still be notified. A client's subscriber may be notified while its token is valid.
    /// </summary>
    public bool MayNotify(PID subscriber, string ownAddress) =>
        !_listeners.Any(listener => listener.Value.Ended.IsCancellationRequested && listener.Key.IsOfClient(subscriber, ownAddress));

    public ClientPass Pass(ClientMessage message)
    {
        var isForAdmin = string.Equals(message.TargetId, AdminActor.Name, StringComparison.Ordinal);
        var from = isForAdmin ? message.Connection.Caller?.ToString() ?? "" : "";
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
        return new ClientPass(null, mayHaveSession ? PrincipalHeader.Write(admission.Caller!.Principal) : null);
    }

    Credential CredentialOf(IncomingConnection connection) => _credentials.GetValue(
        connection, static connection => new StrongBox<Credential>(Credential.OfHeader(connection.Headers.GetValue("authorization")))).Value;
}
