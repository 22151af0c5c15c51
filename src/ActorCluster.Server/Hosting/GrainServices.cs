using System.Reflection;
using System.Runtime.CompilerServices;
using System.Security;
using ActorCluster.Client.Hosting;
using ActorCluster.Grains;
using ActorCluster.Grains.Turns;
using ActorCluster.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Proto;

namespace ActorCluster;

/// <summary>Extension methods that register the grains that an application hosts. The service container creates the grains.</summary>
public static class GrainServices
{
    /// <summary>
    /// Hosts the replicated grains and plain virtual actors in the given assemblies: classes that implement a grain service or interface, and classes
    /// with <c>[Grain("kind")]</c>. Each activation has its own service scope. Register the same grains on every node.
    /// </summary>
    /// <param name="services">The application's services, which must include a node (<see cref="ActorClusterServices"/>).</param>
    /// <param name="assemblies">The assemblies to scan. If none is given, the calling assembly is scanned.</param>
    /// <exception cref="ArgumentException">An assembly has no grains.</exception>
    [DynamicSecurityMethod]
    public static IServiceCollection AddGrains(this IServiceCollection services, params Assembly[] assemblies)
    {
        if (assemblies.Length == 0) assemblies = [Assembly.GetCallingAssembly()];
        foreach (var assembly in assemblies)
        {
            var types = assembly.GetTypes().Where(type => type is { IsClass: true, IsAbstract: false }).ToList();
            var found = StartErrors.Guard(() => types.FindAll(type => !type.IsGenericTypeDefinition && IsGrain(type) && HasKind(type)));
            var skipped = types.Except(found).Select(SkippedClass.Of).OfType<SkippedClass>().ToList();
            if (found.Count == 0)
            {
                throw StartErrors.Mark(new ArgumentException(
                    $"{assembly.GetName().Name} has no grains. A grain class derives from Grain<TState> and implements a grain interface, "
                    + "derives from a generated service base class, or has [Grain(\"kind\")]. "
                    + "For grains in another assembly, call AddGrains(typeof(MyGrain).Assembly)."
                    + string.Concat(skipped.Select(s => $" {s.Reason}")),
                    nameof(assemblies)));
            }

            foreach (var type in found) services.AddSingleton(new GrainClass(GrainKindName.Of(type), type, null));
            foreach (var type in skipped) services.AddSingleton(type);
        }

        return services;
    }

    /// <summary>Hosts the grains of one class.</summary>
    /// <param name="services">The application's services, which must include a node (<see cref="ActorClusterServices"/>).</param>
    /// <param name="kind">The kind, or null to take it from the class's service, interface or <c>[Grain("kind")]</c> attribute.</param>
    /// <param name="options">The options of the kind. Only <see cref="GrainKindOptions.Idle"/> applies to a plain virtual actor.</param>
    /// <exception cref="ArgumentException">The class is not a grain class, or it has no kind.</exception>
    public static IServiceCollection AddGrain<TGrain>(this IServiceCollection services, string? kind = null, GrainKindOptions? options = null)
        where TGrain : class
    {
        var type = typeof(TGrain);
        return services.AddSingleton(StartErrors.Guard(() =>
        {
            if (!IsGrain(type)) throw new ArgumentException($"{type} is not a grain class: derive it from Grain<TState>, or implement IActor");
            if (options is not null && !type.IsAssignableTo(typeof(ReplicatedGrain))) CheckPlain(type, options);
            if (kind is null && !HasKind(type))
                throw new ArgumentException($"{type} has no kind: implement a grain interface, or add [Grain(\"kind\")]");
            return new GrainClass(kind ?? GrainKindName.Of(type), type, options);
        }));
    }

    /// <summary>Hosts the grains of one class with options. It can be called before or after <see cref="AddGrains"/> for the same class.</summary>
    /// <param name="services">The application's services, with a node (<see cref="ActorClusterServices"/>).</param>
    /// <param name="options">The options of the class's kind.</param>
    /// <exception cref="ArgumentException">The class is not a grain class, it has no kind, or an option does not apply to it.</exception>
    [OverloadResolutionPriority(-1)] // AddGrain<T>(null) keeps its meaning.
    public static IServiceCollection AddGrain<TGrain>(this IServiceCollection services, GrainKindOptions options) where TGrain : class =>
        services.AddGrain<TGrain>(kind: null, options);

    static void CheckPlain(Type type, GrainKindOptions options)
    {
        if (options != new GrainKindOptions { Idle = options.Idle })
            throw new ArgumentException($"{type} is a plain virtual actor, which has no options but Idle", nameof(options));
        if (options.Idle <= TimeSpan.Zero && options.Idle != Timeout.InfiniteTimeSpan)
            throw new ArgumentException($"Idle of {type} is {options.Idle}; it must be above 0, or Timeout.InfiniteTimeSpan", nameof(options));
    }

    static bool IsGrain(Type type) => type.IsAssignableTo(typeof(ReplicatedGrain)) || type.IsAssignableTo(typeof(IActor));

    static bool HasKind(Type type) => GrainKindName.Of(type) is not null || GrainKindName.InterfacesOf(type).Any();
}
