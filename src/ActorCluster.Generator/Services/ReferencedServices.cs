using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace ActorCluster.Generator.Services;

/// <summary>
/// Finds the services that a project implements and a referenced project declares. A contracts project cannot contain their base classes, because
/// it does not reference the server.
/// </summary>
static class ReferencedServices
{
    const string Suffix = "Base";

    public static bool IsCandidate(SyntaxNode node) => NameOf(node) is not null;

    /// <summary>Returns <c>Cart</c> for the base type <c>CartBase&lt;TState&gt;</c>, or null if that type already exists.</summary>
    public static string? ReadMissingBase(GeneratorSyntaxContext context, CancellationToken ct) =>
        context.SemanticModel.GetSymbolInfo(((BaseTypeSyntax)context.Node).Type, ct).Symbol is null ? NameOf(context.Node) : null;

    /// <summary>Describes the referenced services that have a name and no base class, from the code that was generated for their callers.</summary>
    public static IEnumerable<Service> Find(string name, Compilation compilation) =>
        from assembly in compilation.SourceModule.ReferencedAssemblySymbols
        where assembly.TypeNames.Contains(name + "Methods")
        from scope in NamespacesOf(assembly.GlobalNamespace)
        where scope.GetTypeMembers(name + Suffix, arity: 1).IsEmpty
        from type in scope.GetTypeMembers(name + "Methods", arity: 0)
        let methods = MethodsOf(type)
        where methods.Count > 0 && compilation.IsSymbolAccessibleWithin(type, compilation.Assembly)
        let prefix = scope.IsGlobalNamespace ? "" : scope.ToDisplayString()
        select new Service(
            prefix, name, $"{prefix}.{name}".TrimStart('.').Replace("@", ""), type.DeclaredAccessibility == Accessibility.Public,
            IsDeprecated: false, Comment: "", IsHosted: true, methods, Items<Problem>.None)
        { IsReferenced = true };

    static Items<ServiceMethod> MethodsOf(INamedTypeSymbol type) =>
        (from field in type.GetMembers().OfType<IFieldSymbol>()
         where field.Type is INamedTypeSymbol { Name: "GrainMethod", Arity: 2, ContainingNamespace.Name: "ActorCluster" }
         let messages = ((INamedTypeSymbol)field.Type).TypeArguments.Select(t => t.ToDisplayString(SymbolDisplayFormat.FullyQualifiedFormat)).ToList()
         select new ServiceMethod(field.Name, field.Name, messages[0], messages[1], IsReadOnly: false, IsDeprecated: false, Comment: "")).ToItems();

    static IEnumerable<INamespaceSymbol> NamespacesOf(INamespaceSymbol scope) => scope.GetNamespaceMembers().SelectMany(NamespacesOf).Prepend(scope);

    static string? NameOf(SyntaxNode node)
    {
        var type = (node as BaseTypeSyntax)?.Type;
        var last = (type as QualifiedNameSyntax)?.Right ?? (type as AliasQualifiedNameSyntax)?.Name ?? type;
        return last is GenericNameSyntax { Arity: 1, Identifier.ValueText: var name } && name.EndsWith(Suffix, StringComparison.Ordinal)
            ? name.Substring(0, name.Length - Suffix.Length)
            : null;
    }
}
