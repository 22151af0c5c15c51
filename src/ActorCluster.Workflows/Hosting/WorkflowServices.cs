using System.Reflection;
using System.Security;
using ActorCluster.Grains;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ActorCluster.Workflows;

/// <summary>Extension methods that register the workflows that a node runs.</summary>
public static class WorkflowServices
{
    /// <summary>Hosts all workflow classes of some assemblies. Their steps get scoped services from <see cref="StepContext.Services"/>.</summary>
    /// <param name="services">The application's services, which must include a node.</param>
    /// <param name="assemblies">The assemblies to scan. If none is given, the calling assembly is scanned.</param>
    /// <exception cref="ArgumentException">An assembly has no workflows, or a class has no valid <see cref="WorkflowAttribute"/>.</exception>
    [DynamicSecurityMethod]
    public static IServiceCollection AddWorkflows(this IServiceCollection services, params Assembly[] assemblies)
    {
        var add = new Func<IServiceCollection, IServiceCollection>(AddWorkflow<Workflow>).Method.GetGenericMethodDefinition();
        foreach (var assembly in assemblies.Length > 0 ? assemblies : [Assembly.GetCallingAssembly()])
        {
            var classes = Array.FindAll(assembly.GetTypes(), IsWorkflow);
            if (classes.Length == 0)
                throw new ArgumentException($"{assembly.GetName().Name} has no workflows. Pass the assembly that has them.", nameof(assemblies));
            foreach (var type in classes) add.MakeGenericMethod(type).CreateDelegate<Func<IServiceCollection, IServiceCollection>>()(services);
        }

        return services;
    }

    /// <summary>Hosts one workflow class.</summary>
    /// <exception cref="ArgumentException">The class has no valid <see cref="WorkflowAttribute"/>.</exception>
    public static IServiceCollection AddWorkflow<TWorkflow>(this IServiceCollection services) where TWorkflow : Workflow
    {
        var type = WorkflowType.Of(typeof(TWorkflow));
        var known = services.Where(service => !service.IsKeyedService).Select(service => service.ImplementationInstance).OfType<HostedWorkflow>();
        if (known.Any(other => other.Type == type)) return services;
        if (!known.Any()) AddHost(services);
        if (known.All(other => other.Type.Name != type.Name))
            services.AddGrain<WorkflowGrain<TWorkflow>>(WorkflowType.KindOf(type.Name), WorkflowGrain.KindOptions);

        // The application can register more services before it builds its container.
        var code = new HostedWorkflow(type, scope => scope.GetRequiredService<TWorkflow>())
        {
            PerScope = new(() => ScopedServices.Of(type.Class, services)),
            Contexts = new(() => ScopedServices.ContextsIn(services)),
        };
        return services.AddTransient<TWorkflow>().AddSingleton(code);
    }

    /// <summary>Hosts workflows without a service container, in a <c>GrainTest</c> or a <c>GrainSimulation</c>.</summary>
    /// <param name="kinds">The node's kinds.</param>
    /// <param name="workflows">A factory for each class. Pass all versions of a workflow in one call.</param>
    public static GrainKinds AddWorkflows(this GrainKinds kinds, params Func<Workflow>[] workflows) =>
        AddWorkflows(kinds, new WorkflowOptions(), workflows);

    /// <summary>Hosts workflows with their own limits, without a service container.</summary>
    public static GrainKinds AddWorkflows(this GrainKinds kinds, WorkflowOptions options, params Func<Workflow>[] workflows) =>
        AddWorkflows(kinds, options, WorkflowHost.NoServices, workflows);

    /// <summary>Hosts workflows in a test, and gives their steps the <see cref="StepContext.Services"/> of a container.</summary>
    public static GrainKinds AddWorkflows(
        this GrainKinds kinds, WorkflowOptions options, IServiceProvider services, params Func<Workflow>[] workflows)
    {
        var classes = workflows.Select(create => new HostedWorkflow(WorkflowType.Of(create().GetType()), _ => create()));
        var host = new WorkflowHost(classes, Options.Create(options), services) { IsInTest = true };
        if (!kinds.Contains(LimitGrain.KindName)) kinds.Add(LimitGrain.KindName, () => new LimitGrain());
        foreach (var name in host.Names) kinds.Add(WorkflowType.KindOf(name), () => new WorkflowGrain(host, name), WorkflowGrain.KindOptions);
        return kinds;
    }

    static bool IsWorkflow(Type type) => type is { IsAbstract: false, ContainsGenericParameters: false } && type.IsAssignableTo(typeof(Workflow));

    static void AddHost(IServiceCollection services)
    {
        services.AddOptions<WorkflowOptions>();
        services.AddGrain<LimitGrain>(LimitGrain.KindName);
        services.AddSingleton<WorkflowHost>();
        services.AddSingleton<WorkflowMonitor>();
        services.AddHostedService(provider => provider.GetRequiredService<WorkflowMonitor>());
        services.AddSingleton(provider => provider.GetRequiredService<WorkflowMonitor>().Paused);
        services.AddSingleton(provider => provider.GetRequiredService<WorkflowMonitor>().LongHistories);
    }
}
