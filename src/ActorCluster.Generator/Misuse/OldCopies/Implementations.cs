using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Misuse.OldCopies;

/// <summary>Finds the code behind an interface or an abstract class of the project, such as that of an injected service.</summary>
sealed class Implementations(Compilation compilation)
{
    readonly Dictionary<ISymbol, List<ISymbol>> _known = new(SymbolEqualityComparer.Default);

    /// <summary>Returns the implementations of an abstract member in the project, or the member itself if it has none.</summary>
    public List<T> Of<T>(T member)
        where T : class, ISymbol
    {
        // The runtime or a library can implement its own interfaces too.
        if (!member.IsAbstract || member.DeclaringSyntaxReferences.IsEmpty) return [member];

        if (!_known.TryGetValue(member, out var found)) _known[member] = found = Find(member);
        return found.Count == 0 ? [member] : [.. found.OfType<T>()];
    }

    List<ISymbol> Find(ISymbol declared)
    {
        var found = TypesIn(compilation.Assembly.GlobalNamespace)
            .Where(type => !type.IsAbstract && MayServe(type, declared.ContainingType))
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

    static IEnumerable<ISymbol> ImplementationsIn(INamedTypeSymbol type, ISymbol declared)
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
