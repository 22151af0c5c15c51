using ActorCluster.Generator.Interfaces;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Observers;

/// <summary>Validates the interfaces that derive from <c>ActorCluster.IGrainObserver</c>, and generates their references.</summary>
[Generator(LanguageNames.CSharp)]
public sealed class ObserverGenerator : IIncrementalGenerator
{
    static readonly DiagnosticDescriptor NotObservable = new(
        "ACTOR040", "A member of an observer interface cannot be called remotely", "{0} cannot receive notifications: {1}", "ActorCluster",
        DiagnosticSeverity.Error, isEnabledByDefault: true);

    public void Initialize(IncrementalGeneratorInitializationContext context) => context.RegisterSourceOutput(
        context.SyntaxProvider.CreateSyntaxProvider(static (node, _) => InterfaceReader.IsCandidate(node), Generate),
        static (output, generated) =>
        {
            if (generated is null) return;
            foreach (var problem in generated.Problems) output.ReportDiagnostic(problem.ToDiagnostic());
            if (generated.Source is { } source) output.AddSource($"{generated.Name}.g.cs", source);
        });

    static Generated? Generate(GeneratorSyntaxContext found, CancellationToken ct)
    {
        if (found.SemanticModel.GetDeclaredSymbol(found.Node, ct) is not INamedTypeSymbol type) return null;
        if (!SymbolRules.IsAssignableTo(type, "ActorCluster.IGrainObserver") || InterfaceReader.IsGrainInterface(type)) return null;
        if (!InterfaceReader.IsFirstCandidate(type, found.Node, ct)) return null;

        var members = InterfaceReader.MembersOf(type).Where(IsOverridable).ToList();
        var methods = members.OfType<IMethodSymbol>().ToList();
        var problems = (
            from symbol in members.Prepend(type)
            let reason = WhyUnsupported(symbol, found.SemanticModel.Compilation)
            where reason is not null
            select Problem.At(symbol, NotObservable, WireNames.Display(symbol), reason))
            .Concat(WireNames.Check(type, methods).Where(problem => problem.Rule.Id != Rules.KindNotPinned.Id)).ToItems();
        return new(ObserverWriter.ClassOf(type), problems.Count == 0 ? ObserverWriter.Write(type, methods) : null, problems);
    }

    static bool IsOverridable(ISymbol member) =>
        member is not (ITypeSymbol or IMethodSymbol { MethodKind: not MethodKind.Ordinary }) && (member.IsAbstract || member.IsVirtual);

    static string? WhyUnsupported(ISymbol symbol, Compilation compilation) => symbol switch
    {
        INamedTypeSymbol type when type.IsFileLocal || !compilation.IsSymbolAccessibleWithin(type, compilation.Assembly) =>
            "an observer interface must be public or internal",
        INamedTypeSymbol { ContainingType.IsGenericType: true } => "it is nested in a generic type; move it to a namespace",
        INamedTypeSymbol => null,
        not IMethodSymbol => "an observer interface can declare only methods",
        IMethodSymbol { IsGenericMethod: true } => "generic methods are not supported; make the interface generic, or declare overloads",
        IMethodSymbol method when method.Parameters.Any(p => p.RefKind != RefKind.None) => "ref, in and out parameters are not supported",
        IMethodSymbol method when
            method.ReturnType.ToDisplayString() is not ("void" or "System.Threading.Tasks.Task" or "System.Threading.Tasks.ValueTask") =>
            "it must return void, Task or ValueTask; to send a result, call the grain from the observer",
        _ => null,
    };

    sealed record Generated(string Name, string? Source, Items<Problem> Problems);
}
