using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Workflows;

/// <summary>Owns the services that a workflow's constructor gets, and keeps them until the last attempt that can use them has returned.</summary>
sealed class ExecutionScope(WorkflowGrain grain, HostedWorkflow code)
{
    readonly List<Task> _users = [];
    AsyncServiceScope? _scope;

    /// <summary>Gets whether an attempt has had the services, so that a unit of work among them may track its rows.</summary>
    public bool IsUsed { get; private set; }

    /// <summary>Gives the services to one attempt, unless another has had them.</summary>
    public bool TryUse() => !IsUsed && (IsUsed = true);

    public EntityContexts NewContexts() => new(_scope!.Value.ServiceProvider, code.Contexts.Value);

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
