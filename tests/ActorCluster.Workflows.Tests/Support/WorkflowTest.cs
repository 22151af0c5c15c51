using ActorCluster.Protocol;
using ActorCluster.Simulation.Grains;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using Empty = Google.Protobuf.WellKnownTypes.Empty;

namespace ActorCluster.Workflows.Tests;

/// <summary>The base of tests that run scripted workflows on one node, in virtual time.</summary>
public abstract class WorkflowTest : IDisposable
{
    protected static readonly TimeSpan Day = TimeSpan.FromDays(1);
    protected static readonly StepOptions NoRetries = new() { MaxAttempts = 1 };

    protected WorkflowOptions Options { get; } = new();

    protected IServiceProvider Services { get; set; } = new ServiceCollection().BuildServiceProvider();

    protected Script Code { get; set; } = (_, input) => Task.FromResult(input);

    protected Script ChildCode { get; set; } = (_, input) => Task.FromResult(input);

    /// <summary>Gets what the steps have done.</summary>
    protected List<string> Effects { get; } = [];

    protected GrainTest Test => field ??= GrainTest.OfKinds((kinds, _) => kinds
        .Add<LedgerGrain>("ledger")
        .AddWorkflows(Options, Services, () => new Scripted(Code), () => new ScriptedChild(ChildCode)));

    protected IWorkflowHandle<Scripted> Run => Test.Workflow<Scripted>("a");

    public void Dispose()
    {
        Test.Dispose();
        GC.SuppressFinalize(this);
    }

    protected static async Task AssertRefusedAsync(string reason, Func<Task> request)
    {
        var error = await Assert.ThrowsAnyAsync<RequestFailedException>(request);
        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
        Assert.Equal(ErrorCode.Refused, error.Error);
    }

    /// <summary>Sends a request as a program does that lacks the workflow's classes.</summary>
    protected static Task<Empty> SendAsync<T>(GrainTest test, T request) where T : class, IMessage<T>, new()
    {
        var method = new GrainMethod<T, Empty>(request.Descriptor.FullName, GrainFormat.Protobuf<T>(), GrainFormat.Protobuf<Empty>());
        return test.CallAsync(method, "workflow-main", "a", request);
    }

    protected Task StartAsync(Script code, string input = "")
    {
        Code = code;
        return Run.StartAsync(input);
    }

    protected async Task<string> ResultOfAsync(Script code)
    {
        await StartAsync(code);
        return await Run.GetResultAsync();
    }

    /// <summary>Runs a step that notes its name, and returns it.</summary>
    protected Task<string> Note(WorkflowContext flow, string name) => flow.Step(name, _ => NoteAsync(name));

    protected Task<string> NoteAsync(string effect)
    {
        Effects.Add(effect);
        return Task.FromResult(effect);
    }

    protected Task SleepAsync(int seconds, CancellationToken ct = default) => Task.Delay(TimeSpan.FromSeconds(seconds), Test.Time, ct);

    protected void Advance(int seconds) => Test.Advance(TimeSpan.FromSeconds(seconds));

    protected void Deploy(Script code)
    {
        Code = code;
        Test.Restart();
    }

    protected async Task<WorkflowResultException> AssertStopsAsync(WorkflowStatus status, string reason = "")
    {
        var stopped = await Assert.ThrowsAsync<WorkflowResultException>(() => Run.GetResultAsync());
        Assert.Contains(reason, stopped.Message, StringComparison.Ordinal);
        Assert.Equal(status, stopped.Info.Status);
        return stopped;
    }

    protected async Task<List<WorkflowEntry>> EntriesAsync(WorkflowEntryType type) =>
        [.. (await Run.GetHistoryAsync()).Entries.Where(entry => entry.Type == type)];

    protected Task<int> CountAsync(string workflow, WorkflowStatus status) => Test.ListWorkflows(workflow, status).CountAsync().AsTask();
}
