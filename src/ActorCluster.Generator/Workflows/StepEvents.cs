using ActorCluster.Generator.Misuse;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Workflows;

/// <summary>Finds the event handlers of workflow code that run inside a step. The comparison after a step does not see what they change.</summary>
static class StepEvents
{
    public static Diagnostic? Check(IOperation operation, IEnumerable<ReachedCode> steps, ClassCode code)
    {
        if (operation is not IEventAssignmentOperation { Adds: true, EventReference: IEventReferenceOperation { Instance: { } owner } } subscription)
            return null;
        if (StepCaptures.VariableOf(Mutations.RootOf(owner)) is not { } source || !steps.Any(step => Uses(step, source))) return null;
        var handler = ReachedCode.OfStep(code, subscription.HandlerValue);
        var changed = handler.Operations.Select(part => StepCaptures.CapturedAndChangedBy(part, handler, code)).OfType<ISymbol>().FirstOrDefault();
        return changed is null ? null : WorkflowRules.ChangeInEvent.At(operation, source.Name, changed.Name);
    }

    static bool Uses(ReachedCode step, ISymbol variable) =>
        step.Operations.Exists(use => SymbolEqualityComparer.Default.Equals(StepCaptures.VariableOf(use), variable));
}
