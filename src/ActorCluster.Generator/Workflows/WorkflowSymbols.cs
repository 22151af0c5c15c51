using ActorCluster.Generator.Misuse;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Workflows;

/// <summary>Recognizes the API of workflows, and the tasks that it returns.</summary>
static class WorkflowSymbols
{
    public const string Namespace = "ActorCluster.Workflows";
    public const string Context = Namespace + ".WorkflowContext";

    public static bool IsContext(ITypeSymbol? type) => type?.Name == "WorkflowContext" && SymbolRules.NameOf(type) == Context;

    public static bool IsWorkflow(ITypeSymbol type) => SymbolRules.IsAssignableTo(type, Namespace + ".Workflow");

    /// <summary>Returns whether an attribute makes a field or an automatic property a service, which a step may change.</summary>
    public static bool IsExcluded(ISymbol member) => SymbolRules.IsIgnored(member) || member.ContainingType.GetMembers().OfType<IFieldSymbol>()
        .Any(field => SymbolEqualityComparer.Default.Equals(field.AssociatedSymbol, member) && SymbolRules.IsIgnored(field));

    public static bool IsInPackage(ISymbol symbol) => SymbolNames.NamespaceOf(symbol) == Namespace;

    public static bool IsOperation(IMethodSymbol method) =>
        IsContext(method.ContainingType) || (method.ContainingType.Name == "ChildWorkflows" && IsInPackage(method));

    /// <summary>Returns the delegate that an operation passes to <c>Step</c> or <c>Call</c>, or null.</summary>
    public static IOperation? StepOf(IOperation operation) => operation is IInvocationOperation call && TakesStep(call.TargetMethod)
        ? call.Arguments.FirstOrDefault(argument => argument.Parameter?.Type.TypeKind == TypeKind.Delegate)?.Value
        : null;

    public static bool TakesStep(IMethodSymbol method) => method.Name is "Step" or "Call" && IsContext(method.ContainingType);

    /// <summary>Returns whether the delegates that a method takes are workflow code, as the handlers of queries and updates are.</summary>
    public static bool TakesWorkflowCode(IMethodSymbol method) => IsContext(method.ContainingType) && !TakesStep(method);

    public static bool IsWhenAny(IOperation? operation) =>
        operation is IInvocationOperation { TargetMethod: { Name: "WhenAny" } method } && GrainSymbols.IsTask(method.ContainingType);

    /// <summary>Returns whether a type is a task, or has one as an element or a type argument.</summary>
    public static bool HoldsTask(ITypeSymbol? type) => type switch
    {
        IArrayTypeSymbol array => HoldsTask(array.ElementType),
        INamedTypeSymbol named => GrainSymbols.IsTask(named) || named.TypeArguments.Any(HoldsTask),
        _ => false,
    };

    public static bool RefersTo(this IOperation operation, ILocalSymbol variable) =>
        operation is ILocalReferenceOperation reference && SymbolEqualityComparer.Default.Equals(reference.Local, variable);

    /// <summary>Returns the references to a variable in the member that an operation belongs to.</summary>
    public static IEnumerable<IOperation> UsesOf(this IOperation nearby, ILocalSymbol variable) =>
        nearby.Ancestors().Last().Descendants().Where(operation => operation.RefersTo(variable));

    public static bool IsDeclaredIn(this ILocalSymbol variable, IOperation code) =>
        variable.Locations.Any(location => code.Syntax.Span.Contains(location.SourceSpan));

    public static IEnumerable<IOperation> Ancestors(this IOperation operation)
    {
        for (var parent = operation.Parent; parent is not null; parent = parent.Parent) yield return parent;
    }
}
