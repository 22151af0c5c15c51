using System.Reflection;
using System.Runtime.CompilerServices;

namespace ActorCluster;

/// <summary>Describes the code that was generated for a grain interface.</summary>
/// <param name="contract">The grain interface.</param>
/// <param name="reference">The generated <see cref="IGrainReference{TInterface}"/> type.</param>
/// <param name="kind">The kind of the interface's grains.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
[AttributeUsage(AttributeTargets.Assembly, AllowMultiple = true)]
public sealed class GrainInterfaceAttribute(Type contract, Type reference, string kind) : Attribute
{
    /// <summary>Reflection creates all attributes of an assembly for each lookup, so a node's start would be quadratic in its interfaces.</summary>
    static readonly ConditionalWeakTable<Assembly, GrainInterfaceAttribute[]> OfAssembly = [];

    /// <summary>Describes an interface that code cannot name, because it is obsolete as an error.</summary>
    public GrainInterfaceAttribute(Type reference, string kind) : this(ContractOf(reference), reference, kind)
    {
    }

    /// <summary>Gets the grain interface.</summary>
    public Type Contract { get; } = contract;

    /// <summary>Gets the generated class of its references.</summary>
    public Type Reference { get; } = reference;

    /// <summary>Gets the kind that the interface calls by default.</summary>
    public string Kind { get; } = kind;

    /// <summary>Returns the declaration of the interface that a generated class is for, which is the one that inherits the most.</summary>
    internal static Type ContractOf(Type reference)
    {
        var contract = reference.GetInterfaces().MaxBy(implemented => implemented.GetInterfaces().Length)!;
        return contract.IsGenericType ? contract.GetGenericTypeDefinition() : contract;
    }

    /// <summary>Returns the description of an interface, with its type arguments applied, or null if no code was generated for it.</summary>
    internal static GrainInterfaceAttribute? Of(Type contract)
    {
        var declared = contract.IsGenericType ? contract.GetGenericTypeDefinition() : contract;
        var all = Serialization.HotReload.Generation == 0 ? OfAssembly.GetValue(contract.Assembly, ReadAll) : ReadAll(contract.Assembly);
        var found = Array.Find(all, generated => generated.Contract == declared);
        return found is null || !contract.IsGenericType || contract.ContainsGenericParameters
            ? found
            : new(contract, found.Reference.MakeGenericType(contract.GenericTypeArguments), found.Kind + GenericGrains.SuffixOf(contract));
    }

    static GrainInterfaceAttribute[] ReadAll(Assembly assembly) => [.. assembly.GetCustomAttributes<GrainInterfaceAttribute>()];
}

/// <summary>A generated reference to a grain that implements an interface. Its type also describes the interface's methods.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IGrainReference<TInterface>
{
    /// <summary>Registers all methods of the interface with their host.</summary>
    static abstract void AddMethods(IGrainMethods<TInterface> methods);
}

/// <summary>Collects the methods of a grain interface.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IGrainMethods<TInterface>
{
    /// <param name="method">The method descriptor.</param>
    /// <param name="name">The method's name in the interface.</param>
    /// <param name="call">Invokes the method on a grain.</param>
    void Add<TMessage, TReply>(GrainMethod<TMessage, TReply> method, string name, Func<TInterface, TMessage, CancellationToken, Task<TReply>> call);

    /// <inheritdoc cref="Add"/>
    void AddStream<TMessage, TItem>(
        GrainStreamMethod<TMessage, TItem> method, string name, Func<TInterface, TMessage, CancellationToken, IAsyncEnumerable<TItem>> call) =>
        throw new NotSupportedException($"{GetType().Name} does not support streams");
}
