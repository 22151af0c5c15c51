using System.Collections.Immutable;
using ActorCluster.Generator.Interfaces;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse;

/// <summary>Reports a <c>catch</c> clause that expects a <see cref="TimeoutException"/> from a grain call, as code for Orleans does.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class TimeoutCatchAnalyzer : DiagnosticAnalyzer
{
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } = ImmutableArray.Create(MisuseRules.CaughtTimeout);

    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterOperationAction(Analyze, OperationKind.Try);
    }

    static void Analyze(OperationAnalysisContext context)
    {
        var guarded = (ITryOperation)context.Operation;
        if (guarded.Catches.FirstOrDefault(clause => TypesOf(clause).Any(IsTimeout))?.Syntax is not CatchClauseSyntax caught) return;
        if (guarded.Catches.SelectMany(TypesOf).Any(type => SymbolRules.IsAssignableTo(type, "ActorCluster.Protocol.RequestFailedException"))) return;
        var parts = guarded.Body.Descendants().ToList();
        if (parts.OfType<IInvocationOperation>().FirstOrDefault(CallsGrain) is not { } call || parts.Exists(MayTimeOut)) return;
        var location = (caught.Declaration ?? (SyntaxNode)caught).GetLocation();
        context.ReportDiagnostic(Diagnostic.Create(MisuseRules.CaughtTimeout, location, GrainSymbols.Display(call.TargetMethod)));
    }

    /// <summary>Returns the type that a clause declares, and those that its filter tests for.</summary>
    static IEnumerable<ITypeSymbol> TypesOf(ICatchClauseOperation clause) => (clause.Filter?.DescendantsAndSelf() ?? [])
        .Select(part => (part as IIsTypeOperation)?.TypeOperand ?? (part as IPatternOperation)?.NarrowedType)
        .Append(clause.ExceptionType).OfType<ITypeSymbol>();

    static bool IsTimeout(ITypeSymbol type) => SymbolRules.NameOf(type) == "System.TimeoutException";

    static bool CallsGrain(IInvocationOperation call) => GrainSymbols.IsGrainCall(call)
        || (call is { Type: { } result, Instance.Type: { } receiver } && InterfaceReader.IsStream(result) && GrainSymbols.IsReference(receiver));

    /// <summary>Returns whether the clause can be meant for something else, such as a database query or <c>WaitAsync</c> with a timeout.</summary>
    static bool MayTimeOut(IOperation part) => part switch
    {
        IObjectCreationOperation { Type: { } created } => SymbolRules.IsAssignableTo(created, "System.TimeoutException"),
        IInvocationOperation { TargetMethod: var method } call => GrainSymbols.IsTask(call.Type) && !CallsGrain(call) && !OnlyCombines(method),
        ILocalReferenceOperation { Local: var local } => GrainSymbols.IsTask(local.Type) && !IsDeclaredInTry(local, part),
        IMemberReferenceOperation or IParameterReferenceOperation => GrainSymbols.IsTask(part.Type),
        _ => false,
    };

    static bool OnlyCombines(IMethodSymbol method) => method.Name == "WaitAsync"
        ? !method.Parameters.Any(parameter => parameter.Type.Name == "TimeSpan")
        : method.Name == "RunTransactionAsync" || SymbolNames.NamespaceOf(method) == "System.Threading.Tasks";

    static bool IsDeclaredInTry(ILocalSymbol local, IOperation use) =>
        use.Syntax.FirstAncestorOrSelf<TryStatementSyntax>()?.Block.Span.Contains(local.Locations[0].SourceSpan) == true;
}
