using System.Collections;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace ActorCluster.Serialization;

/// <summary>Uses the private parts of .NET for which it has no API. A host verifies each of them at startup.</summary>
static class RuntimeInternals
{
    const string AsyncHelpersName = "System.Runtime.CompilerServices.AsyncHelpers";
    const string ContinuationName = "System.Runtime.CompilerServices.Continuation";

    /// <summary>The first version of .NET in which runtime async is not an experiment.</summary>
    const int RuntimeAsyncVersion = 11;

    static readonly Type? Continuation = Type.GetType(ContinuationName);

    /// <summary>Returns whether code awaits a task. <see cref="Task.WhenAny(Task[])"/> removes its continuation from the tasks that lose.</summary>
    public static bool IsAwaited(Task task) =>
        ContinuationOf(task) is IList several ? several.OfType<object>().Any() : ContinuationOf(task) is not null;

    /// <summary>Returns whether a type is the class that a method with runtime async calls for each await.</summary>
    public static bool IsAsyncHelpers(Type? type) => type?.FullName == AsyncHelpersName;

    /// <summary>Returns whether a class of tasks is that of an async method. With runtime async, that method has no state machine.</summary>
    public static bool IsTaskOfMethod(Type task) =>
        IsAsyncHelpers(task.DeclaringType) || task.GenericTypeArguments.Any(type => type.IsAssignableTo(typeof(IAsyncStateMachine)));

    /// <summary>
    /// Returns whether an object holds the variables of a suspended method with runtime async. It has no metadata, so even <c>GetType</c> throws.
    /// </summary>
    public static bool IsContinuation(object value) => Continuation?.IsInstanceOfType(value) == true;

    /// <summary>Returns a warning if this version of .NET supports runtime async but lacks one of its known types, and otherwise null.</summary>
    public static string? CheckRuntimeAsync() =>
        Environment.Version.Major < RuntimeAsyncVersion || (Continuation is not null && Type.GetType(AsyncHelpersName) is not null)
            ? null
            : $"Grains that are compiled with runtime async are not supported on {RuntimeInformation.FrameworkDescription}, because it lacks "
                + $"{AsyncHelpersName} or {ContinuationName}. Update ActorCluster, or compile without runtime async";

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "m_continuationObject")]
    static extern ref object? ContinuationOf(Task task);
}
