using System.Collections.Concurrent;
using System.Reflection;
using ActorCluster.Serialization;

namespace ActorCluster.Workflows;

/// <summary>Names signals by their types, without the namespace, so that a type can move. <see cref="SignalIdentity"/> separates namesakes.</summary>
static class SignalTypes
{
    static readonly ConcurrentDictionary<Type, SortedDictionary<string, Type>> Known = new();
    static readonly ConcurrentDictionary<Type, string[]> Awaited = new();
    static readonly ConcurrentDictionary<Type, SignalIdentity> Identities = new();

    public static string NameOf(Type type)
    {
        var name = type.GetCustomAttribute<WireNameAttribute>()?.Name ?? type.Name.Split('`')[0];
        return string.Join('-', [name, .. type.GenericTypeArguments.Select(NameOf)]);
    }

    /// <exception cref="ArgumentException">The signal is too large.</exception>
    public static SignalWorkflow Write(object signal, string what = "signal")
    {
        var type = signal.GetType();
        var value = Payload.Of(type).WriteValue(signal, what) + IdentityOf(type).Discriminator;
        return new SignalWorkflow { Name = NameOf(type), Value = value, IsSerialized = true };
    }

    /// <summary>Returns the value of a signal without its discriminator.</summary>
    public static string JsonOf(SignalWorkflow signal) => signal.Value[..^SignalIdentity.DiscriminatorIn(signal.Value).Length];

    /// <summary>Returns whether a signal that has the name of a type is of that type.</summary>
    public static bool Is(SignalWorkflow signal, Type type) => IdentityOf(type).Accepts(signal.Value);

    /// <summary>Returns the types that a wait accepts, by name. Users type those names, so letter case is ignored.</summary>
    /// <exception cref="InvalidOperationException">Two of them have the same name.</exception>
    public static IReadOnlyDictionary<string, Type> AcceptedAs(Type awaited) => Known.GetOrAdd(awaited, Find);

    /// <summary>Returns the names of the signals that the code of a workflow's own class waits for.</summary>
    public static IReadOnlyList<string> AwaitedBy(Type workflow) => Awaited.GetOrAdd(workflow, static workflow =>
    [
        .. workflow.GetMethods().Where(method => method.Name == nameof(Workflow<,>.RunAsync))
            .SelectMany(WorkflowData.UsedMembers.Of)
            .OfType<MethodInfo>()
            .Where(used => used.DeclaringType == typeof(WorkflowContext))
            .Where(used => used.Name is nameof(WorkflowContext.WaitForSignal) or nameof(WorkflowContext.WaitForKeyedSignal))
            .SelectMany(wait => ClassesOf(wait.GetGenericArguments()[0]))
            .Select(NameOf),
    ]);

    static IEnumerable<Type> ClassesOf(Type awaited)
    {
        var derived = awaited.IsSealed ? [] : awaited.Assembly.GetTypes().Where(awaited.IsAssignableFrom);
        var primary = derived.Union([awaited]).Where(type => type is { IsAbstract: false, ContainsGenericParameters: false }).ToList();
        if (awaited.IsSealed || awaited.ContainsGenericParameters || TypeRules.IsFramework(awaited)) return primary;

        // A history has only the signal's name. The awaited type's assembly wins it, and any other ambiguous signal stays in the inbox.
        var names = primary.Select(NameOf).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var others = new TypeNames(awaited).All().GroupBy(NameOf, StringComparer.OrdinalIgnoreCase);
        return primary.Concat(others.Where(named => !names.Contains(named.Key) && named.Count() == 1).Select(named => named.First()));
    }

    static SignalIdentity IdentityOf(Type type) => Identities.GetOrAdd(type, static type => new SignalIdentity(type));

    static SortedDictionary<string, Type> Find(Type awaited)
    {
        var accepted = new SortedDictionary<string, Type>(StringComparer.OrdinalIgnoreCase);
        foreach (var type in ClassesOf(awaited))
        {
            if (!accepted.TryAdd(NameOf(type), type))
                throw new InvalidOperationException($"The signals {type} and {accepted[NameOf(type)]} have the same name. Add [WireName] to one.");
        }

        return accepted.Count > 0
            ? accepted
            : throw new InvalidOperationException($"No signal can be a {awaited}, because the application has no class of that type.");
    }
}
