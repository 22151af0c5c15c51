using System.Collections.Concurrent;
using System.Reflection;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Applications;

/// <summary>The objects that a simulated node keeps alive. The size of the heap would include all other nodes and tests.</summary>
sealed class HeldObjects
{
    const BindingFlags Instance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    static readonly ConcurrentDictionary<Type, FieldInfo[]> Fields = new();

    /// <summary>For each object, the one through which it was found.</summary>
    readonly Dictionary<object, object?> _owners = new(ReferenceEqualityComparer.Instance);

    public HeldObjects(GrainNode node)
    {
        _owners[node] = null;
        var open = new Queue<object>([node]);
        while (open.TryDequeue(out var owner))
        {
            foreach (var part in PartsOf(owner).Where(BelongsToNode))
                if (_owners.TryAdd(part, owner)) open.Enqueue(part);
        }

        ByType = _owners.Keys.CountBy(part => part.GetType()).ToDictionary();
    }

    public int Count => _owners.Count;

    public IReadOnlyDictionary<Type, int> ByType { get; }

    /// <summary>Describes how many objects of a type there are, and what holds the last of them.</summary>
    public string Explain(Type type)
    {
        List<string> path = [];
        for (var part = _owners.Keys.Last(part => part.GetType() == type); part is not null; part = _owners[part]) path.Add(part.GetType().Name);
        return $"{ByType[type]} of {string.Join(" in ", path)}";
    }

    static IEnumerable<object> PartsOf(object owner)
    {
        var values = owner is Array array
            ? array.GetType().GetElementType()!.IsPrimitive ? [] : array.Cast<object?>()
            : Fields.GetOrAdd(owner.GetType(), FieldsOf).Select(field => field.GetValue(owner));
        return values.OfType<object>().SelectMany(value => value.GetType().IsValueType ? PartsOf(value) : [value]);
    }

    static FieldInfo[] FieldsOf(Type? type) => type is null
        ? []
        : [.. type.GetFields(Instance).Where(field => field.FieldType is { IsPrimitive: false, IsPointer: false }), .. FieldsOf(type.BaseType)];

    /// <summary>The simulator leads to the other nodes, and the runtime's own objects lead to the whole process.</summary>
    static bool BelongsToNode(object part) =>
        part is not (MemberInfo or Assembly or Thread or ExecutionContext or TaskScheduler or ITimer or Google.Protobuf.Reflection.IDescriptor)
        && part.GetType().Assembly != typeof(GrainNode).Assembly
        // All tests of the process share the serializer, whose codecs grow with the types that they use.
        && part.GetType().Name != "GraphSerializer"
        && part.GetType().Namespace?.Split('.') is not (["System", "Diagnostics", ..] or ["System", "Text", "Json", ..] or ["Microsoft", ..]);
}
