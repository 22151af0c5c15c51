using System.Collections.Immutable;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Arguments;

/// <summary>Reports the default text of a <see cref="Guid"/> where it is the key of an event, or of a grain that has a Guid key.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class GuidKeyAnalyzer : DiagnosticAnalyzer
{
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } =
        ImmutableArray.Create(ArgumentRules.GuidAsText, ArgumentRules.GuidAsEventKey);

    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterOperationAction(Analyze, OperationKind.Argument);
    }

    static void Analyze(OperationAnalysisContext context)
    {
        var argument = (IArgumentOperation)context.Operation;
        if (argument.Parameter is not { Name: "key" or "Key" or "identity", ContainingSymbol: IMethodSymbol method }) return;
        if (!IsDefaultTextOfGuid(argument.Value)) return;
        var rule = ReturnsGuidKeyedGrain(method) ? ArgumentRules.GuidAsText : TakesEventKey(method) ? ArgumentRules.GuidAsEventKey : null;
        if (rule is not null) context.ReportDiagnostic(Diagnostic.Create(rule, argument.Value.Syntax.GetLocation()));
    }

    static bool IsDefaultTextOfGuid(IOperation text) => text switch
    {
        IInvocationOperation { TargetMethod.Name: "ToString", Arguments.IsEmpty: true, Instance: { } value } => IsGuid(value),
        IInterpolatedStringOperation { Parts.Length: 1 } only =>
            only.Parts[0] is IInterpolationOperation { FormatString: null } part && IsGuid(part.Expression),
        _ => false,
    };

    static bool IsGuid(IOperation value) => SymbolRules.NameOf(value.Type) == "System.Guid";

    static bool TakesEventKey(IMethodSymbol method) => ArgumentRules.IsOfRuntime(method)
        && (method.ContainingType.Name == "KeyedEvent" || method.Parameters.Any(parameter => parameter.Type.Name == "KeyedTopic"));

    static bool ReturnsGuidKeyedGrain(IMethodSymbol method) =>
        method.Parameters.Any(RecordedAwaits.IsCaller)
        && SymbolRules.IsAssignableTo(method.ReturnType, "ActorCluster.IGrainWithGuidKey")
        && !SymbolRules.IsAssignableTo(method.ReturnType, "ActorCluster.IGrainWithStringKey");
}
