namespace ActorCluster.Workflows;

/// <summary>A child workflow that has yet to be started with <see cref="ChildWorkflows.RunAsync"/>.</summary>
/// <typeparam name="TWorkflow">The child's class, from which the compiler infers the types of the input and the result.</typeparam>
public interface IChildWorkflow<out TWorkflow> where TWorkflow : Workflow
{
    internal Task<TResult> Start<TInput, TResult>(TInput input, CancellationToken? cancellation);
}

/// <summary>Runs child workflows.</summary>
public static class ChildWorkflows
{
    /// <summary>Starts the child exactly once, and returns its result. Canceling it waits until the child has ended.</summary>
    /// <exception cref="WorkflowOperationException">The child has failed, or an operator has canceled or terminated it.</exception>
    public static Task<TResult> RunAsync<TInput, TResult>(
        this IChildWorkflow<Workflow<TInput, TResult>> child, TInput input, CancellationToken? cancellation = null) =>
        child.Start<TInput, TResult>(input, cancellation);
}

sealed class ChildWorkflow<TWorkflow>(Execution execution) : IChildWorkflow<TWorkflow> where TWorkflow : Workflow
{
    Task<TResult> IChildWorkflow<TWorkflow>.Start<TInput, TResult>(TInput input, CancellationToken? cancellation)
    {
        var type = WorkflowType.Of(typeof(TWorkflow));
        var child = new Child { Workflow = type.Name, Version = type.Version };
        var operation = new Operation(OperationKind.Child, type.Name) { Child = child, Input = Payload.Write(input, "input"), Argument = input };
        return execution.Begin(operation, Payload.Read<TResult>, cancellation);
    }
}
