using System.Collections.Concurrent;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator;

/// <summary>Finds the code of the functions that a project declares. This class is thread-safe.</summary>
sealed class SourceBodies(Compilation compilation, CancellationToken ct = default)
{
    readonly ConcurrentDictionary<ISymbol, IOperation?> _bodies = new(SymbolEqualityComparer.Default);
    readonly ConcurrentDictionary<ISymbol, List<IOperation>> _initializers = new(SymbolEqualityComparer.Default);
    readonly ConcurrentDictionary<SyntaxTree, SemanticModel> _models = [];

    public int BoundFunctions => _bodies.Count;

    /// <summary>Returns the symbol to which the body of a function refers.</summary>
    public static IMethodSymbol DeclarationOf(IMethodSymbol function) =>
        function.OriginalDefinition.PartialImplementationPart ?? function.OriginalDefinition;

    public void Add(IAnonymousFunctionOperation lambda) => _bodies[lambda.Symbol] = lambda.Body;

    /// <summary>Returns null for a function of another assembly, an abstract one, and the accessor of an auto-property.</summary>
    public IOperation? Of(IMethodSymbol? function)
    {
        if (function is null) return null;
        var declared = DeclarationOf(function);
        return _bodies.TryGetValue(declared, out var body) ? body : _bodies.GetOrAdd(declared, Bind(declared));
    }

    /// <summary>Returns the code of a primary constructor, which only calls the base class, or null for any other function.</summary>
    public IOperation? OfPrimaryConstructor(IMethodSymbol? function) =>
        function?.DeclaringSyntaxReferences.FirstOrDefault()?.GetSyntax(ct) is TypeDeclarationSyntax type ? OperationOf(type) : null;

    /// <summary>Returns the initializers of a type's instance members, and the call of its primary constructor to the base class.</summary>
    public List<IOperation> InitializersOf(INamedTypeSymbol type) => _initializers.GetOrAdd(type.OriginalDefinition, _ =>
    [
        .. type.GetMembers().Where(member => member is IFieldSymbol or IPropertySymbol && !member.IsStatic).Append(type).SelectMany(InitializersIn),
    ]);

    /// <summary>Returns the initializers in the declarations of one symbol.</summary>
    public IEnumerable<IOperation> InitializersIn(ISymbol symbol) =>
        from declaration in symbol.DeclaringSyntaxReferences
        let operation = InitializerIn(declaration.GetSyntax(ct)) is { } initializer ? OperationOf(initializer) : null
        where operation is not null
        select operation;

    static SyntaxNode? InitializerIn(SyntaxNode declaration) => declaration switch
    {
        VariableDeclaratorSyntax field => field.Initializer,
        PropertyDeclarationSyntax property => property.Initializer,
        TypeDeclarationSyntax type => type.BaseList?.Types.FirstOrDefault() as PrimaryConstructorBaseTypeSyntax,
        _ => null,
    };

    IOperation? Bind(IMethodSymbol function)
    {
        var syntax = function.DeclaringSyntaxReferences.FirstOrDefault()?.GetSyntax(ct);
        var isFunction = syntax
            is BaseMethodDeclarationSyntax or AccessorDeclarationSyntax or ArrowExpressionClauseSyntax or LocalFunctionStatementSyntax;
        var operation = isFunction ? OperationOf(syntax!) : null;
        return operation is ILocalFunctionOperation local ? local.Body : operation;
    }

    IOperation? OperationOf(SyntaxNode syntax)
    {
        if (!compilation.ContainsSyntaxTree(syntax.SyntaxTree)) return null;
#pragma warning disable RS1030 // The methods of a state are in other files. The alternative is to keep the operations of the whole project.
        return _models.GetOrAdd(syntax.SyntaxTree, tree => compilation.GetSemanticModel(tree)).GetOperation(syntax, ct);
#pragma warning restore RS1030
    }
}
