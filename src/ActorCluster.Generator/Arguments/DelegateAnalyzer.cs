using System.Collections.Immutable;
using ActorCluster.Generator.Interfaces;
using ActorCluster.Generator.Misuse;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Arguments;

/// <summary>
/// Reports a delegate whose asynchronous work the runtime cannot see. It compares the delegate with the type that its receiver declares, and has no
/// list of methods, so it covers every API of every package.
/// </summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class DelegateAnalyzer : DiagnosticAnalyzer
{
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } =
        ImmutableArray.Create(ArgumentRules.UnawaitedDelegate, ArgumentRules.AwaitedRecordedResult);

    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterOperationAction(Analyze, OperationKind.DelegateCreation);
    }

    static void Analyze(OperationAnalysisContext context)
    {
        var created = (IDelegateCreationOperation)context.Operation;
        var (member, type) = ReceiverOf(created);
        if (member is null || type is not INamedTypeSymbol { DelegateInvokeMethod: { } declared }) return;
        if (!ArgumentRules.IsOfRuntime(member) && !IsLoopInGrain(member, context.ContainingSymbol)) return;

        var name = member is IMethodSymbol { MethodKind: MethodKind.Constructor } ? member.ContainingType.Name : member.Name;
        var recordsCalls = GrainSymbols.IsGrainClass(member.ContainingType) && declared.Parameters.Any(RecordedAwaits.IsCaller);
        if (DepthOf(created.Target, recordsCalls) > Awaitables.DepthOf(declared.ReturnType))
            Report(ArgumentRules.UnawaitedDelegate, RemedyFor(member, declared));
        else if (recordsCalls && new RecordedAwaits(context.Compilation, context.CancellationToken).FindBlocking(created) is { } blocking)
            Report(ArgumentRules.AwaitedRecordedResult, blocking.Syntax.ToString());

        void Report(DiagnosticDescriptor rule, string detail) =>
            context.ReportDiagnostic(Diagnostic.Create(rule, created.Syntax.GetLocation(), name, detail));
    }

    /// <summary>The body of such a loop looks like a part of its turn.</summary>
    static bool IsLoopInGrain(ISymbol member, ISymbol caller) => member.Name is "For" or "ForEach" or "ForAll"
        && SymbolRules.NameOf(member.ContainingType).StartsWith("System.", StringComparison.Ordinal)
        && caller.ContainingType is { } type && GrainSymbols.IsGrainClass(type);

    /// <summary>Returns the member that gets a delegate, and the delegate's type without the type arguments that this use has inferred.</summary>
    static (ISymbol? Member, ITypeSymbol? Type) ReceiverOf(IOperation value) => value.Parent switch
    {
        IArgumentOperation { Parameter.OriginalDefinition: { } parameter } => (parameter.ContainingSymbol, parameter.Type),
        IAssignmentOperation { Target: IPropertyReferenceOperation { Property.OriginalDefinition: { } property } } => (property, property.Type),
        IConversionOperation or IConditionalOperation or ICoalesceOperation => ReceiverOf(value.Parent),
        _ => (null, null),
    };

    /// <summary>Returns how many awaits it takes until the work of a lambda or a method has ended.</summary>
    static int DepthOf(IOperation function, bool recordsCalls)
    {
        if (function is IMethodReferenceOperation { Method: var method })
            return Math.Max(method.IsAsync ? 1 : 0, Awaitables.DepthOf(method.ReturnType));
        if (function is not IAnonymousFunctionOperation lambda) return 0;
        var results = ResultsOf(lambda).Select(WithoutConversions).Where(result => !NeedsNoAwait(result, recordsCalls));
        var depth = results.Select(result => Awaitables.DepthOf(result.Type)).DefaultIfEmpty().Max();
        return lambda.Symbol.IsAsync ? depth + 1 : depth;
    }

    /// <summary>Returns what a lambda returns, or appears to return because its body is an expression.</summary>
    static IEnumerable<IOperation> ResultsOf(IAnonymousFunctionOperation lambda)
    {
        var hasExpressionBody = lambda.Syntax is LambdaExpressionSyntax { ExpressionBody: not null };
        if (hasExpressionBody && lambda.Body.Operations.FirstOrDefault() is IExpressionStatementOperation { Operation: var value })
            return value is IAssignmentOperation ? [] : [value]; // An assignment keeps the task, or discards it deliberately.
        return
            from returned in lambda.Body.Descendants().OfType<IReturnOperation>()
            where returned.ReturnedValue is not null && FunctionOf(returned) == lambda
            select returned.ReturnedValue!;
    }

    static bool NeedsNoAwait(IOperation result, bool recordsCalls)
    {
        var awaited = result is IAwaitOperation wait ? wait.Operation : result;
        if (awaited is not IInvocationOperation call) return false;
        // The result of WhenAny is a task that has completed.
        if (call.TargetMethod.Name == "WhenAny") return true;
        if (call.Instance?.Type is not { } receiver) return false;
        // Notifications, recorded calls and one-way calls have done their work when they return.
        if (InterfaceReader.IsGrainInterface(receiver)) return recordsCalls || !GrainSymbols.IsGrainCall(call);
        return receiver.TypeKind != TypeKind.Class && SymbolRules.IsAssignableTo(receiver, "ActorCluster.IGrainObserver");
    }

    static string RemedyFor(ISymbol member, IMethodSymbol declared)
    {
        if (Awaitables.DepthOf(declared.ReturnType) > 0) return "Await the inner task too, or call Unwrap().";
        if (!ArgumentRules.IsOfRuntime(member)) return "Use a foreach loop or Parallel.ForEachAsync.";
        var acceptsTask = member.ContainingType.GetMembers(member.Name).OfType<IMethodSymbol>()
            .SelectMany(overload => overload.Parameters)
            .Any(parameter => Awaitables.DepthOf((parameter.Type as INamedTypeSymbol)?.DelegateInvokeMethod?.ReturnType) > 0);
        return acceptsTask
            ? "Pass an async lambda that awaits the work, or a method that returns a Task."
            : "The delegate must be synchronous, so await the work before or after it.";
    }

    static IOperation WithoutConversions(IOperation value) =>
        value is IConversionOperation { IsImplicit: true } conversion ? WithoutConversions(conversion.Operand) : value;

    static IOperation? FunctionOf(IOperation? operation) =>
        operation is null or IAnonymousFunctionOperation or ILocalFunctionOperation ? operation : FunctionOf(operation.Parent);
}
