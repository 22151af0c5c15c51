using System.Reflection;
using System.Runtime.CompilerServices;
using ActorCluster.Serialization;

namespace ActorCluster.Workflows;

/// <summary>Describes how release 0.5.0 has read a <see cref="DataKind.Object"/>. The histories that it has recorded contain those hashes.</summary>
static class ReleasedShapes
{
    static readonly TypeCache<FieldInfo[]> Known =
        new(static type => DataShape.Sorted(MemberDiscovery.FieldsOf(type).Where(field => !field.IsDefined(typeof(NonSerializedAttribute)))));

    /// <summary>Returns the fields that it has hashed, which include caches and ignored members.</summary>
    public static FieldInfo[] FieldsOf(Type type) => Known.Of(type);

    public static bool WasOpaque(object value) =>
        DataShape.IsOfMicrosoft(value.GetType()) && value is not ITuple && !TypeRules.Is(value.GetType(), typeof(KeyValuePair<,>));
}
