using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Workflows.Tests;

/// <summary>Runs steps that use a <c>DbContext</c> of their workflow's constructor. The input of an instance lists its steps.</summary>
public sealed class UnitOfWorkTests(UnitOfWorkTests.Node node) : IClassFixture<UnitOfWorkTests.Node>
{
    readonly string _id = Guid.NewGuid().ToString("N");

    IWorkflowHandle<Steps> Run => node.Host.Services.GetRequiredService<IGrainCaller>().Workflow<Steps>(_id);

    [Theory]
    [InlineData("add", "Shop")]
    [InlineData("begin", "Shop")]
    [InlineData("add-through-repository", "Pooled")]
    public async Task A_step_that_leaves_work_for_a_later_one_pauses(string step, string context)
    {
        await Run.StartAsync($"{step} save");

        var stopped = await Assert.ThrowsAsync<WorkflowResultException>(() => Run.GetResultAsync(Soon));
        Assert.Equal(WorkflowStatus.Paused, stopped.Info.Status);
        Assert.Contains($"'{step}' has left unsaved changes or a transaction in its {context}", stopped.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("insert read raise read", "1 0 1 1")]
    [InlineData("insert insert-again read", "1 0 0")]
    [InlineData("insert update-deleted-row read", "1 0 0")]
    [InlineData("discard insert", "1 1")]
    public async Task Correct_steps_complete(string steps, string results)
    {
        await Run.StartAsync(steps);

        Assert.Equal(results, await Run.GetResultAsync(Soon));
    }

    public sealed class Node : IAsyncLifetime
    {
        readonly string _file = Path.GetTempFileName();

        public IHost Host { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            var source = new SqliteConnectionStringBuilder { DataSource = _file, Pooling = false }.ToString();
            var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
            builder.Services.AddWorkflow<Steps>().AddActorCluster(options => options.RequestTimeout = TimeSpan.FromSeconds(60)).UseTestNode();
            builder.Services.AddDbContext<Shop>(db => db.UseSqlite(source)).AddDbContextPool<Pooled>(db => db.UseSqlite(source));
            builder.Services.AddScoped<Repository>();
            Host = builder.Build();
            await using (var scope = Host.Services.CreateAsyncScope())
                await scope.ServiceProvider.GetRequiredService<Shop>().Database.EnsureCreatedAsync();
            await Host.StartAsync(Soon);
        }

        public async Task DisposeAsync()
        {
            await Host.StopAsync(Soon);
            Host.Dispose();
            File.Delete(_file);
        }
    }

    sealed class Row
    {
        public required string Id { get; set; }

        public int Level { get; set; }
    }

    sealed class Shop(DbContextOptions<Shop> options) : DbContext(options)
    {
        public DbSet<Row> Rows => Set<Row>();
    }

    sealed class Pooled(DbContextOptions<Pooled> options) : DbContext(options)
    {
        public DbSet<Row> Rows => Set<Row>();
    }

    sealed class Repository(Pooled db)
    {
        public void Add(string id) => db.Rows.Add(new Row { Id = id });
    }

    [Workflow("steps")]
    sealed class Steps(Shop db, Repository repository) : Workflow<string, string>
    {
        public override async Task<string> RunAsync(WorkflowContext flow, string input)
        {
            List<int> results = [];
            var id = flow.Id;
            foreach (var name in input.Split(' '))
                results.Add(await flow.Step(name, _ => RunAsync(name, id), new StepOptions { DiscardsChanges = name == "discard" }));
            return string.Join(' ', results);
        }

        async Task<int> RunAsync(string step, string id)
        {
            if (step is "add" or "discard" or "insert" or "insert-again") db.Rows.Add(new Row { Id = id });
            if (step is "update-deleted-row") db.Rows.Update(new Row { Id = "deleted" });
            if (step is "add-through-repository") repository.Add(id);
            if (step is "begin") await db.Database.BeginTransactionAsync();
            try
            {
                return step switch
                {
                    "save" or "insert" or "insert-again" or "update-deleted-row" => await db.SaveChangesAsync(),
                    "read" => (await db.Rows.SingleAsync(row => row.Id == id)).Level,
                    "raise" => await db.Rows.Where(row => row.Id == id).ExecuteUpdateAsync(row => row.SetProperty(one => one.Level, 1)),
                    _ => 1,
                };
            }
            catch (DbUpdateException)
            {
                return 0;
            }
        }
    }
}
