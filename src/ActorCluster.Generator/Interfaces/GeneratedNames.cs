using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace ActorCluster.Generator.Interfaces;

/// <summary>Names the code that is generated for a grain interface. A name that the application uses gets trailing underscores.</summary>
static class GeneratedNames
{
    /// <summary>Names the reference class, which must neither hide an imported type nor have a method of its own name.</summary>
    public static string ReferenceClass(INamedTypeSymbol type, GeneratorSyntaxContext declaration) => FirstFree(
        WireNames.WithoutPrefix(type.Name) + "Reference",
        name => InterfaceReader.MembersOf(type).Any(member => member.Name == name)
            || declaration.SemanticModel.LookupNamespacesAndTypes(declaration.Node.SpanStart, name: name).Any(other => Conflicts(other, type.Arity)));

    /// <summary>Names the class of the extension method. Compiled callers bind to it, so only a duplicate declaration changes it.</summary>
    public static string ExtensionClass(INamedTypeSymbol type) => FirstFree(
        WireNames.WithoutPrefix(type.Name) + "Grains" + (type.Arity > 0 ? $"_{type.Arity}" : ""),
        name => type.ContainingNamespace.GetMembers(name).Any(other => Conflicts(other, arity: 0)));

    /// <summary>Returns an identifier as C# source.</summary>
    public static string Escaped(string name) => SyntaxFacts.GetKeywordKind(name) == SyntaxKind.None ? name : "@" + name;

    /// <summary>Removes the escapes of keywords, which are valid neither in file names nor in wire names.</summary>
    public static string Unescaped(string source) => source.Replace("@", "");

    static bool Conflicts(ISymbol other, int arity) => other is INamedTypeSymbol type
        ? type.Arity == arity && SymbolRules.NameOf(type.BaseType) != "ActorCluster.GrainReferenceBase"
        : arity == 0;

    static string FirstFree(string name, Func<string, bool> isTaken) => isTaken(name) ? FirstFree(name + "_", isTaken) : name;
}
