using System.Reflection;

namespace ActorCluster.Grains;

/// <summary>
/// Makes <see cref="TaskScheduler.Current"/> the grain's own scheduler in its handlers. The delegates of <c>ContinueWith</c> and
/// <c>Task.Factory.StartNew</c> then run one at a time with the rest of the grain's code, so they can use its state. Without this attribute, they
/// run in parallel on the thread pool.
/// </summary>
/// <remarks>
/// On an assembly, it applies to the grains of that assembly and to those that derive from them. An attribute on a class or its base class takes
/// precedence. <c>Task.Run</c> and <see cref="TaskCreationOptions.LongRunning"/> tasks never use the grain's scheduler.
/// </remarks>
/// <param name="isEnabled">False exempts a class from the attribute of its assembly.</param>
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
        return attribute?.IsEnabled == true;
    }
}
