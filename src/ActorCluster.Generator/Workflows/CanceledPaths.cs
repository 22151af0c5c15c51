using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Workflows;

/// <summary>Finds the code that runs after an operation has thrown because its instance was canceled.</summary>
static class CanceledPaths
{
    /// <summary>Returns the blocks of a try statement that a cancellation can reach.</summary>
    public static IEnumerable<IBlockOperation> BlocksOf(ITryOperation attempt)
    {
        if (attempt.Finally is { } last && attempt.ChildOperations.Where(part => part != last).Any(CanObserveCancellation)) yield return last;
        if (!CanObserveCancellation(attempt.Body)) yield break;
        foreach (var clause in attempt.Catches.Where(clause => Matches(clause.ExceptionType)))
        {
            var isCaught = clause.Filter is null ? true : Evaluate(clause.Filter);
            if (isCaught != false) yield return clause.Handler;
            if (isCaught == true) yield break;
        }
    }

    /// <summary>Returns the children of an operation, without those that a check for the cancellation excludes.</summary>
    public static IEnumerable<IOperation> ChildrenOf(IOperation operation) => operation switch
    {
        IConditionalOperation branch when Evaluate(branch.Condition) is { } holds =>
            branch.ChildOperations.Where(child => child != (holds ? branch.WhenFalse : branch.WhenTrue)),
        IBlockOperation block => block.Operations.Take(block.Operations.TakeWhile(statement => !Leaves(statement)).Count() + 1),
        _ => operation.ChildOperations,
    };

    static bool CanObserveCancellation(IOperation code) => code.Descendants().Any(part => part
        is IAwaitOperation or IForEachLoopOperation { IsAsynchronous: true }
        or IInvocationOperation { TargetMethod.Name: "ThrowIfCancellationRequested" });

    static bool Leaves(IOperation? statement) => statement switch
    {
        IThrowOperation or IReturnOperation or IBranchOperation => true,
        IBlockOperation block => block.Operations.Any(Leaves),
        IConditionalOperation branch => Evaluate(branch.Condition) is { } holds && Leaves(holds ? branch.WhenTrue : branch.WhenFalse),
        IExpressionStatementOperation { Operation: IInvocationOperation { TargetMethod.Name: "ThrowIfCancellationRequested" } check } =>
            IsTokenOfInstance(check.Instance),
        _ => false,
    };

    /// <summary>Returns the value of a condition during a cancellation, or null if that is unknown.</summary>
    static bool? Evaluate(IOperation condition) => condition switch
    {
        IUnaryOperation { OperatorKind: UnaryOperatorKind.Not } negation => !Evaluate(negation.Operand),
        IBinaryOperation { OperatorKind: BinaryOperatorKind.ConditionalAnd } both => Evaluate(both.LeftOperand) & Evaluate(both.RightOperand),
        IBinaryOperation { OperatorKind: BinaryOperatorKind.ConditionalOr } either => Evaluate(either.LeftOperand) | Evaluate(either.RightOperand),
        IIsTypeOperation test when IsCaught(test.ValueOperand) => Matches(test.TypeOperand),
        IIsPatternOperation test when IsCaught(test.Value) => Evaluate(test.Pattern),
        INegatedPatternOperation negation => !Evaluate(negation.Pattern),
        IBinaryPatternOperation { OperatorKind: BinaryOperatorKind.And } both => Evaluate(both.LeftPattern) & Evaluate(both.RightPattern),
        IBinaryPatternOperation either => Evaluate(either.LeftPattern) | Evaluate(either.RightPattern),
        ITypePatternOperation pattern => Matches(pattern.MatchedType),
        IDeclarationPatternOperation { MatchedType: { } type } => Matches(type),
        IRecursivePatternOperation pattern when !Matches(pattern.MatchedType) => false,
        IPropertyReferenceOperation { Property.Name: "IsCancellationRequested" } check when IsTokenOfInstance(check.Instance) => true,
        _ => null,
    };

    static bool IsCaught(IOperation value) => value is ILocalReferenceOperation && value.Ancestors().OfType<ICatchClauseOperation>()
        .Any(clause => clause.ExceptionDeclarationOrExpression is IVariableDeclaratorOperation caught && value.RefersTo(caught.Symbol));

    static bool IsTokenOfInstance(IOperation? token) =>
        token is IPropertyReferenceOperation { Property: var property } && WorkflowSymbols.IsContext(property.ContainingType);

    /// <summary>A canceled operation throws a <see cref="TaskCanceledException"/>. A clause without a type catches <c>object</c>.</summary>
    static bool Matches(ITypeSymbol type) => SymbolRules.NameOf(type) is "System.Object" or "System.Exception" or "System.SystemException"
        or "System.OperationCanceledException" or "System.Threading.Tasks.TaskCanceledException";
}
