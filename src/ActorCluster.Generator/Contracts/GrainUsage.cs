using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Contracts;

/// <summary>A call that registers or configures a kind. A part that it does not give as a constant is null.</summary>
sealed record Registration(INamedTypeSymbol? Class, string? Kind, uint? StateVersion);

/// <summary>Finds the parts of a contract that are in calls instead of declarations: registrations and durable collections.</summary>
sealed class GrainUsage(Compilation compilation, CancellationToken ct)
{
    public IEnumerable<Registration> Registrations() =>
        from tree in compilation.SyntaxTrees
        from call in Calls(tree.GetRoot(ct), "AddGrain", "Add", "Configure")
        where SymbolRules.NameOf(call.TargetMethod.ContainingType) is "ActorCluster.GrainServices" or "ActorCluster.Grains.GrainKinds"
        let created = Argument(call, "make").Descendants().OfType<IObjectCreationOperation>().FirstOrDefault()?.Type
        select new Registration(
            (call.TargetMethod.TypeArguments.FirstOrDefault() ?? created) as INamedTypeSymbol,
            Argument(call, "kind")?.ConstantValue.Value as string,
            StateVersionIn(Argument(call, "options")));

    /// <summary>Returns the collections that the code of a class opens by a constant name.</summary>
    public IEnumerable<(string Name, IInvocationOperation Call)> CollectionsOf(INamedTypeSymbol type) =>
        from declaration in DeclarationsOf(type)
        from call in Calls(declaration, "GetDictionary", "GetList", "GetQueue")
        let name = Argument(call, "name")?.ConstantValue.Value as string
        where name is not null && SymbolRules.NameOf(call.TargetMethod.ContainingType) == "ActorCluster.Grains.ReplicatedGrain"
        select (name, call);

    public static string? NameOf(InvocationExpressionSyntax call) =>
        (((call.Expression as MemberAccessExpressionSyntax)?.Name ?? call.Expression) as SimpleNameSyntax)?.Identifier.ValueText;

    /// <summary>Reads the version from an initializer, which can be in the declaration of a variable, a property or a method.</summary>
    uint? StateVersionIn(IOperation? options)
    {
        var versions =
            from scope in ScopesOf(options)
            from assignment in scope.DescendantNodes().OfType<AssignmentExpressionSyntax>()
            where assignment.Left is IdentifierNameSyntax { Identifier.ValueText: "StateVersion" }
            let operation = compilation.GetSemanticModel(scope.SyntaxTree).GetOperation(assignment, ct) as IAssignmentOperation
            select operation?.Value.ConstantValue.Value as uint?;
        return versions.Take(1).Append(MigratedVersionIn(options)).Max();
    }

    /// <summary>Returns the version to which the last <c>MigrateFrom</c> step converts.</summary>
    uint? MigratedVersionIn(IOperation? options) => ScopesOf(options).SelectMany(scope => Calls(scope, "MigrateFrom"))
        .Max(step => (Argument(step, "version")?.ConstantValue.Value as uint?) + 1);

    IEnumerable<SyntaxNode> ScopesOf(IOperation? options) =>
        options is null || options.Parent is IArgumentOperation { ArgumentKind: ArgumentKind.DefaultValue }
            ? []
            : DeclarationsOf(options.SemanticModel!.GetSymbolInfo(options.Syntax, ct).Symbol).Prepend(options.Syntax);

    IEnumerable<SyntaxNode> DeclarationsOf(ISymbol? symbol) => (symbol?.DeclaringSyntaxReferences ?? [])
        .Where(reference => compilation.ContainsSyntaxTree(reference.SyntaxTree)).Select(reference => reference.GetSyntax(ct));

    IEnumerable<IInvocationOperation> Calls(SyntaxNode scope, params string[] names)
    {
        var model = compilation.GetSemanticModel(scope.SyntaxTree);
        return scope.DescendantNodesAndSelf().OfType<InvocationExpressionSyntax>()
            .Where(call => names.Contains(NameOf(call)))
            .Select(call => model.GetOperation(call, ct)).OfType<IInvocationOperation>();
    }

    static IOperation? Argument(IInvocationOperation call, string name) => call.Arguments.FirstOrDefault(a => a.Parameter?.Name == name)?.Value;
}
