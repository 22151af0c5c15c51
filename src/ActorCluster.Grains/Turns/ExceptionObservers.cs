using System.Diagnostics;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace ActorCluster.Grains.Turns;

/// <summary>An exception that escapes from a timer callback or a thread terminates the process, and with it the node.</summary>
static class ExceptionObservers
{
    /// <summary>Whether a task or an activation would catch an exception that is thrown here. This walks the stack, so it is slow.</summary>
    public static bool WouldCatch() => SynchronizationContext.Current is GrainContext || Task.CurrentId is not null
        || IsWithinAsyncTasks();

    /// <summary>An <c>async void</c> method rethrows on the thread pool, so there must be none.</summary>
    static bool IsWithinAsyncTasks()
    {
        var methods = new StackTrace().GetFrames().Select(frame => frame.GetMethod()).OfType<MethodBase>().TakeWhile(IsOfThisFlow).ToList();
        var stateMachines = methods.Select(method => method.DeclaringType).Where(IsStateMachine).ToList();
        var isAsync = stateMachines.Count > 0 || methods.Exists(method => method.MethodImplementationFlags.HasFlag(MethodImplAttributes.Async));
        return isAsync && !stateMachines.SelectMany(type => type!.GetFields(BindingFlags.Instance | BindingFlags.Public))
            .Any(field => field.FieldType == typeof(AsyncVoidMethodBuilder));
    }

    /// <summary>A task or a context resumes code on the stack of unrelated methods, which never get its exceptions.</summary>
    static bool IsOfThisFlow(MethodBase method) =>
        method.DeclaringType is not { } type || !(type.IsAssignableTo(typeof(Task)) || type.IsAssignableTo(typeof(SynchronizationContext)));

    static bool IsStateMachine(Type? type) => type?.IsAssignableTo(typeof(IAsyncStateMachine)) == true;
}
