using ActorCluster.Generator.Misuse;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Workflows;

/// <summary>Recognizes variables that change after a step has begun, and before it is awaited.</summary>
static class LaterChanges
{
    /// <summary>Returns whether a variable can change before a step reads it.</summary>
    public static bool ChangesBefore(IOperation step, ILocalSymbol variable) =>
        step.Ancestors().OfType<ILoopOperation>().Any(loop => Advances(loop, step, variable) && !Awaits(loop.Body, step))
        || StatementsBeforeAwait(step).Any(statement => Changes(statement, step, variable));

    static bool Advances(ILoopOperation loop, IOperation step, ILocalSymbol variable) =>
        !variable.IsForEach && !variable.IsDeclaredIn(loop.Body) && Changes(loop, step, variable);

    static bool Changes(IOperation code, IOperation step, ILocalSymbol variable) => code.Descendants()
        .Where(part => !step.Syntax.Contains(part.Syntax))
        .SelectMany(part => Mutations.AssignedBy(part).Concat(Mutations.MutatedBy(part)))
        .Any(target => target.RefersTo(variable));

    static IEnumerable<IOperation> StatementsBeforeAwait(IOperation step) => step.Ancestors().OfType<IBlockOperation>().Take(1)
        .SelectMany(block => block.Operations.SkipWhile(statement => !statement.Syntax.Contains(step.Syntax)))
        .TakeWhile(statement => !statement.DescendantsAndSelf().Any(part => Suspends(part) && !step.Syntax.Contains(part.Syntax)))
        .Skip(1)
        .Where(statement => statement is not ILocalFunctionOperation);

    static bool Suspends(IOperation operation) => operation is IAwaitOperation or IReturnOperation { IsImplicit: false };

    static bool Awaits(IOperation body, IOperation step)
    {
        if (!body.Syntax.Contains(step.Syntax) || LeavesLoop(body, step)) return true;
        return body.Descendants().OfType<IAwaitOperation>()
            .SelectMany(wait => wait.Descendants())
            .Any(part => part == step || HoldsTasksOfIteration(part, body));
    }

    static bool LeavesLoop(IOperation body, IOperation step)
    {
        var path = step.Ancestors().TakeWhile(parent => parent != body.Parent).ToList();
        return path.Exists(parent => parent.Kind == OperationKind.Return)
            && !path.Exists(parent => parent is IAnonymousFunctionOperation or ILocalFunctionOperation);
    }

    static bool HoldsTasksOfIteration(IOperation value, IOperation body) => value is ILocalReferenceOperation { Local: var local }
        && WorkflowSymbols.HoldsTask(local.Type)
        && local.IsDeclaredIn(body);
}
