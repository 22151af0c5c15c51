using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Proto;

/// <summary>
/// Routes Proto.Actor's log. Proto.Actor has one logger factory per process (<see cref="Log.SetLoggerFactory"/>), its types keep the first loggers
/// that they get, and most of its log messages do not identify a system. Every host in the process therefore receives all of them.
/// </summary>
static class EngineLog
{
    static readonly Lock Gate = new();
    static readonly EngineLoggerFactory Engine = new();

    /// <summary>
    /// Also sends Proto.Actor's log to the given factory until the result is disposed. Call this method before the first actor system is created. If
    /// the application has set its own Proto.Actor logger factory, that one is kept and the given factory receives nothing.
    /// </summary>
    public static IDisposable To(ILoggerFactory loggers)
    {
        lock (Gate)
        {
            // Even a host without a log needs this, because Proto.Actor's types would keep loggers that no later host receives.
            if (Log.GetLoggerFactory() is Logging.NullLoggerFactory) Log.SetLoggerFactory(Engine);
            if (loggers is NullLoggerFactory or EngineLoggerFactory) return new Registration(static () => { });
            Engine.Hosts = [.. Engine.Hosts, loggers];
        }

        return new Registration(() =>
        {
            // Remove only one entry, because other nodes in the host may use the same factory.
            lock (Gate) Engine.Hosts = Engine.Hosts.Remove(loggers);
        });
    }

    sealed class Registration(Action end) : IDisposable
    {
        Action? _end = end;

        public void Dispose() => Interlocked.Exchange(ref _end, null)?.Invoke();
    }
}
