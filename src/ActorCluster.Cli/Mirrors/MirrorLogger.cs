using Microsoft.Extensions.Logging;
using Spectre.Console;

namespace ActorCluster.Cli.Mirrors;

/// <summary>Writes the log of a mirror to standard error. In a terminal, the lines appear above the progress bar.</summary>
sealed class MirrorLogger(ActorCtl ctl, TimeProvider time) : ILogger
{
    public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (!IsEnabled(logLevel)) return;
        var line = $"{PointInTime.Format(time.GetUtcNow())} {Protocol.Printable.Of(formatter(state, exception))}";
        if (ctl.ErrorConsole is { } terminal) terminal.WriteLine(line);
        else ctl.Errors.WriteLine(line);
    }
}
