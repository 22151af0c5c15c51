using System.Data.Common;
using ActorCluster.Grains;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Cluster.Tests.Rules;

public interface INotebook : IGrain
{
    Task Write(string text);

    [ReadOnly]
    Task<List<string>> Read();
}

/// <summary>A <see cref="DbContext"/> allows one operation at a time, so a grain that holds one needs exclusive reads.</summary>
public sealed class EntityFrameworkTests : IDisposable
{
    /// <summary>The time that a second call gets to start too early. A correct run does not depend on it.</summary>
    static readonly TimeSpan Overlap = TimeSpan.FromMilliseconds(500);

    readonly SqliteConnection _connection = new("Data Source=:memory:");
    readonly CommandGate _gate = new();

    public void Dispose() => _connection.Dispose();

    [Fact]
    public async Task A_write_during_an_exclusive_query_waits_and_saves_its_row_once()
    {
        await using var app = await StartAsync<NotebookGrain>(exclusiveReads: true);
        var notebook = app.Grains.Notebook("a");
        await notebook.Write("first");

        _gate.IsClosed = true;
        var read = notebook.Read();
        await _gate.Reached.Task.WaitAsync(WaitTimeout);
        var write = notebook.Write("second");
        await Task.WhenAny(write, Task.Delay(Overlap));
        _gate.Opened.SetResult();

        await write;
        Assert.Equal(["first"], await read);
        await notebook.Write("third");
        Assert.Equal(["first", "second", "third"], await notebook.Read());
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public async Task An_injected_context_without_exclusive_reads_is_reported_at_startup(bool exclusiveReads, int warnings)
    {
        await using var app = await StartAsync<NotebookGrain>(exclusiveReads);
        Assert.Equal(warnings, app.Warnings.Count(IsAboutContext));
    }

    [Fact]
    public async Task An_injected_context_factory_is_not_reported()
    {
        await using var app = await StartAsync<FactoryNotebookGrain>(exclusiveReads: false);
        await app.Grains.Notebook("a").Write("first");
        Assert.Equal(["first"], await app.Grains.Notebook("a").Read());
        Assert.DoesNotContain(app.Warnings, IsAboutContext);
    }

    static bool IsAboutContext(string warning) => warning.Contains("DbContext") && warning.Contains("ExclusiveReads");

    async Task<TestApplication> StartAsync<TGrain>(bool exclusiveReads) where TGrain : ReplicatedGrain
    {
        await _connection.OpenAsync();
        var app = TestApplication.Of(services => services
            .AddDbContextFactory<Notes>(options => options.UseSqlite(_connection).AddInterceptors(_gate))
            .AddGrain<TGrain>("notebook", new GrainKindOptions { ExclusiveReads = exclusiveReads }));
        await using var notes = await app.Host.Services.GetRequiredService<IDbContextFactory<Notes>>().CreateDbContextAsync();
        await notes.Database.EnsureCreatedAsync();
        return await app.StartAsync();
    }

    public sealed class Note
    {
        public int Id { get; set; }

        public string Text { get; set; } = "";
    }

    public sealed class Notes(DbContextOptions<Notes> options) : DbContext(options)
    {
        public DbSet<Note> All => Set<Note>();

        public Task WriteAsync(string text)
        {
            All.Add(new Note { Text = text });
            return SaveChangesAsync();
        }

        public Task<List<string>> ReadAsync() => All.OrderBy(note => note.Id).Select(note => note.Text).ToListAsync();
    }

    /// <summary>Holds a command back, as a slow database server does.</summary>
    sealed class CommandGate : DbCommandInterceptor
    {
        public bool IsClosed { get; set; }

        public TaskCompletionSource Reached { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Opened { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override async ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
            DbCommand command, CommandEventData eventData, InterceptionResult<DbDataReader> result, CancellationToken cancellationToken = default)
        {
            if (IsClosed && Reached.TrySetResult()) await Opened.Task;
            return result;
        }
    }

    sealed class NotebookGrain(Notes notes) : ReplicatedGrain<Empty>, INotebook
    {
        public Task Write(string text) => notes.WriteAsync(text);

        public Task<List<string>> Read() => notes.ReadAsync();
    }

    sealed class FactoryNotebookGrain(IDbContextFactory<Notes> factory) : ReplicatedGrain<Empty>, INotebook
    {
        public async Task Write(string text)
        {
            await using var notes = await factory.CreateDbContextAsync();
            await notes.WriteAsync(text);
        }

        public async Task<List<string>> Read()
        {
            await using var notes = await factory.CreateDbContextAsync();
            return await notes.ReadAsync();
        }
    }
}
