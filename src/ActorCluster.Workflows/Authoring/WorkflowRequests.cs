namespace ActorCluster.Workflows;

/// <summary>Marks a type as a query, which reads a workflow through the handler of <see cref="WorkflowContext.OnQuery"/>.</summary>
/// <typeparam name="TResult">The type of the result.</typeparam>
public interface IWorkflowQuery<TResult>;

/// <summary>Marks a type as an update, which changes a workflow through a handler that its <see cref="WorkflowContext"/> has registered.</summary>
/// <typeparam name="TResult">The type of the result.</typeparam>
public interface IWorkflowUpdate<TResult>;
