using System.Collections.Concurrent;
using System.Collections.Immutable;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse;

/// <summary>
/// Reports grain attributes that the runtime never reads. This is an analyzer, because a generator cannot see the generated base class of a service.
/// </summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class IneffectiveAttributeAnalyzer : DiagnosticAnalyzer
{
    const string MoveToHandler = "It applies only to a method that the runtime calls: move it to a method of a grain interface or its "
        + "implementation, an override of a service method, or a handler that is passed to On or OnEvent.";

    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } =
        ImmutableArray.Create(MisuseRules.IneffectiveAttribute, MisuseRules.HarmlessAttribute);

    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        // Generated code can register a handler.
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.Analyze);
        context.RegisterCompilationStartAction(Start);
    }

    static void Start(CompilationStartAnalysisContext context)
    {
        var handlers = new HandlerSet();
        var marked = new ConcurrentDictionary<AttributeData, ISymbol>();
        context.RegisterSymbolAction(found => handlers.AddImplementations((INamedTypeSymbol)found.Symbol), SymbolKind.NamedType);
        context.RegisterOperationAction(found => handlers.AddDelegate((IDelegateCreationOperation)found.Operation), OperationKind.DelegateCreation);
        context.RegisterSymbolAction(found => Collect(found.Symbol), SymbolKind.NamedType, SymbolKind.Method);
        context.RegisterOperationAction(found => Collect(((ILocalFunctionOperation)found.Operation).Symbol), OperationKind.LocalFunction);
        context.RegisterOperationAction(found => Collect(((IAnonymousFunctionOperation)found.Operation).Symbol), OperationKind.AnonymousFunction);
        context.RegisterCompilationEndAction(end =>
        {
            foreach (var use in marked)
                if (AdviceFor(use.Key, use.Value, handlers) is { } advice) Report(end, use.Key, use.Value, advice);
        });

        void Collect(ISymbol symbol)
        {
            foreach (var attribute in symbol.GetAttributes().Where(IsOurs)) marked[attribute] = symbol;
        }
    }

    static bool IsOurs(AttributeData attribute) =>
        attribute.AttributeClass?.ContainingNamespace?.ToDisplayString() is "ActorCluster" or "ActorCluster.Grains";

    /// <summary>Returns the fix for an attribute that has no effect, or null. <see cref="Rules.OneWayOnClass"/> covers a class's methods.</summary>
    static string? AdviceFor(AttributeData attribute, ISymbol target, HandlerSet handlers) => (NameOf(attribute), target) switch
    {
        ("GrainTimeout", IMethodSymbol { Name: "OnActivateAsync" or "OnDeactivateAsync", IsOverride: true }) => null,
        ("Transaction" or "ReadOnly" or "Reentrant" or "GrainTimeout" or "AtMostOnce", IMethodSymbol method) when !handlers.MayContain(method) =>
            MoveToHandler,
        ("OneWay", IMethodSymbol { IsStatic: true, ContainingType.TypeKind: TypeKind.Interface }) =>
            "Move it to an instance method of a grain interface.",
        ("Repeatable", IMethodSymbol method) when method.IsStatic || method.ContainingType.TypeKind != TypeKind.Interface =>
            "Move it to an instance method of a grain interface.",
        ("Reentrant", INamedTypeSymbol type) when !MayBeGrain(type) => "Move it to a grain class or a grain interface.",
        ("SkipQuorumCheck", INamedTypeSymbol type) when !GrainSymbols.IsInMemoryGrain(type) =>
            "Remove it, or derive the class from InMemoryGrain.",
        _ => null,
    };

    static bool MayBeGrain(INamedTypeSymbol type) => type.TypeKind == TypeKind.Interface
        ? !SymbolRules.IsAssignableTo(type, "ActorCluster.IGrainObserver")
        : GrainSymbols.IsGrainClass(type);

    static string NameOf(AttributeData attribute) => attribute.AttributeClass!.Name.Replace("Attribute", "");

    static void Report(CompilationAnalysisContext context, AttributeData attribute, ISymbol target, string advice)
    {
        var location = attribute.ApplicationSyntaxReference?.GetSyntax(context.CancellationToken).GetLocation();
        var name = target switch
        {
            IMethodSymbol { MethodKind: MethodKind.AnonymousFunction } => "this lambda",
            IMethodSymbol => GrainSymbols.Display(target),
            _ => target.Name,
        };
        var rule = NameOf(attribute) is "Transaction" or "AtMostOnce" ? MisuseRules.IneffectiveAttribute : MisuseRules.HarmlessAttribute;
        context.ReportDiagnostic(Diagnostic.Create(rule, location, NameOf(attribute), name, advice));
    }
}
