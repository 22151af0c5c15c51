using System.Collections.Concurrent;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Misuse.Tracing;

/// <summary>Finds the code behind an interface or an abstract class of the project, such as that of an injected service. It is thread-safe.</summary>
sealed class Implementations(Compilation compilation)
{
    readonly ConcurrentDictionary<ISymbol, List<ISymbol>> _known = new(SymbolEqualityComparer.Default);
    readonly Lazy<ILookup<ISymbol, INamedTypeSymbol>> _byBase = new(() => IndexByBase(compilation.Assembly));
    int _examinedTypes;

    public int ExaminedTypes => _examinedTypes;

    /// <summary>Returns the implementations of an abstract member in the project, or the member itself if it has none.</summary>
    public List<T> Of<T>(T member)
        where T : class, ISymbol
    {
        // The runtime or a library can implement its own interfaces too.
        if (!member.IsAbstract || member.DeclaringSyntaxReferences.IsEmpty) return [member];

        var found = _known.GetOrAdd(member, Find);
        return found.Count == 0 ? [member] : [.. found.OfType<T>()];
    }

    /// <summary>Returns the concrete types of the project that derive from a class or implement an interface, with any type arguments.</summary>
    public IEnumerable<INamedTypeSymbol> TypesDerivedFrom(INamedTypeSymbol type) => _byBase.Value[type.OriginalDefinition];

    static ILookup<ISymbol, INamedTypeSymbol> IndexByBase(IAssemblySymbol assembly)
    {
        var pairs =
            from type in TypesIn(assembly.GlobalNamespace)
            where !type.IsAbstract
            let bases = SymbolRules.Hierarchy(type).Concat(type.AllInterfaces).Select(level => level.OriginalDefinition)
            from level in bases.Distinct<ISymbol>(SymbolEqualityComparer.Default)
            select (Base: level, Type: type);
        return pairs.ToLookup(pair => pair.Base, pair => pair.Type, (IEqualityComparer<ISymbol>)SymbolEqualityComparer.Default);
    }

    List<ISymbol> Find(ISymbol declared)
    {
        var candidates = TypesDerivedFrom(declared.ContainingType).ToList();
        Interlocked.Add(ref _examinedTypes, candidates.Count);
        var found = candidates
            .Where(type => MayServe(type, declared.ContainingType))
            .SelectMany(type => ImplementationsIn(type, declared))
            .Select(member => member.OriginalDefinition)
            .Distinct(SymbolEqualityComparer.Default)
            .ToList();

        // A call of a grain passes copies.
        return found.Exists(member => GrainSymbols.IsGrainClass(member.ContainingType)) ? [] : found;
    }

    /// <summary>An <c>IHandler&lt;Invoice&gt;</c> does not serve a call of <c>IHandler&lt;Order&gt;</c>, but a generic class may.</summary>
    bool MayServe(INamedTypeSymbol type, INamedTypeSymbol contract) => type.IsGenericType
        || contract.TypeArguments.Any(argument => argument is ITypeParameterSymbol)
        || compilation.HasImplicitConversion(type, contract);

    public static IEnumerable<ISymbol> ImplementationsIn(INamedTypeSymbol type, ISymbol declared)
    {
        if (declared.ContainingType.TypeKind != TypeKind.Interface)
            return SymbolRules.Hierarchy(type).SelectMany(level => level.GetMembers(declared.Name)).Where(member => Overrides(member, declared));

        return type.AllInterfaces
            .SelectMany(contract => contract.GetMembers(declared.Name))
            .Where(member => Is(member, declared))
            .Select(type.FindImplementationForInterfaceMember)
            .OfType<ISymbol>();
    }

    public static bool Overrides(ISymbol candidate, ISymbol member)
    {
        var overridden = (candidate as IMethodSymbol)?.OverriddenMethod ?? (ISymbol?)(candidate as IPropertySymbol)?.OverriddenProperty;
        return overridden is not null && (Is(overridden, member) || Overrides(overridden, member));
    }

    static bool Is(ISymbol one, ISymbol other) => SymbolEqualityComparer.Default.Equals(one.OriginalDefinition, other.OriginalDefinition);

    static IEnumerable<INamedTypeSymbol> TypesIn(INamespaceOrTypeSymbol container) => container switch
    {
        INamedTypeSymbol type => type.GetTypeMembers().SelectMany(TypesIn).Append(type),
        _ => container.GetMembers().OfType<INamespaceOrTypeSymbol>().SelectMany(TypesIn),
    };
}
