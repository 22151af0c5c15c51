using System.Reflection;
using System.Runtime.CompilerServices;
using ActorCluster.Serialization;

namespace ActorCluster.Grains;

/// <summary>
/// Follows the references that a grain's code holds: through collections, its own objects, delegates, and the results of tasks and channels. It does
/// not enter grains, services or the runtime.
/// </summary>
/// <param name="services">The types that the grain's constructors take.</param>
sealed class ReferenceSearch(Type[] services)
{
    /// <summary>Skipping an empty element of an array costs far less than following a reference.</summary>
    const int EmptyItemsPerStep = 32;

    /// <summary>The framework types other than collections that hold a value for application code.</summary>
    static readonly string[] HolderPrefixes =
    [
        "System.Linq.", "System.Lazy`1", "System.Runtime.CompilerServices.StrongBox`1", "System.Threading.Channels.",
        "System.Threading.Tasks.TaskCompletionSource`1", "Microsoft.Extensions.Caching.Memory.",
    ];

    static readonly TypeCache<bool> Enterable = new(CanEnter);
    static readonly TypeCache<bool> InRuntime =
        new(static type => type.Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Any(metadata => metadata.Key == "ActorClusterRuntime"));

    /// <summary>Gets whether the search enters only collections, tuples, structs and records.</summary>
    public bool EntersOnlyContainers { get; init; }

    /// <summary>Returns whether a type is a part of ActorCluster, whose code stores every change that it makes.</summary>
    public static bool IsRuntime(Type type) => InRuntime.Of(type);

    /// <summary>Returns whether an object can pass a value to a method that awaits it.</summary>
    public static bool IsSignal(object value) => value is Task || IsSignal(value.GetType());

    public static bool IsSignal(Type type) => type.Namespace is "System.Threading.Channels" or "System.Threading.Tasks";

    /// <summary>Searches from some objects, and returns the number of references that it has followed.</summary>
    /// <param name="roots">The first objects.</param>
    /// <param name="visited">Receives the objects that it has reached, except those at which it stops.</param>
    /// <param name="stopsAt">Returns whether the search ends at an object. It can be called several times for one.</param>
    /// <param name="maxSteps">The number of references after which it stops.</param>
    public int Run(IEnumerable<object?> roots, HashSet<object> visited, Func<object, bool> stopsAt, int maxSteps = int.MaxValue)
    {
        var pending = new Stack<object?>(roots);
        var steps = 0;
        while (steps < maxSteps && pending.TryPop(out var next))
        {
            steps++;
            if (next is null or string) continue;
            // A boxed struct is a new object each time, so it is neither recorded nor a part of a copy.
            if (next is not ValueType && (stopsAt(next) || !visited.Add(next))) continue;

            // The search keeps what it visits alive, so it does not continue behind a weak reference.
            if (WeakTargetOf(next) is { } target) stopsAt(target);
            steps += PushReferencesOf(next, pending);
        }

        return steps;
    }

    static object? WeakTargetOf(object value)
    {
        if (value is WeakReference weak) return weak.Target;
        if (!TypeRules.Is(value.GetType(), typeof(WeakReference<>))) return null;
        object?[] target = [null];
        value.GetType().GetMethod(nameof(WeakReference<>.TryGetTarget))!.Invoke(value, target);
        return target[0];
    }

    bool IsService(object value) => Array.Exists(services, service => service.IsInstanceOfType(value));

    int PushReferencesOf(object value, Stack<object?> pending)
    {
        var layout = ObjectLayout.Of(value);
        if (!layout.IsContainer && (EntersOnlyContainers || IsService(value))) return 0;
        if (value is Delegate function)
        {
            foreach (var part in Delegate.EnumerateInvocationList(function)) pending.Push(part.Target);
        }
        else if (value is Task task)
        {
            if (task.IsCompletedSuccessfully) pending.Push(task.GetType().GetProperty(nameof(Task<>.Result))?.GetValue(task));
        }
        else if (layout.IsContainer || Enterable.Of(value.GetType()))
        {
            foreach (var link in layout.Links) pending.Push(link.GetValue(value));
        }

        if (!layout.HasLinkedItems) return 0;
        foreach (var item in (Array)value)
            if (item is not null) pending.Push(item);
        return ((Array)value).Length / EmptyItemsPerStep;
    }

    static bool CanEnter(Type type)
    {
        // The runtime wraps the application's delegates in closures of its own.
        if (type.IsDefined(typeof(CompilerGeneratedAttribute)) && type.Name.Contains("DisplayClass", StringComparison.Ordinal)) return true;
        var name = type.FullName ?? type.Name;
        if (Array.Exists(HolderPrefixes, prefix => name.StartsWith(prefix, StringComparison.Ordinal))) return true;
        var isInfrastructure = TypeRules.IsFramework(type) || type.Namespace?.Split('.')[0] is "Microsoft" or "Proto";
        return !isInfrastructure && !type.IsAssignableTo(typeof(ReplicatedGrain)) && !IsRuntime(type);
    }
}
