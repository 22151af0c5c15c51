using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace ActorCluster.Generator.Contracts;

/// <summary>Finds the types that a project stores in tables. The name of a table is often not a constant, so an item has its type's name.</summary>
sealed class TableItems(Compilation compilation, TypeCatalog types, CancellationToken ct)
{
    static readonly string[] Names = ["Table", "TableShape", "Of", "CreateAsync", "EnsureAsync", "AddTable"];

    public List<Entry> Read() =>
    [
        .. compilation.SyntaxTrees.SelectMany(UsedIn).OfType<INamedTypeSymbol>().Where(TopicEvents.IsApplicationType)
            .GroupBy(TypeCatalog.FullName, (name, same) => Describe(name, same.First())),
    ];

    Entry Describe(string name, INamedTypeSymbol type) => new("item", name, types.Describe(type, JsonStyle.Of(type)), type);

    IEnumerable<ITypeSymbol?> UsedIn(SyntaxTree tree)
    {
        var model = compilation.GetSemanticModel(tree);
        return
            from name in tree.GetRoot(ct).DescendantNodes().OfType<GenericNameSyntax>()
            where name.Arity == 1 && Names.Contains(name.Identifier.ValueText) && BelongsToTables(model.GetSymbolInfo(name, ct).Symbol)
            select model.GetTypeInfo(name.TypeArgumentList.Arguments[0], ct).Type;
    }

    static bool BelongsToTables(ISymbol? symbol) => symbol is not null
        && (SymbolNames.NamespaceOf(symbol) == "ActorCluster.Tables.Typed" || symbol.ContainingType?.Name == "ActorClusterTables");
}
