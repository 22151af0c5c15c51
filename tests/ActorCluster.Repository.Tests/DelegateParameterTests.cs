using System.Reflection;

namespace ActorCluster.Repository.Tests;

/// <summary>
/// C# converts a lambda that returns a task to an action, which discards the task. A public method that takes an action must therefore have
/// overloads that await such a lambda, or be known to need none. ACTOR070 reports the lambdas that no overload can await.
/// </summary>
public sealed class DelegateParameterTests
{
    /// <summary>The methods whose action must be synchronous, because it configures something, computes a state or is an internal callback.</summary>
    static readonly string[] Synchronous =
    [
        "ActorClusterEndpoints.MapActorCluster", "ActorClusterServices.AddActorCluster", "BackplaneServices.AddActorCluster", "GrainTest.OfKinds",
        "BackgroundWork.RunTurnAsync", "EventSourcedGrain`1.Apply", "WorkflowContext.OnUpdate", "SqlMirrorServices.AddSqlMirror",
        "ProtoActorServices.AddProtoActors",
    ];

    /// <summary>The layers below the grains, which run no application code, and the tools of the build.</summary>
    static readonly string[] Exempt = ["Membership", "Remoting", "Generator", "Repository.Tests", "TestSupport"];

    /// <summary>Calls of grains and observers are recorded before they return, so a <see cref="ValueTask"/> of theirs needs no await.</summary>
    static readonly string[] Recorders = ["ObserverManager`2.Notify"];

    static readonly List<MethodBase> Methods =
    [
        .. from file in Directory.EnumerateFiles(AppContext.BaseDirectory, "ActorCluster*.dll")
           let name = Path.GetFileNameWithoutExtension(file)
           where !Exempt.Any(exempt => name == $"ActorCluster.{exempt}")
           from type in Assembly.Load(name).GetExportedTypes()
           from method in type.GetMembers(Declared).OfType<MethodBase>()
           where method.IsPublic || method.IsFamily || method.IsFamilyOrAssembly
           select method,
    ];

    static BindingFlags Declared =>
        BindingFlags.DeclaredOnly | BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;

    [Fact]
    public void Every_action_has_overloads_that_await_or_is_known_to_be_synchronous()
    {
        var lacking =
            from method in Methods
            from parameter in method.GetParameters()
            where InvokeOf(parameter)?.ReturnType == typeof(void) && !IsAwaitedByOverloads(method, parameter)
            select NameOf(method);

        Assert.Equal(Synchronous.Order(), lacking.Distinct().Order());
    }

    static bool IsAwaitedByOverloads(MethodBase method, ParameterInfo action)
    {
        var arguments = ArgumentsOf(action);
        var results = Methods.Where(other => other.DeclaringType == method.DeclaringType && other.Name == method.Name)
            .Select(other => other.GetParameters().ElementAtOrDefault(action.Position))
            .Where(other => InvokeOf(other) is not null && ArgumentsOf(other!) == arguments)
            .Select(other => InvokeOf(other)!.ReturnType)
            .ToList();
        var recordsCalls = arguments == typeof(IGrainCaller).FullName || Recorders.Contains(NameOf(method));
        return results.Contains(typeof(Task)) && (recordsCalls || results.Contains(typeof(ValueTask)));
    }

    static MethodInfo? InvokeOf(ParameterInfo? parameter) =>
        parameter?.ParameterType.IsAssignableTo(typeof(Delegate)) == true ? parameter.ParameterType.GetMethod("Invoke") : null;

    static string ArgumentsOf(ParameterInfo parameter) => string.Join(',', InvokeOf(parameter)!.GetParameters().Select(found => found.ParameterType));

    static string NameOf(MethodBase method) => $"{method.DeclaringType!.Name}.{method.Name}";
}
