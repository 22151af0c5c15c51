namespace ActorCluster.Workflows;

/// <summary>
/// Refers to one instance of a workflow, which need not exist yet. Its methods are grain calls, so those without a result also work inside
/// <c>Send</c>. An instance rejects an invalid request with a <see cref="Protocol.RequestFailedException"/> whose error is <c>Refused</c>.
/// </summary>
public interface IWorkflowHandle
{
    /// <summary>Gets the name of the workflow.</summary>
    string Name { get; }

    /// <summary>Gets the ID of the instance.</summary>
    string Id { get; }

    /// <summary>Buffers a signal until the workflow waits for its type, also before the start. An instance that has ended rejects it.</summary>
    /// <exception cref="ArgumentException">The signal is too large.</exception>
    Task SignalAsync(object signal, CancellationToken ct = default);

    /// <summary>Makes the open operations throw <see cref="OperationCanceledException"/>. The workflow can then compensate.</summary>
    Task CancelAsync(CancellationToken ct = default);

    /// <summary>Ends the instance and its children immediately, without running any workflow code.</summary>
    Task TerminateAsync(string reason = "", CancellationToken ct = default);

    /// <summary>Runs a paused instance again. It pauses again if the cause remains.</summary>
    Task ResumeAsync(CancellationToken ct = default);

    /// <summary>Runs a paused or ended instance again from the last operation that has a name. Nothing is undone.</summary>
    Task RestartAsync(string step, CancellationToken ct = default);

    /// <summary>Runs a paused or ended instance again from the operation that has a number. Nothing is undone.</summary>
    Task RestartAsync(int operation, CancellationToken ct = default);

    /// <summary>Returns the current status, which is <see cref="WorkflowStatus.NotStarted"/> for an unknown ID.</summary>
    Task<WorkflowInfo> GetInfoAsync(CancellationToken ct = default);

    /// <summary>Returns the history of the current run.</summary>
    Task<WorkflowHistory> GetHistoryAsync(CancellationToken ct = default);

    // The following members have bodies, so that an application's fakes of this interface keep compiling.

    /// <summary>Buffers a signal that only <see cref="WorkflowContext.WaitForKeyedSignal"/> with the same key consumes.</summary>
    /// <exception cref="ArgumentException">The signal is too large, or the key is invalid.</exception>
    Task SignalKeyAsync(string key, object signal, CancellationToken ct = default) => throw new NotSupportedException();

    /// <summary>Removes a buffered signal, by its number from <see cref="InspectAsync"/>.</summary>
    Task RemoveSignalAsync(long number, CancellationToken ct = default) => throw new NotSupportedException();

    /// <summary>Returns what the workflow's handler reads from its variables, after all signals that were sent before.</summary>
    /// <exception cref="Protocol.RequestFailedException">The workflow has no such handler, or the handler has thrown (<c>Refused</c>).</exception>
    Task<TResult> QueryAsync<TResult>(IWorkflowQuery<TResult> query, CancellationToken ct = default) => throw new NotSupportedException();

    /// <summary>Has the workflow validate and handle an update, waits for any length of time, and returns the handler's result.</summary>
    /// <param name="update">The update.</param>
    /// <param name="id">Makes a retry safe: the same ID returns the first outcome. By default, each call is a new update.</param>
    /// <param name="ct">Ends the wait, but not the update.</param>
    /// <exception cref="WorkflowUpdateException">The update was rejected or has failed, or the instance has paused.</exception>
    Task<TResult> UpdateAsync<TResult>(IWorkflowUpdate<TResult> update, string? id = null, CancellationToken ct = default) =>
        throw new NotSupportedException();

    /// <summary>
    /// Runs only the failed operations of a failed instance again, and keeps all other outcomes. If the code has already reacted to every failure
    /// with other operations, nothing runs, and the instance fails again with that reason.
    /// </summary>
    Task RetryAsync(CancellationToken ct = default) => throw new NotSupportedException();

    /// <summary>Returns the open operations and the buffered signals.</summary>
    Task<WorkflowInspection> InspectAsync(CancellationToken ct = default) => throw new NotSupportedException();
}

/// <summary>A handle that can also start the instance and await its result, through <see cref="WorkflowHandles"/>.</summary>
/// <typeparam name="TWorkflow">The workflow's class, from which the compiler infers the types of the input and the result.</typeparam>
public interface IWorkflowHandle<out TWorkflow> : IWorkflowHandle where TWorkflow : Workflow
{
    /// <summary>
    /// Implements <see cref="WorkflowHandles.StartAsync"/> and <see cref="WorkflowHandles.StartWithAsync"/>. Set it up in a mock. Other code should
    /// call those methods, for which the compiler checks the type of the input.
    /// </summary>
    Task StartCoreAsync<TInput>(TInput input, StartOptions? options = null, CancellationToken ct = default);

    /// <summary>
    /// Implements <see cref="WorkflowHandles.GetResultAsync"/>. Set it up in a mock. Other code should call that method, for which the compiler
    /// infers the type of the result.
    /// </summary>
    Task<TResult> GetResultCoreAsync<TResult>(CancellationToken ct = default);
}
