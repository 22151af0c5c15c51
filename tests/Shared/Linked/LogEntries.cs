using Microsoft.Extensions.Logging;
using Proto;

namespace ActorCluster.Testing;

/// <summary>Collects the warnings and errors of all nodes in the process. A test recognizes its own entries by the name of its kind.</summary>
sealed class LogEntries : ILoggerFactory, ILogger
{
    readonly List<string> _entries = [];
    readonly IDisposable _registration;
    TaskCompletionSource _added = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public LogEntries() => _registration = EngineLog.To(this);

    /// <summary>The entries so far that contain all the texts, each with its exception.</summary>
    public string[] With(params string[] texts)
    {
        lock (_entries) return [.. _entries.Where(entry => texts.All(text => entry.Contains(text, StringComparison.Ordinal)))];
    }

    /// <summary>Waits for the first entry that contains all the texts.</summary>
    public async Task<string> FirstWithAsync(params string[] texts)
    {
        var deadline = Soon;
        while (true)
        {
            var added = Volatile.Read(ref _added).Task;
            if (With(texts) is [var first, ..]) return first;
            await added.WaitAsync(deadline);
        }
    }

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (!IsEnabled(logLevel)) return;
        lock (_entries) _entries.Add($"{formatter(state, exception)} {exception}");
        Interlocked.Exchange(ref _added, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("This factory is its own provider.");

    public void Dispose() => _registration.Dispose();
}
