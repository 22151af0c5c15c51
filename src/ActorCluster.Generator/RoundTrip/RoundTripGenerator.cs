using ActorCluster.Generator.Interfaces;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace ActorCluster.Generator.RoundTrip;

/// <summary>
/// Reports the members of states, arguments, replies and table items that do not survive serialization. It generates no code. It is not an analyzer,
/// because many builds turn analyzers off.
/// </summary>
[Generator(LanguageNames.CSharp)]
public sealed class RoundTripGenerator : IIncrementalGenerator
{
    public void Initialize(IncrementalGeneratorInitializationContext context)
    {
        var diagnostics = context.SyntaxProvider.CreateSyntaxProvider(static (node, _) => MayBeRoot(node), Check).Collect();
        var registered = context.SyntaxProvider.CreateSyntaxProvider(static (node, _) => IsRegistration(node), RegisteredType).Collect();
        context.RegisterSourceOutput(diagnostics.Combine(registered), static (output, found) =>
        {
            var remaining = found.Left.SelectMany(list => list)
                .Where(diagnostic => !diagnostic.Properties[ShapeChecker.TypesKey]!.Split('|').Intersect(found.Right).Any());
            // One member is often reachable from several roots.
            foreach (var same in remaining.GroupBy(diagnostic => (diagnostic.Location, diagnostic.Properties[ShapeChecker.MemberKey])))
                output.ReportDiagnostic(same.OrderByDescending(diagnostic => diagnostic.Severity).First());
        });
    }

    static bool IsRegistration(SyntaxNode node) =>
        node is InvocationExpressionSyntax { Expression: MemberAccessExpressionSyntax access, ArgumentList.Arguments.Count: 1 }
        && access.Name.Identifier.ValueText == "Register"
        && access.Expression.GetLastToken().ValueText == "GrainJson";

    static string RegisteredType(GeneratorSyntaxContext found, CancellationToken ct)
    {
        var call = (InvocationExpressionSyntax)found.Node;
        var named = (found.SemanticModel.GetSymbolInfo(call, ct).Symbol as IMethodSymbol)?.TypeArguments.FirstOrDefault();
        var converter = found.SemanticModel.GetTypeInfo(call.ArgumentList.Arguments[0].Expression, ct).Type;
        return SymbolRules.NameOf(named ?? ShapeChecker.ConvertedBy(converter));
    }

    static bool MayBeRoot(SyntaxNode node) =>
        node is ClassDeclarationSyntax { BaseList: not null } or InterfaceDeclarationSyntax { BaseList: not null }
        or GenericNameSyntax { Identifier.ValueText: "Table" or "TableShape" or "Of" or "CreateAsync", TypeArgumentList.Arguments.Count: 1 }
        or GenericNameSyntax { Parent.Parent: GenericNameSyntax { Identifier.ValueText: "AddGrain" } };

    static List<Diagnostic> Check(GeneratorSyntaxContext found, CancellationToken ct)
    {
        var model = found.SemanticModel;
        if (found.Node.Parent?.Parent is GenericNameSyntax { Identifier.ValueText: "AddGrain" })
            return model.GetTypeInfo(found.Node, ct).Type is INamedTypeSymbol constructed ? CheckType(constructed, found.Node.GetLocation()) : [];
        if (found.Node is GenericNameSyntax name)
        {
            // The converters of an ItemMapper are unknown at compile time, so nothing about a table item is certain.
            var checker = new ShapeChecker(model.Compilation, null, ct);
            if (model.GetSymbolInfo(name, ct).Symbol?.ContainingNamespace?.ToDisplayString() == "ActorCluster.Tables.Typed"
                && model.GetTypeInfo(name.TypeArgumentList.Arguments[0], ct).Type is { SpecialType: SpecialType.None } item)
            {
                checker.Check(item, new Place(item.Name, name.GetLocation(), IsCertain: false));
            }

            return checker.Diagnostics;
        }

        return model.GetDeclaredSymbol(found.Node, ct) is INamedTypeSymbol type ? CheckType(type, type.Locations[0]) : [];

        // The type arguments of a generic interface are known only where a class implements it.
        List<Diagnostic> CheckType(INamedTypeSymbol root, Location location) =>
        [
            .. root.AllInterfaces.Where(i => root.TypeKind == TypeKind.Class && i.IsGenericType && InterfaceReader.IsGrainInterface(i)).Prepend(root)
                .SelectMany(part => CheckGrain(part, location, new ShapeChecker(model.Compilation, part, ct))),
        ];
    }

    static List<Diagnostic> CheckGrain(INamedTypeSymbol type, Location location, ShapeChecker checker)
    {
        if (SymbolRules.Hierarchy(type).FirstOrDefault(
            level => SymbolRules.NameOf(level) == "ActorCluster.Grains.Grain" && level.Arity == 1) is { } grain)
        {
            // A class that derives from an abstract one can still name a context with converters.
            checker.Check(grain.TypeArguments[0], new Place(grain.TypeArguments[0].Name, location, IsCertain: !type.IsAbstract));
        }
        else if (type.TypeKind == TypeKind.Interface
            && (SymbolRules.IsAssignableTo(type, "ActorCluster.IGrain") || SymbolRules.IsAssignableTo(type, "ActorCluster.IGrainObserver")))
        {
            foreach (var method in InterfaceReader.MembersOf(type).OfType<IMethodSymbol>())
            {
                var name = $"{type.Name}.{method.Name}";
                foreach (var parameter in method.Parameters.Where(p => SymbolRules.NameOf(p.Type) != "System.Threading.CancellationToken"))
                    checker.Check(parameter.Type, new Place($"{name}({parameter.Name})", location, IsCertain: true).At(parameter));
                if (method.ReturnType is INamedTypeSymbol { Name: "Task" or "ValueTask" or "IAsyncEnumerable", Arity: 1 } task)
                    checker.Check(task.TypeArguments[0], new Place($"{name}()", location, IsCertain: true).At(method));
            }
        }

        return checker.Diagnostics;
    }
}
