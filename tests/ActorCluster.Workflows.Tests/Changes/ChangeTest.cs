using ActorCluster.Simulation.Grains;

namespace ActorCluster.Workflows.Tests.Changes;

/// <summary>The base of tests that run one instance of a workflow class, with default settings.</summary>
public abstract class ChangeTest : IDisposable
{
    protected static readonly TimeSpan Day = TimeSpan.FromDays(1);

    readonly LogLines _warnings = new();
    Func<Workflow> _create = () => Scripted.Types;

    protected WorkflowOptions Options { get; } = new();

    protected Gateway Gateway { get; } = new();

    protected IEnumerable<string> Warnings => _warnings;

    protected GrainTest Test =>
        field ??= GrainTest.OfKinds((kinds, _) => kinds.AddWorkflows(Options, NodeServices.Logging(_warnings), () => _create()));

    protected IWorkflowHandle<Scripted> Run => Test.Workflow<Scripted>("a");

    public void Dispose()
    {
        Test.Dispose();
        _warnings.Dispose();
        GC.SuppressFinalize(this);
    }

    protected Task StartAsync(Func<Workflow> create)
    {
        _create = create;
        return Run.StartAsync("");
    }

    protected Task StartAsync(Script code) => StartAsync(() => new Scripted(code));

    protected void Deploy(Func<Workflow> create)
    {
        _create = create;
        Test.Restart();
    }

    protected Task SleepAsync(int seconds) => Task.Delay(TimeSpan.FromSeconds(seconds), Test.Time);

    protected async Task<string> HistoryAsync() => (await Run.GetHistoryAsync()).ToJson();

    protected async Task AssertCompletesAsync(string result)
    {
        Assert.Equal(result, await Run.GetResultAsync());
        Assert.Empty(Warnings);
    }

    protected async Task AssertPausesAsync(string reason)
    {
        var stopped = await Assert.ThrowsAsync<WorkflowResultException>(() => Run.GetResultAsync());
        Assert.Contains(reason, stopped.Message, StringComparison.Ordinal);
        Assert.Equal(WorkflowStatus.Paused, stopped.Info.Status);
    }
}
