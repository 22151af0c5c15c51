using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Workflows;

/// <summary>
/// Finds a wait that is kept in a variable and can consume a signal, although the method can end without reading it. The runtime cannot know that
/// from code that polls the wait. It follows the order of the source code.
/// </summary>
static class UnreadWaits
{
    public static Diagnostic? Check(IOperation operation)
    {
        if (operation is not IInvocationOperation { TargetMethod: { Name: "WaitForSignal" or "WaitForKeyedSignal" } method } wait) return null;
        if (!WorkflowSymbols.IsOperation(method) || VariableOf(wait) is not { } variable) return null;
        var function = wait.Ancestors().FirstOrDefault(IsFunction) ?? wait.Ancestors().Last();
        if (!variable.IsDeclaredIn(function)) return null;

        var reads = wait.UsesOf(variable).Where(use => use.Parent is not ISimpleAssignmentOperation assignment || assignment.Target != use).ToList();
        var later = function.Descendants().Where(part => Follows(part, wait)).ToList();
        if (!later.OfType<IAwaitOperation>().Any() || reads.Exists(read => Follows(read, wait) || IsInOtherFunction(read, function))) return null;

        var loop = wait.Ancestors().TakeWhile(outer => outer != function).OfType<ILoopOperation>().FirstOrDefault();
        if (loop is not null && !variable.IsDeclaredIn(loop.Body) && IsReadAgain(loop, reads, later)) return null;
        return WorkflowRules.UnreadWait.At(wait, variable.Name);
    }

    static ILocalSymbol? VariableOf(IOperation wait) => wait.Parent switch
    {
        IVariableInitializerOperation { Parent: IVariableDeclaratorOperation declarator } => declarator.Symbol,
        ISimpleAssignmentOperation { Target: ILocalReferenceOperation reference, Parent: IExpressionStatementOperation } => reference.Local,
        _ => null,
    };

    /// <summary>Returns whether the loop cannot end before its next read of the variable.</summary>
    static bool IsReadAgain(ILoopOperation loop, List<IOperation> reads, List<IOperation> later)
    {
        if (later.Exists(part => IsIn(part, loop) && part is IReturnOperation or IBranchOperation { BranchKind: BranchKind.Break })) return false;
        var condition = (loop as IWhileLoopOperation)?.Condition ?? (loop as IForLoopOperation)?.Condition;
        var isEndless = loop is not IForEachLoopOperation && condition is null or { ConstantValue.Value: true };
        return reads.Exists(read => isEndless ? IsIn(read, loop) : condition is not null && IsIn(read, condition));
    }

    static bool IsFunction(IOperation operation) => operation is IAnonymousFunctionOperation or ILocalFunctionOperation;

    static bool IsInOtherFunction(IOperation read, IOperation function) => read.Ancestors().TakeWhile(outer => outer != function).Any(IsFunction);

    static bool IsIn(IOperation part, IOperation whole) => whole.Syntax.Span.Contains(part.Syntax.Span);

    static bool Follows(IOperation part, IOperation wait) => part.Syntax.SpanStart >= wait.Syntax.Span.End;
}
