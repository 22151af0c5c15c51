using Microsoft.Extensions.Logging;

namespace ActorCluster.Engine.Tests.CallModes;

/// <summary>Records the warnings of the simulation on the current thread. The log is shared with the tests that run on other threads.</summary>
sealed class ThreadLog : ILoggerFactory, ILogger
{
    readonly int _thread = Environment.CurrentManagedThreadId;

    public List<string> Warnings { get; } = [];

    public ILogger CreateLogger(string categoryName) => this;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning && Environment.CurrentManagedThreadId == _thread;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel)) Warnings.Add(formatter(state, exception));
    }

    public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose() => Warnings.Clear();
}
