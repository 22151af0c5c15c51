using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse.OldCopies;

/// <summary>Finds the code of the functions that a project declares.</summary>
sealed class SourceBodies(Compilation compilation, CancellationToken ct)
{
    readonly Dictionary<ISymbol, IOperation?> _bodies = new(SymbolEqualityComparer.Default);
    readonly Dictionary<SyntaxTree, SemanticModel> _models = [];

    /// <summary>Returns the symbol to which the body of a function refers.</summary>
    public static IMethodSymbol DeclarationOf(IMethodSymbol function) =>
        function.OriginalDefinition.PartialImplementationPart ?? function.OriginalDefinition;

    public void Add(IAnonymousFunctionOperation lambda) => _bodies[lambda.Symbol] = lambda.Body;

    /// <summary>Returns null for a function of another assembly, an abstract one, and the accessor of an auto-property.</summary>
    public IOperation? Of(IMethodSymbol? function)
    {
        if (function is null) return null;
        var declared = DeclarationOf(function);
        if (!_bodies.TryGetValue(declared, out var body)) _bodies[declared] = body = Bind(declared);
        return body;
    }

    IOperation? Bind(IMethodSymbol function)
    {
        var syntax = function.DeclaringSyntaxReferences.FirstOrDefault()?.GetSyntax(ct);
        var isFunction = syntax
            is BaseMethodDeclarationSyntax or AccessorDeclarationSyntax or ArrowExpressionClauseSyntax or LocalFunctionStatementSyntax;
        if (!isFunction || !compilation.ContainsSyntaxTree(syntax!.SyntaxTree)) return null;

        var tree = syntax.SyntaxTree;
#pragma warning disable RS1030 // The methods of a state are in other files. The alternative is to keep the operations of the whole project.
        if (!_models.TryGetValue(tree, out var model)) _models[tree] = model = compilation.GetSemanticModel(tree);
#pragma warning restore RS1030
        var operation = model.GetOperation(syntax, ct);
        return operation is ILocalFunctionOperation local ? local.Body : operation;
    }
}
