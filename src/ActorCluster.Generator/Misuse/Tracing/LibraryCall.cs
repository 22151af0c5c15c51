using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Misuse.Tracing;

/// <summary>
/// Traces one call of a method whose code is unknown. Collections, LINQ and tasks never clone, so their signatures show where objects go: what
/// enters as a <c>T</c> comes out wherever <c>T</c> appears. Any other method returns a new object.
/// </summary>
sealed class LibraryCall(TracedMemory memory, IMethodSymbol method, Func<TracedValue, TracedValue[], TracedValue> invoke)
{
    const string MemoryCache = "Microsoft.Extensions.Caching.Memory.CacheExtensions";

    static readonly string[] ContainerNamespaces = ["System.Collections", "System.Linq", "System.Threading.Tasks", "Google.Protobuf.Collections"];
    static readonly string[] Removals = ["Remove", "TryRemove", "Clear", "Dequeue", "TryDequeue", "Pop", "TryPop", "ExceptWith", "IntersectWith"];
    static readonly string[] Additions = ["Add", "TryAdd", "Insert", "Enqueue", "Push", "UnionWith", ".ctor"];

    readonly IMethodSymbol _definition = method.OriginalDefinition;
    readonly Dictionary<ISymbol, TracedValue> _flows = new(SymbolEqualityComparer.Default);

    public static bool IsContainer(INamedTypeSymbol type)
    {
        var name = SymbolRules.NameOf(type);
        return name is "System.Array" or "System.Nullable"
            || GrainSymbols.IsDurableCollection(type)
            || Array.Exists(ContainerNamespaces, prefix => name.StartsWith(prefix, StringComparison.Ordinal));
    }

    public static bool IsEntry(ITypeSymbol? type) => SymbolRules.NameOf(type) == "System.Collections.Generic.KeyValuePair";

    /// <summary>Returns the result, and replaces the arguments of output parameters.</summary>
    public TracedValue Trace(TracedValue target, TracedValue[] arguments)
    {
        if (SymbolRules.NameOf(method.ContainingType) == MemoryCache) return TraceCache(arguments);

        // The collections of protobuf clone their elements.
        if (!IsContainer(method.ContainingType) || method.Name == "Clone") return TraceOpaque(target, arguments);
        if (method.Name is "Cast" or "OfType") return arguments.FirstOrDefault() ?? target;

        var ownType = _definition.ContainingType;
        foreach (var parameter in _definition.Parameters) Enter(parameter.Type, arguments[parameter.Ordinal]);
        var added = ElementTypeOf(ownType) is { } elementType ? Produce(elementType) : TracedValue.None;
        Enter(ownType, target);
        InvokeDelegates(arguments);

        foreach (var output in _definition.Parameters.Where(parameter => parameter.RefKind == RefKind.Out))
            arguments[output.Ordinal] = Produce(output.Type);
        var result = Produce(_definition.ReturnType);
        if (IsDeferredQuery(arguments.FirstOrDefault(), target))
            foreach (var query in result.Objects) query.IsQuery = true;

        if (ownType.ContainingNamespace.Name == "Immutable") return result;
        if (IsOneOf(Additions)) memory.AddElements(target, added);
        if (method.Name == "GetOrAdd") memory.AddElements(target, result);
        // The removed element is unknown, so none that the code has read counts as an element any longer.
        if (IsOneOf(Removals)) memory.Write(target, TracedMemory.Element, TracedValue.Of(new(memory.Turn) { IsLoaded = true }));
        return result;
    }

    /// <summary>The interface of the cache has no type parameter, so the objects that enter any of its methods can leave all of them.</summary>
    TracedValue TraceCache(TracedValue[] arguments)
    {
        if (_definition.TypeParameters.FirstOrDefault() is not { } item) return memory.Read(arguments[0], TracedMemory.Element);
        foreach (var parameter in _definition.Parameters) Enter(parameter.Type, arguments[parameter.Ordinal]);
        InvokeDelegates(arguments);
        var cached = memory.Read(arguments[0], TracedMemory.Element);
        memory.AddElements(arguments[0], Produce(item));
        if (method.Name != "Set") Enter(item, cached);
        foreach (var output in _definition.Parameters.Where(parameter => parameter.RefKind == RefKind.Out))
            arguments[output.Ordinal] = Produce(output.Type);
        return Produce(_definition.ReturnType);
    }

    TracedValue TraceOpaque(TracedValue target, TracedValue[] arguments)
    {
        InvokeDelegates(arguments);
        return TracedValue.Of(new(memory.Turn) { Originals = TracedValue.AnyOf(arguments.Prepend(target)) });
    }

    bool IsOneOf(string[] prefixes) => Array.Exists(prefixes, prefix => method.Name.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>A query over a part of the state keeps that part. Any other query finds its objects when it is enumerated.</summary>
    bool IsDeferredQuery(TracedValue? firstArgument, TracedValue target)
    {
        if (_definition.ReturnType.Name is not ("IEnumerable" or "IOrderedEnumerable")) return false;
        var source = method.IsStatic ? firstArgument ?? TracedValue.None : target;
        return source.Objects.Any(traced => traced.IsQuery || traced.StoreName is not null) || !memory.ReachesStoredData(source);
    }

    void InvokeDelegates(TracedValue[] arguments)
    {
        foreach (var parameter in _definition.Parameters)
        {
            if (parameter.Type is not INamedTypeSymbol { DelegateInvokeMethod: { } signature }) continue;
            var returned = invoke(arguments[parameter.Ordinal], [.. signature.Parameters.Select(input => Produce(input.Type))]);
            Enter(signature.ReturnType, returned);
        }
    }

    void Enter(ITypeSymbol type, TracedValue value)
    {
        if (type is ITypeParameterSymbol) _flows[type] = Produce(type).Or(value);
        else if (ElementTypeOf(type) is { } element) Enter(element, IsEntry(type) ? value : memory.Read(value, TracedMemory.Element));
    }

    TracedValue Produce(ITypeSymbol type)
    {
        if (type is ITypeParameterSymbol) return _flows.TryGetValue(type, out var entered) ? entered : TracedValue.None;
        if (ElementTypeOf(type) is not { } element) return TracedValue.None;
        return IsEntry(type) ? Produce(element) : memory.NewCollection(Produce(element));
    }

    /// <summary>The last type argument is the element of a collection, the value of a dictionary, and the result of a task.</summary>
    public static ITypeSymbol? ElementTypeOf(ITypeSymbol type) => type switch
    {
        IArrayTypeSymbol array => array.ElementType,
        INamedTypeSymbol { TypeKind: not TypeKind.Delegate, IsTupleType: false } named => named.TypeArguments.LastOrDefault(),
        _ => null,
    };
}
