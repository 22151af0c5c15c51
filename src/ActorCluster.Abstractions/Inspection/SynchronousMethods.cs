using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;

namespace ActorCluster.Serialization;

/// <summary>
/// Determines from its IL whether a method that returns a task always completes synchronously. Reading the IL, rather than the source, also covers
/// base classes from other assemblies. In case of doubt, the result is false.
/// </summary>
static class SynchronousMethods
{
    /// <summary>The maximum depth of the helper methods that are examined, which also ends a recursion.</summary>
    const int MaxDepth = 4;

    /// <summary>Returns whether a method has no <c>await</c>, and gets tasks only from <c>Task.FromResult</c> or from other such methods.</summary>
    public static bool NeverAwaits(MethodBase method) => Examine(method, hasNext: false);

    /// <summary>Returns whether the method of a filter completes synchronously whenever its <c>next</c> delegate does.</summary>
    public static bool AwaitsOnlyNext(MethodBase filter) => Examine(filter, hasNext: true);

    static bool Examine(MethodBase method, bool hasNext)
    {
        try
        {
            return NeverAwaits(method, MaxDepth, hasNext);
        }
        catch (Exception e) when (MethodCode.IsLoadFailure(e) || e is ArgumentException)
        {
            return false; // The method refers to something that cannot be loaded. That fails only the calls that reach it.
        }
    }

    static bool NeverAwaits(MethodBase method, int depth, bool hasNext)
    {
        var stateMachine = method.GetCustomAttribute<AsyncStateMachineAttribute>()?.StateMachineType;
        if (depth == 0 || method.GetParameters().Any(parameter => IsTask(parameter.ParameterType))) return false;
        return MethodCode.All(MethodCode.BodyOf(stateMachine) ?? method, instruction => instruction.Member switch
        {
            { } member when hasNext && SuppliesOtherWork(member, stateMachine) => false,
            FieldInfo field => !IsTask(field.FieldType),
            Type type => instruction.Code == OpCodes.Initobj || !IsTask(type),
            MethodBase called => IsSynchronousCall(instruction.Code, called, depth, hasNext),
            _ => instruction.Code != OpCodes.Calli,
        });
    }

    /// <summary>Returns whether a member gives a filter a delegate that could be mistaken for <c>next</c>, or something else to await.</summary>
    static bool SuppliesOtherWork(MemberInfo member, Type? stateMachine) => member switch
    {
        FieldInfo field => IsWork(field.FieldType) && stateMachine?.HasSameMetadataDefinitionAs(field.DeclaringType!) != true,
        MethodInfo { DeclaringType: { } owner } when IsTask(owner) || owner == typeof(ConfiguredTaskAwaitable) => false,
        MethodInfo method => method.Name == nameof(Task.GetAwaiter) || IsWork(method.ReturnType),
        _ => IsWork(member as Type ?? member.DeclaringType!),
    };

    static bool IsWork(Type type) =>
        type == typeof(Func<Task>) || type == typeof(ConfiguredTaskAwaitable)
        || type.GenericTypeArguments.Any(IsWork) || (type.GetElementType() is { } element && IsWork(element));

    static bool IsSynchronousCall(OpCode code, MethodBase called, int depth, bool hasNext)
    {
        if (IsAwait(called)) return hasNext;
        if (hasNext && called.DeclaringType == typeof(Func<Task>)) return true;
        if (called is ConstructorInfo) return !IsTask(called.DeclaringType!) || WrapsResult(called);
        var method = (MethodInfo)called;
        if (!IsTask(method.ReturnType) || IsRecordedLambda(code, method)) return !method.IsDefined(typeof(AsyncStateMachineAttribute));
        if (IsTask(method.DeclaringType!)) return method.Name is "FromResult" or "get_CompletedTask" or "FromException" or "FromCanceled" or "AsTask";
        var mayBeOverridden = code != OpCodes.Call && method is { IsVirtual: true, IsFinal: false };
        return !mayBeOverridden && !TypeRules.IsFramework(method.DeclaringType!) && NeverAwaits(method, depth - 1, hasNext);
    }

    /// <summary>A method that was compiled with runtime async has no state machine, and calls a helper of .NET for each await.</summary>
    static bool IsAwait(MethodBase called) =>
        called.Name is "AwaitOnCompleted" or "AwaitUnsafeOnCompleted" || RuntimeInternals.IsAsyncHelpers(called.DeclaringType);

    /// <summary>The lambda of <c>Send</c>, a reminder or a timer returns the task of a call that is only recorded.</summary>
    static bool IsRecordedLambda(OpCode code, MethodInfo method) =>
        code == OpCodes.Ldftn && method.GetParameters() is [var only] && only.ParameterType == typeof(IGrainCaller);

    /// <summary>Returns whether a constructor is that of a <see cref="ValueTask{TResult}"/> with a result, or with a task that was checked.</summary>
    static bool WrapsResult(MethodBase constructor) => constructor.DeclaringType!.IsValueType && constructor.GetParameters().Length == 1;

    static bool IsTask(Type type) => type.HasElementType
        ? IsTask(type.GetElementType()!)
        : typeof(Task).IsAssignableFrom(type) || type == typeof(ValueTask) || TypeRules.Is(type, typeof(ValueTask<>));
}
