using System.Collections.Concurrent;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Testing;

/// <summary>An application with one node, and the entries that it logs.</summary>
sealed class TestApplication : IAsyncDisposable, ILoggerProvider, ILogger
{
    readonly ConcurrentQueue<(LogLevel Level, string Text, Exception? Error)> _entries = new();
    volatile TaskCompletionSource _logged = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <param name="builder">The application's builder, with its registrations.</param>
    /// <param name="build">Builds the host.</param>
    public TestApplication(IHostApplicationBuilder builder, Func<IHost> build)
    {
        builder.Logging.ClearProviders().AddProvider(this);
        Host = build();
    }

    public IHost Host { get; }

    public ClusterNode Node => Host.Services.GetRequiredService<ClusterNode>();

    public IGrainCaller Grains => Host.Services.GetRequiredService<IGrainCaller>();

    public IReadOnlyList<(LogLevel Level, string Text, Exception? Error)> Log => [.. _entries];

    /// <summary>Receives the text of each entry before it is recorded, on the thread that logs it.</summary>
    public Action<string>? Logging { get; set; }

    public IEnumerable<string> Warnings => Log.Where(entry => entry.Level == LogLevel.Warning).Select(entry => entry.Text);

    /// <summary>Creates an application whose node is fully configured.</summary>
    public static TestApplication Of(Action<IServiceCollection> add, Action<ActorClusterOptions>? configure = null)
    {
        var address = Ports.TakeAddress();
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        add(builder.Services);
        builder.Services.AddActorCluster(node =>
        {
            (node.Name, node.Listen, node.Seeds, node.Expect, node.Partitions) = ("n1", address, [address], 1, 1);
            (node.DataDirectory, node.RequestTimeout) = (ActorClusterOptions.InMemory, TimeSpan.FromSeconds(60));
            configure?.Invoke(node);
        });
        return new TestApplication(builder, builder.Build);
    }

    /// <summary>Returns an assembly that contains only some types, for <c>AddGrains</c> to scan.</summary>
    public static Assembly AssemblyOf(params Type[] types) => new PartialAssembly(types);

    public async Task<TestApplication> StartAsync()
    {
        await Host.StartAsync();
        await Node.Joined.WaitAsync(TimeSpan.FromSeconds(60));
        return this;
    }

    /// <summary>Waits for a log entry that contains a text, and returns it.</summary>
    public async Task<string> LoggedAsync(string text)
    {
        while (true)
        {
            var next = _logged.Task;
            if (_entries.FirstOrDefault(entry => entry.Text.Contains(text, StringComparison.Ordinal)).Text is { } found) return found;
            await next;
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (Host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted.IsCancellationRequested) await Host.StopAsync();
        await ((IAsyncDisposable)Host).DisposeAsync();
    }

    ILogger ILoggerProvider.CreateLogger(string categoryName) => this;

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        var text = formatter(state, exception);
        Logging?.Invoke(text);
        _entries.Enqueue((logLevel, text, exception));
        Interlocked.Exchange(ref _logged, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }

    void IDisposable.Dispose()
    {
    }

    sealed class PartialAssembly(Type[] types) : Assembly
    {
        public override Type[] GetTypes() => types;

        public override AssemblyName GetName() => new("Sample");
    }
}
