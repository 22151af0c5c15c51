using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse.Delegates;

/// <summary>Distinguishes the code of a grain that runs in its turns from code that runs on the thread pool in any case.</summary>
sealed class TurnCode(GrainCode code, ForeignCallbacks callbacks)
{
    public bool Contains(IOperation operation) => Contains(operation, new(SymbolEqualityComparer.Default));

    static bool LeavesGrain(IOperation receiver) => receiver is IInvocationOperation { TargetMethod: var method }
        && (method is { Name: "Run", IsStatic: true } || ScheduledTasks.ArgumentsOf(receiver).Any(ScheduledTasks.ChoosesThread));

    static bool FollowsConfigureAwait(IOperation operation) => GrainCode.FunctionAround(operation) is var function && function.Descendants().Any(
        earlier => earlier is IAwaitOperation { Operation: IInvocationOperation { TargetMethod.Name: "ConfigureAwait" } call }
            && call.Arguments.LastOrDefault()?.Value.ConstantValue.Value is false
            && earlier.Syntax.Span.End <= operation.Syntax.SpanStart && GrainCode.FunctionAround(earlier) == function);

    /// <summary>Returns the private method or local function that contains an operation. Only the grain's own code can call it.</summary>
    static IMethodSymbol? HelperAround(IOperation operation)
    {
        var function = GrainCode.AncestorsOf(operation).First(outer => outer is ILocalFunctionOperation || outer.Parent is null);
        return operation.SemanticModel?.GetDeclaredSymbol(function.Syntax) is IMethodSymbol { DeclaredAccessibility: Accessibility.Private } helper
            ? helper
            : null;
    }

    bool Contains(IOperation operation, HashSet<ISymbol> visited)
    {
        var receivers = GrainCode.AncestorsOf(operation).OfType<IDelegateCreationOperation>()
            .Select(function => BackgroundDelegates.ReceiverOf(function) ?? function.Parent!);
        if (receivers.Any(receiver => callbacks.Of(receiver) is not null || LeavesGrain(receiver)) || FollowsConfigureAwait(operation)) return false;
        if (GrainCode.FunctionAround(operation) is IConstructorBodyOperation) return false;
        if (HelperAround(operation) is not { } helper) return true;
        if (!visited.Add(helper)) return false;
        var uses = code.Operations.FindAll(use => SymbolEqualityComparer.Default.Equals(GrainCode.HelperOf(use)?.OriginalDefinition, helper));
        return uses.Count == 0 || uses.Exists(use => Contains(use, visited));
    }
}
