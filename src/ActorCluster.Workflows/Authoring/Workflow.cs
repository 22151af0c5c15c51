namespace ActorCluster.Workflows;

/// <summary>The non-generic base class of <see cref="Workflow{TInput, TResult}"/>.</summary>
public abstract class Workflow
{
    private protected Workflow()
    {
    }

    /// <summary>Runs the workflow, and returns its serialized result.</summary>
    internal abstract Task<string> InvokeAsync(WorkflowContext flow, object? input, Action<Exception> onUnstorableResult);
}

/// <summary>The base class of a durable workflow. The derived class needs a <see cref="WorkflowAttribute"/>, and can inject services.</summary>
/// <typeparam name="TInput">The type of the input.</typeparam>
/// <typeparam name="TResult">The type of the result.</typeparam>
public abstract class Workflow<TInput, TResult> : Workflow
{
    /// <summary>
    /// Runs the workflow. After a failure or a long wait, this method runs again from its beginning, and its operations return their recorded
    /// outcomes. It must therefore be deterministic, and await only the operations of <paramref name="flow"/>.
    /// </summary>
    public abstract Task<TResult> RunAsync(WorkflowContext flow, TInput input);

    internal sealed override async Task<string> InvokeAsync(WorkflowContext flow, object? input, Action<Exception> onUnstorableResult)
    {
        var result = await RunAsync(flow, (TInput)input!);
        try
        {
            return Payload.Write(result, "result");
        }
        catch (Exception e) when (!MemoryShortage.Caused(e))
        {
            onUnstorableResult(e);
            throw;
        }
    }
}
