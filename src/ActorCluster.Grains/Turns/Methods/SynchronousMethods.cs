using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using ActorCluster.Serialization;

namespace ActorCluster.Grains;

/// <summary>
/// Determines from its IL whether a method that returns a task always completes synchronously. Reading the IL, rather than the source, also covers
/// base classes from other assemblies and applications that were compiled against an earlier release. In case of doubt, the result is false.
/// </summary>
static class SynchronousMethods
{
    /// <summary>The maximum depth of the helper methods that are examined, which also ends a recursion.</summary>
    const int MaxDepth = 4;

    /// <summary>Returns whether a method has no <c>await</c>, and gets tasks only from <c>Task.FromResult</c> or from other such methods.</summary>
    public static bool NeverAwaits(MethodBase method)
    {
        try
        {
            return NeverAwaits(method, MaxDepth);
        }
        catch (Exception e) when (e is IOException or TypeLoadException or MissingMemberException or ArgumentException or BadImageFormatException)
        {
            return false; // The method refers to something that cannot be loaded. That fails only the calls that reach it.
        }
    }

    static bool NeverAwaits(MethodBase method, int depth)
    {
        var stateMachine = method.GetCustomAttribute<AsyncStateMachineAttribute>()?.StateMachineType;
        var body = stateMachine?.GetMethod(nameof(IAsyncStateMachine.MoveNext), BindingFlags.Instance | BindingFlags.NonPublic) ?? method;
        return depth > 0 && body.GetMethodBody() is not null && !method.GetParameters().Any(parameter => IsTask(parameter.ParameterType))
            && Instructions.Of(body).All(instruction => instruction.Member switch
            {
                FieldInfo field => !IsTask(field.FieldType),
                Type type => instruction.Code == OpCodes.Initobj || !IsTask(type),
                MethodBase called => IsSynchronousCall(instruction.Code, called, depth),
                _ => instruction.Code != OpCodes.Calli,
            });
    }

    static bool IsSynchronousCall(OpCode code, MethodBase called, int depth)
    {
        if (called.Name is "AwaitOnCompleted" or "AwaitUnsafeOnCompleted") return false;
        if (called is ConstructorInfo) return !IsTask(called.DeclaringType!) || WrapsResult(called);
        var method = (MethodInfo)called;
        if (!IsTask(method.ReturnType)) return !method.IsDefined(typeof(AsyncStateMachineAttribute));
        if (IsTask(method.DeclaringType!)) return method.Name is "FromResult" or "get_CompletedTask" or "FromException" or "FromCanceled" or "AsTask";
        var mayBeOverridden = code != OpCodes.Call && method is { IsVirtual: true, IsFinal: false };
        return !mayBeOverridden && !TypeRules.IsFramework(method.DeclaringType!) && NeverAwaits(method, depth - 1);
    }

    /// <summary>Returns whether a constructor is that of a <see cref="ValueTask{TResult}"/> with a result, or with a task that was checked.</summary>
    static bool WrapsResult(MethodBase constructor) => constructor.DeclaringType!.IsValueType && constructor.GetParameters().Length == 1;

    static bool IsTask(Type type) => type.HasElementType
        ? IsTask(type.GetElementType()!)
        : typeof(Task).IsAssignableFrom(type) || type == typeof(ValueTask) || TypeRules.Is(type, typeof(ValueTask<>));
}
