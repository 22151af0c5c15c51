using System.Reflection;
using ActorCluster.Serialization;

namespace ActorCluster.Grains.Turns;

/// <summary>
/// Follows the references that a grain's code holds: through collections, its own objects, delegates, and the results of tasks and channels. It does
/// not enter grains, shared services or the runtime.
/// </summary>
/// <param name="services">The types of the services that other code uses too.</param>
sealed class ReferenceSearch(Type[] services)
{
    /// <summary>The framework types other than collections that hold a value for application code.</summary>
    static readonly string[] HolderPrefixes =
    [
        "System.Linq.", "System.Lazy`1", "System.Runtime.CompilerServices.StrongBox`1", "System.Threading.Channels.",
        "System.Threading.Tasks.TaskCompletionSource`1", "Microsoft.Extensions.Caching.Memory.",
        "Microsoft.Extensions.DependencyInjection.ServiceLookup.ServiceProviderEngineScope",
    ];

    static readonly TypeCache<bool> Enterable = new(CanEnter);
    static readonly TypeCache<PropertyInfo?> Results =
        new(static task => task.GetProperty(nameof(Task<>.Result)) is { } result && ObjectLayout.CanRefer(result.PropertyType) ? result : null);

    static readonly TypeCache<bool> InRuntime =
        new(static type => type.Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Any(metadata => metadata.Key == "ActorClusterRuntime"));

    readonly TypeCache<bool> _isService = new(type => Array.Exists(services, service => IsInstanceOf(type, service)));

    /// <summary>Gets whether the search enters only collections, tuples, structs and records.</summary>
    public bool EntersOnlyContainers { get; init; }

    /// <summary>Gets the container's root scope, which every scope factory is. The search enters the other scopes.</summary>
    public object? RootScope { get; init; }

    /// <summary>Returns whether a type is a part of ActorCluster, whose code stores every change that it makes.</summary>
    public static bool IsRuntime(Type type) => InRuntime.Of(type);

    /// <summary>Returns whether an object can pass a value to a method that awaits it.</summary>
    public static bool IsSignal(object value) => value is Task || IsSignal(value.GetType());

    public static bool IsSignal(Type type) => type.Namespace is "System.Threading.Channels" or "System.Threading.Tasks";

    /// <summary>Adds the references of an object to a search.</summary>
    public void Follow(object value, ReachedObjects reached)
    {
        var isContainer = ObjectLayout.Of(value).IsContainer;
        if (!isContainer && (EntersOnlyContainers || value == RootScope || IsService(value.GetType()))) return;
        if (value is Delegate function)
        {
            foreach (var part in Delegate.EnumerateInvocationList(function)) reached.Add(part.Target);
        }
        else if (value is Task task)
        {
            if (task.IsCompletedSuccessfully) reached.Add(Results.Of(task.GetType())?.GetValue(task));
        }
        else if (isContainer || Enterable.Of(value.GetType()))
        {
            reached.AddLinksOf(value);
        }
        else
        {
            reached.Add(WeakTargetOf(value));
        }
    }

    static object? WeakTargetOf(object value)
    {
        if (value is WeakReference weak) return weak.Target;
        if (!TypeRules.Is(value.GetType(), typeof(WeakReference<>))) return null;
        object?[] target = [null];
        value.GetType().GetMethod(nameof(WeakReference<>.TryGetTarget))!.Invoke(value, target);
        return target[0];
    }

    /// <summary>Returns whether the objects of a type are among the services.</summary>
    public bool IsService(Type type) => _isService.Of(type);

    static bool IsInstanceOf(Type type, Type service)
    {
        if (!service.IsGenericTypeDefinition) return service.IsAssignableFrom(type);
        return type.GetInterfaces().Append(type).Any(part => part.IsGenericType && part.GetGenericTypeDefinition() == service);
    }

    static bool CanEnter(Type type)
    {
        // The runtime wraps the application's delegates in closures of its own.
        if (CompilerNames.IsClosure(type)) return true;
        var name = type.FullName ?? type.Name;
        if (Array.Exists(HolderPrefixes, prefix => name.StartsWith(prefix, StringComparison.Ordinal))) return true;
        var isInfrastructure = TypeRules.IsFramework(type) || type.Namespace?.Split('.')[0] is "Microsoft" or "Proto";
        return !isInfrastructure && !type.IsAssignableTo(typeof(ReplicatedGrain)) && !IsRuntime(type);
    }
}
