using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Workflows;

/// <summary>Owns the services that a workflow's constructor gets, and keeps them until the last attempt that can use them has returned.</summary>
sealed class ExecutionScope(WorkflowGrain grain, HostedWorkflow code)
{
    readonly List<Task> _users = [];
    AsyncServiceScope? _scope;

    public Workflow CreateWorkflow()
    {
        _scope ??= grain.Host.Services.CreateAsyncScope();
        return code.Create(_scope.Value.ServiceProvider);
    }

    public void KeepUntil(Task returned)
    {
        _users.RemoveAll(user => user.IsCompleted);
        _users.Add(returned);
    }

    /// <summary>Never throws.</summary>
    public async Task ReleaseAsync()
    {
        try
        {
            foreach (var user in _users) await user;
            if (_scope is { } scope) await scope.DisposeAsync();
        }
        catch (Exception e)
        {
            grain.Host.Telemetry.CleanupFailed(grain.Name, e);
        }
    }
}
