using System.Collections.Concurrent;
using System.Reflection;
using ActorCluster.Serialization;

namespace ActorCluster.Grains.Streams;

/// <summary>Follows the fields of objects, including the variables of iterators, async methods and closures.</summary>
static class ObjectGraph
{
    const BindingFlags OwnFields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    static readonly ConcurrentDictionary<Type, FieldInfo[]> Fields = new();

    /// <summary>Returns the objects that the roots refer to, in breadth-first order up to a limit. The runtime and services are left out.</summary>
    public static HashSet<object> ReachableFrom(IEnumerable<object> roots, int limit)
    {
        var found = new HashSet<object>(roots, ReferenceEqualityComparer.Instance);
        var pending = new Queue<object>(found);
        while (found.Count < limit && pending.TryDequeue(out var next))
        {
            foreach (var part in PartsOf(next).Take(limit / 10))
                if (part is not null && IsData(part) && found.Add(part)) pending.Enqueue(part);
        }

        return found;
    }

    static IEnumerable<object?> PartsOf(object value) => value is Array array
        ? CanRefer(array.GetType().GetElementType()!) ? array.Cast<object?>() : []
        : Fields.GetOrAdd(value.GetType(), FieldsOf).Select(field => field.GetValue(value));

    static FieldInfo[] FieldsOf(Type type) =>
        [.. TypeRules.Hierarchy(type).SelectMany(level => level.GetFields(OwnFields)).Where(field => CanRefer(field.FieldType))];

    static bool CanRefer(Type type) => type is { IsPrimitive: false, IsEnum: false, IsPointer: false, IsFunctionPointer: false };

    static bool IsData(object value) =>
        value is not (string or MemberInfo or IGrainCaller or IServiceProvider or TimeProvider or SynchronizationContext or Encoded)
            and not (ReplicatedGrain or GrainIterator or Turn or TurnWork)
        && value.GetType().Namespace != "System.Threading";
}
