using System.Reflection;
using ActorCluster.Serialization;
using Microsoft.Extensions.Options;

namespace ActorCluster.Workflows;

/// <summary>The objects that a workflow had before its code ran: its services and settings, and the initial values of its own fields.</summary>
sealed class ForeignObjects
{
    /// <summary>The search is breadth-first, so it ends in the internals of services, which workflow code cannot capture.</summary>
    const int MaxObjects = 200;

    const int ResourceDepth = 3;

    static readonly TypeCache<Links> Known = new(LinksOf);
    static readonly TypeCache<Type[]> Parameters = new(ParametersOf);

    /// <summary>The objects, and whether each is an argument of the constructor, the value of an excluded field, or a part of one.</summary>
    readonly Dictionary<object, bool> _objects = new(ReferenceEqualityComparer.Instance);

    /// <summary>Options are created when they are first read, and again after a reload, so only their classes identify them.</summary>
    readonly HashSet<Type> _options = [];

    public ForeignObjects(Workflow workflow)
    {
        var parameters = Parameters.Of(workflow.GetType());
        var unread = new Queue<object>([workflow]);
        foreach (var field in Known.Of(workflow.GetType()).Fields)
        {
            if (WorkflowFields.IsExcluded(field) && field.GetValue(workflow) is { } excluded and not string && _objects.TryAdd(excluded, true))
                unread.Enqueue(excluded);
        }

        while (_objects.Count < MaxObjects && unread.TryDequeue(out var owner))
        {
            var links = Known.Of(owner.GetType());
            _options.UnionWith(links.Options);
            var linked = owner is Delegate code ? [code.Target] : Array.ConvertAll(links.Fields, field => field.GetValue(owner));
            foreach (var found in linked)
            {
                if (found is null or string || found == workflow) continue;
                var isInjected = IsInjected(owner) || Array.Exists(parameters, found.GetType().IsAssignableTo);
                if (_objects.TryAdd(found, isInjected)) unread.Enqueue(found);
            }
        }
    }

    public bool Contains(object value) => _objects.ContainsKey(value) || _options.Contains(value.GetType());

    /// <summary>Returns whether an object is known to come from outside. Steps may change it, and it may differ in a replay.</summary>
    public bool IsInjected(object value) => _objects.GetValueOrDefault(value) || _options.Contains(value.GetType());

    /// <summary>Returns whether an object is a client of something, so that its private fields describe a connection rather than data.</summary>
    public bool IsService(object value) => DataShape.Of(value.GetType()).HasServiceMethods && HoldsResource(value);

    bool HoldsResource(object owner, int depth = ResourceDepth) => depth > 0 && DataShape.Of(owner.GetType()).Fields
        .Select(field => field.GetValue(owner))
        .OfType<object>()
        .Where(part => !TypeRules.IsReplaceable(part.GetType()))
        .Any(part => IsInjected(part) || DataShape.Of(part.GetType()).IsResource || HoldsResource(part, depth - 1));

    /// <summary>The type of a collection does not distinguish an injected one from the workflow's own.</summary>
    static Type[] ParametersOf(Type workflow) =>
    [
        .. workflow.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .SelectMany(constructor => constructor.GetParameters())
            .Select(parameter => parameter.ParameterType)
            .Where(type => type != typeof(object) && !type.IsArray && !DataShape.IsIn(type, "System.Collections")),
    ];

    static Links LinksOf(Type type)
    {
        var fields = DataShape.IsOfMicrosoft(type) ? [] : MemberDiscovery.FieldsOf(type).Where(field => !field.FieldType.IsValueType);
        var options = type.GetInterfaces().Where(IsOptions).Select(contract => contract.GenericTypeArguments[0]);
        return new Links([.. fields], [.. options]);
    }

    static bool IsOptions(Type type) => TypeRules.Is(type, typeof(IOptions<>)) || TypeRules.Is(type, typeof(IOptionsMonitor<>));

    sealed record Links(FieldInfo[] Fields, Type[] Options);
}
