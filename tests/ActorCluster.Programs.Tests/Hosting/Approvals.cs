using System.Collections.Concurrent;

namespace Programs.Hosting;

public sealed record Approval(string By);

/// <summary>The service through which a workflow requests an approval.</summary>
public sealed class Approvals
{
    readonly ConcurrentDictionary<string, TaskCompletionSource> _requests = new();

    public Task RequestAsync(string id)
    {
        SourceOf(id).TrySetResult();
        return Task.CompletedTask;
    }

    public Task RequestOf(string id) => SourceOf(id).Task;

    TaskCompletionSource SourceOf(string id) => _requests.GetOrAdd(id, _ => new(TaskCreationOptions.RunContinuationsAsynchronously));
}

static class ApprovalOperations
{
    public static async Task<Approval> WaitForApproval(this WorkflowContext flow, Approvals approvals)
    {
        var id = flow.Id;
        await flow.Step("request approval", _ => approvals.RequestAsync(id));
        return await flow.WaitForSignal<Approval>();
    }
}
