using System.Reflection;

namespace ActorCluster.Grains;

/// <summary>
/// With false, exempts grains from their own scheduler, for a library that needs parallel tasks and that you cannot edit. By default, the delegates
/// of <c>ContinueWith</c> and <c>Task.Factory.StartNew</c> run one at a time with the rest of a grain's code, so they can use its state. In an
/// exempt grain, they run in parallel on the thread pool, and must not use it.
/// </summary>
/// <remarks>
/// On an assembly, it applies to the grains of that assembly and to those that derive from them. An attribute on a class or its base class takes
/// precedence. <c>Task.Run</c> and <see cref="TaskCreationOptions.LongRunning"/> tasks never use the grain's scheduler.
/// </remarks>
/// <param name="isEnabled">Whether the grain's scheduler is used.</param>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class)]
public sealed class UseGrainSchedulerAttribute(bool isEnabled = true) : Attribute
{
    /// <summary>Gets whether the grain's scheduler is used.</summary>
    public bool IsEnabled { get; } = isEnabled;

    internal static bool AppliesTo(Type grainClass)
    {
        var attribute = grainClass.GetCustomAttribute<UseGrainSchedulerAttribute>(inherit: true);
        for (var type = grainClass; attribute is null && type is not null; type = type.BaseType)
            attribute = type.Assembly.GetCustomAttribute<UseGrainSchedulerAttribute>();

        // The runtime's own grains start no tasks, and need not pay for a scheduler.
        return attribute?.IsEnabled ?? !Turns.ReferenceSearch.IsRuntime(grainClass);
    }
}
