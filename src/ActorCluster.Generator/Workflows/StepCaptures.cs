using ActorCluster.Generator.Misuse;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Workflows;

/// <summary>Checks what a step or a call shares with its workflow. It runs later, on another thread, and not during a replay.</summary>
static class StepCaptures
{
    public static IEnumerable<Diagnostic> Check(IOperation step, ReachedCode reached, ClassCode code)
    {
        foreach (var operation in reached.Operations)
            if (Describe(operation, step, reached, code) is { } problem) yield return WorkflowRules.SharedWithStep.At(operation, problem);
    }

    /// <summary>Returns a variable from outside some code that one of its operations changes, or null.</summary>
    public static ISymbol? CapturedAndChangedBy(IOperation operation, ReachedCode reached, ClassCode code) =>
        ChangedBy(operation, code).FirstOrDefault(variable => !reached.Contains(variable.ContainingSymbol));

    public static ISymbol? VariableOf(IOperation value) => value switch
    {
        ILocalReferenceOperation reference => reference.Local,
        IParameterReferenceOperation reference => reference.Parameter,
        IFieldReferenceOperation { Instance: null } reference => reference.Field,
        IMemberReferenceOperation { Instance: IInstanceReferenceOperation { ReferenceKind: InstanceReferenceKind.ContainingTypeInstance } } own =>
            own.Member,
        _ => null,
    };

    static string? Describe(IOperation operation, IOperation step, ReachedCode reached, ClassCode code)
    {
        if (operation is IInvocationOperation { TargetMethod: var method } && WorkflowSymbols.IsContext(method.ContainingType))
            return $"uses WorkflowContext.{method.Name}, which pauses the instance. Move that into the workflow's own code.";
        if (operation is ILocalReferenceOperation { Local: var local } && LaterChanges.ChangesBefore(step, local))
            return $"runs later, when the workflow has changed '{local.Name}'. Give it a copy that does not change.";
        if (CapturedAndChangedBy(operation, reached, code) is { } captured)
            return $"changes '{captured.Name}', but a replay cannot reproduce every change. Return a result, and make the change after the await.";
        return null;
    }

    static IEnumerable<ISymbol> ChangedBy(IOperation operation, ClassCode code)
    {
        var assigned = Mutations.AssignedBy(operation).Select(VariableOf).OfType<ISymbol>();
        var mutated = Mutations.MutatedBy(operation).Select(Mutations.RootOf).Select(VariableOf).OfType<ISymbol>();
        return assigned.Concat(mutated.Where(variable => !IsService(variable, code))).Where(variable => !IsExcluded(variable));
    }

    static bool IsExcluded(ISymbol variable) => variable is IFieldSymbol or IPropertySymbol
        && WorkflowSymbols.IsWorkflow(variable.ContainingType)
        && WorkflowSymbols.IsExcluded(variable);

    /// <summary>Changing an object that the workflow has not created is an external effect, which is the purpose of a step.</summary>
    static bool IsService(ISymbol variable, ClassCode code) => variable switch
    {
        { IsStatic: true } or IParameterSymbol { ContainingSymbol: IMethodSymbol { MethodKind: MethodKind.Constructor } } => true,
        IFieldSymbol { IsReadOnly: true } or IPropertySymbol { IsReadOnly: true } =>
            code.BodyOf(variable) is not { } initializer || initializer.Descendants().Any(part => part is IParameterReferenceOperation),
        _ => false,
    };
}
