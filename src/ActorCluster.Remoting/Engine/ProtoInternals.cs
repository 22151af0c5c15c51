using System.Reflection;
using Proto.Cluster;
using Proto.Cluster.Gossip;

namespace Proto.Remote;

/// <summary>
/// Every member of Proto.Actor that ActorCluster uses although it is not public. The packages require exactly the version that has them, but an
/// application can override that with only a warning, so nodes and clients verify them all when they start.
/// </summary>
static class ProtoInternals
{
    const string Version = "1.8.0";
    const BindingFlags Any = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    static readonly (Type Owner, string[] Members)[] Used =
    [
        (typeof(ProcessRegistry), ["_sequenceId"]),
        (typeof(Cluster.Cluster), ["Remote", "Provider", "MemberList", "Gossip", "ClusterContext", "_joinedClusterTcs"]),
        (typeof(ClusterConfig), ["GossipInterval", "ClusterKinds"]),
        (typeof(Gossiper), ["StartGossipActorAsync", "StartgossipLoopAsync", "_context", "_pid"]),
        (typeof(MemberList), ["_consensusManager"]),
        (TypeOf<MemberList>("_consensusManager"), ["_topologyConsensus"]),
        (typeof(Serialization), ["TypeLookup", "_serializers"]),
        (TypeOf<Serialization>("_serializers") is { GenericTypeArguments: [var item] } ? item : typeof(Serialization), ["Serializer"]),
        (typeof(RemotingGrpcService), ["_endpointManager"]),
        (typeof(EndpointManager), ["GetClientEndpoint"]),
    ];

    /// <exception cref="NotSupportedException">The application has another version of Proto.Actor, which lacks a member.</exception>
    public static void Verify() => Verify(Used);

    /// <inheritdoc cref="Verify()"/>
    public static void Verify((Type Owner, string[] Members)[] used)
    {
        var missing = from type in used from name in type.Members where type.Owner.GetMember(name, Any) is [] select $"{type.Owner}.{name}";
        if (string.Join(", ", missing) is { Length: > 0 } names)
            throw new NotSupportedException($"This version of Proto.Actor lacks {names}. Reference version {Version} of all its packages.");
    }

    public static object? Get(object owner, string field) => Find<FieldInfo>(owner, field).GetValue(owner);

    /// <summary>Sets a field, or a property whose setter is private, internal or init-only.</summary>
    public static void Set(object owner, string member, object value)
    {
        if (Find<MemberInfo>(owner, member) is PropertyInfo property) property.SetValue(owner, value);
        else Find<FieldInfo>(owner, member).SetValue(owner, value);
    }

    public static object? Call(object owner, string method, params object?[] arguments) => Find<MethodInfo>(owner, method).Invoke(owner, arguments);

    static Type TypeOf<TOwner>(string field) => typeof(TOwner).GetField(field, Any)?.FieldType ?? typeof(TOwner);

    /// <summary>A member that is not listed is rejected, so that the verification stays complete.</summary>
    static T Find<T>(object owner, string name) where T : MemberInfo =>
        Used.Single(type => type.Owner.IsInstanceOfType(owner) && type.Members.Contains(name)).Owner.GetMember(name, Any).OfType<T>().Single();
}
