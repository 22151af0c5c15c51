using ActorCluster.Generator.Misuse;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Workflows;

/// <summary>Finds operations, and functions that use the context, whose task is discarded.</summary>
static class DiscardedOperations
{
    public static Diagnostic? Check(IOperation operation, ClassCode code) =>
        operation is IInvocationOperation call && GrainSymbols.IsTask(call.Type) && DiscardedCallAnalyzer.IsDiscarded(call) && UsesContext(call, code)
            ? WorkflowRules.Discarded.At(call, GrainSymbols.Display(call.TargetMethod))
            : null;

    static bool UsesContext(IInvocationOperation call, ClassCode code) => WorkflowSymbols.IsOperation(call.TargetMethod)
        || call.Arguments.Any(argument => WorkflowSymbols.IsContext(argument.Value.Type))
        || code.BodyOf(call.TargetMethod)?.Descendants().Any(part => WorkflowSymbols.IsContext(part.Type)) == true;
}
