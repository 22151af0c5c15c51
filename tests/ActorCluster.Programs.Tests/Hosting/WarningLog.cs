using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Programs.Hosting;

/// <summary>Collects the node's warnings and errors.</summary>
sealed class WarningLog : ILoggerProvider
{
    readonly ConcurrentQueue<string> _entries = new();

    /// <summary>Removes and returns the entries so far.</summary>
    public string[] Take()
    {
        var taken = new List<string>();
        while (_entries.TryDequeue(out var entry)) taken.Add(entry);
        return [.. taken];
    }

    public ILogger CreateLogger(string categoryName) => new Logger(categoryName, _entries);

    public void Dispose()
    {
    }

    sealed class Logger(string category, ConcurrentQueue<string> entries) : ILogger
    {
        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel)) entries.Enqueue($"{category}: {formatter(state, exception)} {exception?.Message}");
        }
    }
}
