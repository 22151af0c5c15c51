using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Workflows.Tests;

/// <summary>Runs steps that use a scoped unit of work, which behaves like a DbContext, on a real node.</summary>
public sealed class ScopeTests
{
    static readonly StepOptions Immediately = new() { RetryDelay = TimeSpan.Zero };

    readonly Database _database = new();

    [Fact]
    public async Task A_retry_does_not_save_what_the_failed_attempt_added_to_an_injected_service()
    {
        using var host = await StartAsync<Injecting>();
        var run = host.Services.GetRequiredService<IGrainCaller>().Workflow<Injecting>("a");

        await run.StartAsync("row");
        await run.GetResultAsync(Soon);

        Assert.Equal(["row"], _database);
        await host.StopAsync(Soon);
    }

    [Fact]
    public async Task Each_attempt_of_parallel_steps_has_its_own_scope()
    {
        using var host = await StartAsync<Resolving>();
        var run = host.Services.GetRequiredService<IGrainCaller>().Workflow<Resolving>("a");

        await run.StartAsync(["a", "b"]);
        await run.GetResultAsync(Soon);

        Assert.Equal(["a", "b"], _database.Order());
        await host.StopAsync(Soon);
    }

    async Task<IHost> StartAsync<TWorkflow>() where TWorkflow : Workflow
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddWorkflow<TWorkflow>().AddActorCluster(node => node.RequestTimeout = TimeSpan.FromSeconds(60)).UseTestNode();
        builder.Services.AddSingleton(_database).AddScoped<UnitOfWork>();
        var host = builder.Build();
        await host.StartAsync(Soon);
        return host;
    }

    sealed class Database : ConcurrentQueue<string>;

    sealed class UnitOfWork(Database database)
    {
        readonly List<string> _added = [];

        public Task<int> InsertAsync(string row, bool timesOut)
        {
            _added.Add(row);
            if (timesOut) throw new TimeoutException();
            _added.ForEach(database.Enqueue);
            return Task.FromResult(_added.Count);
        }
    }

    [Workflow("injecting")]
    sealed class Injecting(UnitOfWork db) : Workflow<string, int>
    {
        public override Task<int> RunAsync(WorkflowContext flow, string input) =>
            flow.Step("insert", step => db.InsertAsync(input, timesOut: step.Attempt == 1), Immediately);
    }

    [Workflow("resolving")]
    sealed class Resolving : Workflow<string[], int[]>
    {
        public override Task<int[]> RunAsync(WorkflowContext flow, string[] input) => Task.WhenAll(input.Select(row =>
            flow.Step("insert", step => step.Services.GetRequiredService<UnitOfWork>().InsertAsync(row, timesOut: step.Attempt == 1), Immediately)));
    }
}
