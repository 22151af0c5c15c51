using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Raft.Tests.Snapshots;

/// <summary>A logger that records messages at warning level and above.</summary>
sealed class WarningLog : ILogger
{
    readonly ConcurrentQueue<string> _lines = new();

    public IReadOnlyCollection<string> Lines => _lines;

    public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel)) _lines.Enqueue(formatter(state, exception));
    }
}

/// <summary>Gives every category the same logger.</summary>
sealed class SingleLoggerFactory(ILogger logger) : ILoggerFactory
{
    public ILogger CreateLogger(string categoryName) => logger;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("This factory has only one logger.");

    public void Dispose()
    {
    }
}
