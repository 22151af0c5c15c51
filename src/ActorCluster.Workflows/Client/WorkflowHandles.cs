namespace ActorCluster.Workflows;

/// <summary>Finds, starts and awaits workflows, from a client, a node, a grain or a test.</summary>
public static class WorkflowHandles
{
    /// <summary>Returns the handle of an instance. The class selects the version that <see cref="StartAsync"/> starts.</summary>
    public static IWorkflowHandle<TWorkflow> Workflow<TWorkflow>(this IGrainCaller grains, string id) where TWorkflow : Workflow =>
        grains is IMockableWorkflowCaller mock
            ? mock.Workflow<TWorkflow>(id)
            : new WorkflowHandle<TWorkflow>(grains, WorkflowType.Of(typeof(TWorkflow)).Name, id);

    /// <summary>Returns the handle of an instance, for a program that does not have the workflow's class.</summary>
    public static IWorkflowHandle Workflow(this IGrainCaller grains, string name, string id) =>
        grains is IMockableWorkflowCaller mock ? mock.Workflow(name, id) : new WorkflowHandle<Workflow>(grains, name, id);

    /// <summary>Starts the instance, and returns when that has committed. Starting it again with the same input does nothing.</summary>
    /// <exception cref="ArgumentException">The input is too large.</exception>
    /// <exception cref="Protocol.RequestFailedException">The ID exists with another input (<c>Refused</c>), or the call has failed.</exception>
    public static Task StartAsync<TInput, TResult>(
        this IWorkflowHandle<Workflow<TInput, TResult>> handle, TInput input, CancellationToken ct = default) =>
        handle.StartCoreAsync(input, options: null, ct);

    /// <summary>Starts the instance with a business key, or in place of one that has ended.</summary>
    /// <inheritdoc cref="StartAsync" path="/exception"/>
    public static Task StartWithAsync<TInput, TResult>(
        this IWorkflowHandle<Workflow<TInput, TResult>> handle, TInput input, StartOptions options, CancellationToken ct = default) =>
        handle.StartCoreAsync(input, options, ct);

    /// <summary>Waits until the instance has completed, for any length of time, and returns its result.</summary>
    /// <exception cref="WorkflowResultException">It has ended otherwise, is paused, or has not started within about 10 seconds.</exception>
    /// <exception cref="OperationCanceledException">The token has ended the wait. The instance continues.</exception>
    public static Task<TResult> GetResultAsync<TInput, TResult>(
        this IWorkflowHandle<Workflow<TInput, TResult>> handle, CancellationToken ct = default) =>
        handle.GetResultCoreAsync<TResult>(ct);

    /// <summary>Lists the instances of a workflow, without activating them.</summary>
    /// <param name="grains">The grain caller.</param>
    /// <param name="name">The name of the workflow.</param>
    /// <param name="status">The status to select, or null for all.</param>
    /// <param name="version">The version to select, or null for all.</param>
    public static IAsyncEnumerable<WorkflowInfo> ListWorkflows(
        this IGrainCaller grains, string name, WorkflowStatus? status = null, int? version = null) =>
        FindWorkflows(grains, name, new WorkflowFilter { Status = status, Version = version });

    /// <summary>Lists the instances of a workflow that match a filter, without activating them.</summary>
    public static IAsyncEnumerable<WorkflowInfo> FindWorkflows(this IGrainCaller grains, string name, WorkflowFilter filter) =>
        filter.Select(grains, name);
}
