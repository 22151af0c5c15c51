using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace ActorCluster.Workflows;

/// <summary>
/// The classes that look like services, but are known to be data: the history holds their objects, or the workflow's code creates them.
/// Any thread may read them.
/// </summary>
sealed class DataClasses
{
    const BindingFlags AllMethods =
        BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    static readonly ConcurrentDictionary<Type, HashSet<Type>> Stored = new();
    static readonly ConcurrentDictionary<Type, HashSet<Type>> Created = new();

    volatile HashSet<Type>[] _sets = [];

    public bool Contains(Type? type) => type is not null && (Array.Exists(_sets, classes => classes.Contains(type)) || Contains(type.BaseType));

    /// <summary>Adds the classes of an input, a result or a signal.</summary>
    public void AddStored(Type type) => Add(Stored.GetOrAdd(type, static type => ReachableFrom([type])));

    /// <summary>Adds the classes that the class of a step's code creates.</summary>
    public void AddCreatedNear(MethodInfo code)
    {
        if (UsedMembers.OutermostOf(code) is { } owner) Add(Created.GetOrAdd(owner, static owner => ReachableFrom(CreatedBy(owner))));
    }

    static IEnumerable<Type> CreatedBy(Type owner) => DataShape.IsOfFramework(owner)
        ? []
        : owner.GetMethods(AllMethods).SelectMany(UsedMembers.Of).OfType<ConstructorInfo>()
            .Select(constructor => constructor.DeclaringType!)
            .Where(created => !created.IsDefined(typeof(CompilerGeneratedAttribute)));

    static HashSet<Type> ReachableFrom(IEnumerable<Type> roots)
    {
        // A generic class can refer to ever larger instances of itself.
        const int MaxClasses = 10_000;

        var visited = new HashSet<Type>();
        var unread = new Queue<Type>(roots);
        while (visited.Count < MaxClasses && unread.TryDequeue(out var type))
        {
            if (type.ContainsGenericParameters || !visited.Add(type)) continue;
            if (type.GetElementType() is { } element) unread.Enqueue(element);
            foreach (var argument in type.GenericTypeArguments) unread.Enqueue(argument);
            foreach (var field in DataShape.Of(type).Fields) unread.Enqueue(field.FieldType);
        }

        return [.. visited.Where(type => type.IsClass && !DataShape.IsOfFramework(type))];
    }

    void Add(HashSet<Type> classes)
    {
        if (classes.Count > 0 && !_sets.Contains(classes)) _sets = [.. _sets, classes];
    }
}
