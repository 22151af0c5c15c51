using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Sql.Tests.Fixture;

/// <summary>Collects a mirror's log.</summary>
sealed class MirrorLines : ILogger
{
    /// <summary>The beginning of the message with which a mirror announces that it writes all rows.</summary>
    public const string FullLoad = "Loading all";

    readonly ConcurrentQueue<string> _lines = new();

    public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        _lines.Enqueue($"{formatter(state, exception)}{exception}");

    public override string ToString() => string.Join('\n', _lines);
}
