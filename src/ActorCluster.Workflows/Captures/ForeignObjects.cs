using System.Collections.Concurrent;
using System.Reflection;
using Microsoft.Extensions.Options;

namespace ActorCluster.Workflows;

/// <summary>
/// The objects that a workflow had before its code ran, which are its services and settings. Steps may change them, and they may differ in a replay.
/// </summary>
sealed class ForeignObjects
{
    /// <summary>The search is breadth-first, so it ends in the internals of services, which workflow code cannot capture.</summary>
    const int MaxObjects = 200;

    static readonly ConcurrentDictionary<Type, Links> Known = new();

    readonly HashSet<object> _objects = new(ReferenceEqualityComparer.Instance);

    /// <summary>Options are created when they are first read, and again after a reload, so only their classes identify them.</summary>
    readonly HashSet<Type> _options = [];

    public ForeignObjects(Workflow workflow)
    {
        var unread = new Queue<object>([workflow]);
        while (_objects.Count < MaxObjects && unread.TryDequeue(out var owner))
        {
            var links = Known.GetOrAdd(owner.GetType(), LinksOf);
            _options.UnionWith(links.Options);
            var linked = owner is Delegate code ? [code.Target] : Array.ConvertAll(links.Fields, field => field.GetValue(owner));
            foreach (var found in linked)
            {
                if (found is not (null or string) && found != workflow && _objects.Add(found)) unread.Enqueue(found);
            }
        }
    }

    public bool Contains(object value) => _objects.Contains(value) || _options.Contains(value.GetType());

    static Links LinksOf(Type type)
    {
        var fields = DataShape.IsOfFramework(type) ? [] : UsedMembers.AllFields(type).Where(field => !field.FieldType.IsValueType);
        var options = type.GetInterfaces().Where(IsOptions).Select(contract => contract.GenericTypeArguments[0]);
        return new Links([.. fields], [.. options]);
    }

    static bool IsOptions(Type type) =>
        type.IsGenericType && type.GetGenericTypeDefinition() is var open && (open == typeof(IOptions<>) || open == typeof(IOptionsMonitor<>));

    sealed record Links(FieldInfo[] Fields, Type[] Options);
}
