using System.Collections.Immutable;
using ActorCluster.Generator.Interfaces;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse;

/// <summary>
/// Suggests <c>[ReadOnly]</c> for a stream that only lists data. Reading ahead would lose the items of a stream that consumes them, and gains nothing
/// for one that waits, so the analyzer is silent about a method that calls, awaits or assigns anything that it does not know.
/// </summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class ReadOnlyStreamAnalyzer : DiagnosticAnalyzer
{
    static readonly HashSet<string> CollectionReads = ["Before", "Contains", "ContainsKey", "Descending", "From", "IndexOf", "Range", "TryGetValue"];

    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } = ImmutableArray.Create(MisuseRules.StreamOnlyReads);

    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterOperationAction(Analyze, OperationKind.MethodBody);
    }

    static void Analyze(OperationAnalysisContext context)
    {
        // An override can have other code, and can inherit the attribute.
        if (context.ContainingSymbol is not IMethodSymbol { IsVirtual: false, IsOverride: false, PartialDefinitionPart: null } method) return;
        var type = method.ContainingType;
        if (!InterfaceReader.IsStream(method.ReturnType) || !GrainSymbols.IsGrainClass(type)) return;
        var declarations = type.AllInterfaces.Where(InterfaceReader.IsGrainInterface).SelectMany(InterfaceReader.MembersOf).OfType<IMethodSymbol>()
            .Where(member => SymbolEqualityComparer.Default.Equals(type.FindImplementationForInterfaceMember(member), method))
            .ToList();
        if (declarations.Count == 0 || declarations.Append(method).Any(member => Redeclarations.HasAttribute(member, "ReadOnly"))) return;
        var operations = context.Operation.Descendants().ToList();
        if (operations.Any(ListsItems) && operations.All(OnlyReads))
            context.ReportDiagnostic(Diagnostic.Create(MisuseRules.StreamOnlyReads, method.Locations[0], GrainSymbols.Display(method)));
    }

    static bool ListsItems(IOperation operation) =>
        operation is ILoopOperation or IInvocationOperation { TargetMethod.Name: "ToAsyncEnumerable" };

    static bool OnlyReads(IOperation operation) => operation switch
    {
        IInvocationOperation call => OnlyReads(call.TargetMethod),
        IMethodReferenceOperation reference => OnlyReads(reference.Method),
        IAwaitOperation wait => wait.Operation is IPropertyReferenceOperation { Property.Name: "CompletedTask" },

        // Such a loop follows changes, so its consumer wants each value when it asks for it.
        IWhileLoopOperation or IForLoopOperation { Condition: null } => false,

        // Enumerating a sequence that was stored or passed in can run any code.
        IFieldReferenceOperation or IParameterReferenceOperation when operation.Type?.Name is "IEnumerable" or "IAsyncEnumerable" => false,
        IForEachLoopOperation { IsAsynchronous: true } or IUsingOperation or IUsingDeclarationOperation => false,
        IEventAssignmentOperation or IDynamicInvocationOperation => false,
        IInstanceReferenceOperation => operation.Parent is IMemberReferenceOperation,
        _ => Mutations.AssignedBy(operation).All(IsOwn),
    };

    static bool OnlyReads(IMethodSymbol method) => SymbolNames.NamespaceOf(method) == "System.Linq"
        || method.ContainingType is { SpecialType: SpecialType.System_String } or { SpecialType: not SpecialType.None, IsValueType: true }
        || method.Name == "ThrowIfCancellationRequested"
        || (CollectionReads.Contains(method.Name)
            && (GrainSymbols.IsDurableCollection(method.ContainingType) || SymbolNames.NamespaceOf(method) == "System.Collections.Generic"));

    /// <summary>Returns whether the target of an assignment is a variable of the method, or a member in an object initializer.</summary>
    static bool IsOwn(IOperation target) => target
        is ILocalReferenceOperation { Local.IsRef: false } or IParameterReferenceOperation or IDeclarationExpressionOperation or IDiscardOperation
        or IMemberReferenceOperation { Instance: IInstanceReferenceOperation { ReferenceKind: InstanceReferenceKind.ImplicitReceiver } };
}
