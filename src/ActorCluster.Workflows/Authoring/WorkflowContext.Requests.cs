using System.Runtime.CompilerServices;

namespace ActorCluster.Workflows;

// Lets callers read and change a running workflow.
public sealed partial class WorkflowContext
{
    /// <summary>Sets the value of <see cref="WorkflowInfo.CustomStatus"/>, which lists show without running any code.</summary>
    /// <exception cref="ArgumentException">The value has more than 4 KiB.</exception>
    public void SetStatus<T>(T status)
    {
        _execution.CheckAccess();
        var json = Payload.Write(status, "status");
        _execution.CustomStatus = status is null ? "" : WorkflowLimits.CheckedValue(json, "status", WorkflowLimits.StatusBytes);
    }

    /// <summary>Sets the key by which <see cref="WorkflowFilter.BusinessKey"/> finds the instance. It has up to 200 characters.</summary>
    public void SetBusinessKey(string key)
    {
        _execution.CheckAccess();
        _execution.BusinessKey = WorkflowLimits.CheckedName(key, nameof(key));
    }

    /// <summary>Serves one type of query from now on, also after the instance has ended.</summary>
    /// <param name="handler">Reads the workflow's variables. It runs on a replay of its own, so a change to them has no effect.</param>
    public void OnQuery<TQuery, TResult>(Func<TQuery, TResult> handler) where TQuery : class, IWorkflowQuery<TResult>
    {
        _execution.CheckAccess();
        _execution.Queries.Set(new Handler(typeof(TQuery), query => Task.FromResult(Payload.Write(handler((TQuery)query), "result"))));
    }

    /// <summary>Serves one type of update from now on.</summary>
    /// <param name="handler">
    /// Is workflow code, which can change variables and await operations. Its result or its exception goes to the caller. An update fails if the
    /// run ends before its handler.
    /// </param>
    /// <param name="validate">Throws to reject an update, which then does not enter the history. Its changes are discarded.</param>
    /// <exception cref="ArgumentException">The validator is asynchronous.</exception>
    public void OnUpdate<TUpdate, TResult>(Func<TUpdate, Task<TResult>> handler, Action<TUpdate>? validate = null)
        where TUpdate : class, IWorkflowUpdate<TResult>
    {
        _execution.CheckAccess();
        if (validate?.Method.IsDefined(typeof(AsyncStateMachineAttribute), inherit: false) == true)
            throw new ArgumentException("The validator is asynchronous, so it cannot reject an update. Await in the handler.", nameof(validate));
        _execution.Updates.Set(new Handler(typeof(TUpdate), RunAsync, validate is null ? null : update => validate((TUpdate)update)));

        async Task<string> RunAsync(object update) => Payload.Write(await handler((TUpdate)update), "result");
    }
}
