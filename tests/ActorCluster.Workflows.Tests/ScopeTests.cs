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

    [Theory]
    [InlineData("scoped")]
    [InlineData("transient")]
    [InlineData("factory")]
    [InlineData("client")]
    public async Task A_later_step_does_not_read_a_row_that_a_service_of_the_constructor_tracks(string lifetime)
    {
        using var host = await StartAsync<Rereading>(services => _ = lifetime switch
        {
            "scoped" => services.AddScoped<IRows>(scope => scope.GetRequiredService<UnitOfWork>()),
            "transient" => services.AddTransient<IRows, UnitOfWork>(),
            "factory" => services.AddTransient<IRows>(scope => new RowClient(null, scope.GetRequiredService<UnitOfWork>())),
            _ => services.AddHttpClient<IRows, RowClient>().Services,
        });
        var run = host.Services.GetRequiredService<IGrainCaller>().Workflow<Rereading>("a");

        await run.StartAsync(3);

        Assert.Equal([0, 1, 2], await run.GetResultAsync(Soon));
        await host.StopAsync(Soon);
    }

    [Fact]
    public async Task Parallel_steps_and_calls_do_not_share_a_service_of_the_constructor()
    {
        using var host = await StartAsync<FanningOut>();
        var run = host.Services.GetRequiredService<IGrainCaller>().Workflow<FanningOut>("a");

        await run.StartAsync(20);

        Assert.Equal(Enumerable.Repeat(1, 20), await run.GetResultAsync(Soon));
        Assert.Equal(20, _database.Count);
        await host.StopAsync(Soon);
    }

    [Fact]
    public async Task HTTP_clients_cause_no_replay()
    {
        using var host = await StartAsync<Calling>(services => services.AddHttpClient<PlainClient>());
        var run = host.Services.GetRequiredService<IGrainCaller>().Workflow<Calling>("a");

        await run.StartAsync(3);

        Assert.Single((await run.GetResultAsync(Soon)).Distinct());
        await host.StopAsync(Soon);
    }

    [Fact]
    public async Task Steps_can_capture_the_elements_of_an_injected_collection()
    {
        using var host = await StartAsync<Notifying>(services => services.AddTransient<IRows, UnitOfWork>().AddTransient<IRows, UnitOfWork>());
        var run = host.Services.GetRequiredService<IGrainCaller>().Workflow<Notifying>("a");

        await run.StartAsync(0);

        Assert.Equal(1, await run.GetResultAsync(Soon));
        await host.StopAsync(Soon);
    }

    async Task<IHost> StartAsync<TWorkflow>(Action<IServiceCollection>? register = null) where TWorkflow : Workflow
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddWorkflow<TWorkflow>().AddActorCluster(node => node.RequestTimeout = TimeSpan.FromSeconds(60)).UseTestNode();
        builder.Services.AddSingleton(_database).AddScoped<UnitOfWork>();
        register?.Invoke(builder.Services);
        var host = builder.Build();
        await host.StartAsync(Soon);
        return host;
    }

    sealed class Database : ConcurrentQueue<string>;

    interface IRows
    {
        /// <summary>Returns the number of rows that it has first seen, and then lets another writer add one.</summary>
        Task<int> CountAsync();
    }

    sealed class RowClient(HttpClient? http, UnitOfWork db) : IRows
    {
        public HttpClient? Http => http;

        public Task<int> CountAsync() => db.CountAsync();
    }

    sealed class PlainClient(HttpClient http)
    {
        public HttpClient Http => http;

        public Guid Id { get; } = Guid.NewGuid();
    }

    sealed class UnitOfWork(Database database) : IRows
    {
        readonly List<string> _added = [];
        int? _tracked;

        public Task<int> CountAsync()
        {
            _tracked ??= database.Count;
            database.Enqueue("other");
            return Task.FromResult(_tracked.Value);
        }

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

    [Workflow("rereading")]
    sealed class Rereading(IRows rows) : Workflow<int, List<int>>
    {
        public override async Task<List<int>> RunAsync(WorkflowContext flow, int input)
        {
            var counts = new List<int>();
            while (counts.Count < input) counts.Add(await flow.Step("count", _ => rows.CountAsync()));
            return counts;
        }
    }

    [Workflow("fanning-out")]
    sealed class FanningOut(UnitOfWork db) : Workflow<int, int[]>
    {
        public override Task<int[]> RunAsync(WorkflowContext flow, int input) => Task.WhenAll(Enumerable.Range(0, input).Select(row => row == 0
            ? flow.Call("insert", _ => db.InsertAsync($"{row}", timesOut: false))
            : flow.Step("insert", _ => db.InsertAsync($"{row}", timesOut: false))));
    }

    [Workflow("calling")]
    sealed class Calling(PlainClient client, HttpClient http) : Workflow<int, Guid[]>
    {
        public override Task<Guid[]> RunAsync(WorkflowContext flow, int input) =>
            Task.WhenAll(Enumerable.Range(0, input).Select(_ => flow.Step("call", _ => Task.FromResult(http == client.Http ? default : client.Id))));
    }

    [Workflow("notifying")]
    sealed class Notifying(IEnumerable<IRows> all) : Workflow<int, int>
    {
        public override async Task<int> RunAsync(WorkflowContext flow, int input)
        {
            foreach (var rows in all) input += await flow.Step("count", _ => all.Contains(rows) ? rows.CountAsync() : Task.FromResult(-1));
            return input;
        }
    }

    [Workflow("resolving")]
    sealed class Resolving : Workflow<string[], int[]>
    {
        public override Task<int[]> RunAsync(WorkflowContext flow, string[] input) => Task.WhenAll(input.Select(row =>
            flow.Step("insert", step => step.Services.GetRequiredService<UnitOfWork>().InsertAsync(row, timesOut: step.Attempt == 1), Immediately)));
    }
}
