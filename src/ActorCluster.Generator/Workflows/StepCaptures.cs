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
        if (CapturedAndChangedBy(operation, reached, code) is { } captured && !DiscardsChanges(step, code))
            return $"changes '{captured.Name}', but a replay does not run it. Return a result, and make the change after the await.";
        return null;
    }

    /// <summary>Returns whether a step passes options that set <c>DiscardsChanges</c>, directly or from a field.</summary>
    static bool DiscardsChanges(IOperation step, ClassCode code) => step.Ancestors().OfType<IInvocationOperation>().Take(1)
        .SelectMany(call => call.Arguments.Where(argument => argument.Parameter?.Name == "options"))
        .Select(options => options.Value is IMemberReferenceOperation shared ? code.BodyOf(shared.Member) ?? options : options)
        .SelectMany(options => options.Descendants().OfType<ISimpleAssignmentOperation>())
        .Any(option => option.Target is IPropertyReferenceOperation { Property.Name: "DiscardsChanges" } && option.Value.ConstantValue.Value is true);

    static IEnumerable<ISymbol> ChangedBy(IOperation operation, ClassCode code)
    {
        // A static member is outside the instance. StaticMembers reports workflow code that reads one.
        var assigned = Mutations.AssignedBy(operation).Select(VariableOf).OfType<ISymbol>().Where(variable => !variable.IsStatic);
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
        IFieldSymbol or IPropertySymbol => code.Operations.Any(operation => operation switch
        {
            ISymbolInitializerOperation initializer => initializer == code.BodyOf(variable) && IsInjected(initializer.Value),
            ISimpleAssignmentOperation { Target: var target, Value: var value } =>
                SymbolEqualityComparer.Default.Equals(VariableOf(target), variable) && IsInjected(value),
            _ => false,
        }),
        _ => false,
    };

    static bool IsInjected(IOperation value) => value.DescendantsAndSelf().Any(part =>
        part is IParameterReferenceOperation { Parameter.ContainingSymbol: IMethodSymbol { MethodKind: MethodKind.Constructor } });
}
