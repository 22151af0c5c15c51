using System.Diagnostics;
using System.Reflection;
using System.Runtime.ExceptionServices;
using ActorCluster.Calls;
using ActorCluster.Grains.Model;
using ActorCluster.Protocol;
using ActorCluster.Serialization;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.Grains.Diagnostics;

/// <summary>
/// Logs the faults of application code on one node. A fault that recurs for the same kind and method is logged once per
/// <see cref="Interval"/>, with the number of occurrences that were left out. It is safe to use from any thread.
/// </summary>
sealed partial class HandlerLog(ILogger logger, TimeProvider time, string node)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    /// <summary>The most distinct faults that are remembered.</summary>
    const int Capacity = 1024;

    /// <summary>Limits how often the faults that belong to no node are logged.</summary>
    static readonly HandlerLog OfProcess = new(NullLogger.Instance, TimeProvider.System, node: "");

    readonly Dictionary<(string Kind, string Method, string Fault), (long LoggedAt, int Suppressed)> _faults = [];

    /// <summary>Gets the latest faults, including those that the log left out.</summary>
    public RecentFaults Recent { get; } = new(node, time);

    public RecentMisuse Misuse { get; } = new(time);

    /// <summary>Gets or sets what is called when a grain's code has run out of memory, before its caller learns that.</summary>
    public Action? OnOutOfMemory { get; set; }

    /// <summary>Logs an exception of a grain's code and records it on the turn's span.</summary>
    public void Threw(string kind, string identity, string method, Exception error, Activity? span = null, ExceptionDetail? described = null)
    {
        // An exception that the application lets its callers catch is a part of the grain's contract.
        var level = ApplicationExceptions.IsOptedIn(error.GetType()) ? LogLevel.Debug : LogLevel.Warning;
        Record(level, kind, identity, method, error, span, described);
    }

    /// <summary>Logs an exception of code that has no caller to catch it, which is a fault whatever its type.</summary>
    public void ThrewUnobserved(string kind, string identity, string method, Exception error) =>
        Record(LogLevel.Warning, kind, identity, method, error, span: null, described: null);

    void Record(LogLevel level, string kind, string identity, string method, Exception error, Activity? span, ExceptionDetail? described)
    {
        if (MemoryShortage.Caused(error)) OnOutOfMemory?.Invoke();

        // A constructor that is invoked through a type parameter has its exception wrapped.
        described ??= ExceptionDetails.Of(error is TargetInvocationException { InnerException: { } inner } ? inner : error);
        Recent.Add(kind, identity, method, described, span?.TraceId.ToString());
        span?.AddException(error);
        if (logger.IsEnabled(level) && IsDue(kind, method, error.GetType().ToString(), out var suppressed))
            LogThrew(logger, level, error, kind, Printable.Of(identity), method, suppressed);
    }

    /// <summary>Logs the failure of a message for which no sender waits.</summary>
    public void FailedUnobserved(string kind, string identity, string method, Failure failure)
    {
        if (IsDue(kind, method, failure.Code.ToString(), out var suppressed))
            LogFailedUnobserved(logger, kind, Printable.Of(identity), method, Printable.Of(failure.Message), suppressed);
    }

    /// <summary>Records an activation that failed although no code threw an exception.</summary>
    public void NotActivated(string kind, string identity, Failure failure) =>
        Recent.Add(kind, identity, "its activation", new ExceptionDetail { Type = failure.Code.ToString(), Message = failure.Message });

    public void Stuck(string kind, string identity, string method)
    {
        Recent.Add(kind, identity, method, new ExceptionDetail { Type = nameof(Stuck), Message = "The code still ran after its grace period." });
        GrainMetrics.Stuck.Add(1, new KeyValuePair<string, object?>("kind", kind));
        if (IsDue(kind, method, nameof(Stuck), out var suppressed)) LogStuck(logger, kind, Printable.Of(identity), method, suppressed);
    }

    /// <summary>Logs a call that the runtime has failed because it was in a deadlock, or was reentrant and overdue.</summary>
    public void Stopped(string kind, string identity, string method, Failure failure)
    {
        Recent.Add(kind, identity, method, new ExceptionDetail { Type = failure.Code.ToString(), Message = failure.Message });
        if (IsDue(kind, method, failure.Code.ToString(), out var suppressed))
            LogStopped(logger, kind, Printable.Of(identity), method, Printable.Of(failure.Message), suppressed);
    }

    /// <summary>Counts the calls of a handler that has run again, and logs why it has failed if it differs from an earlier run.</summary>
    public void RanAgain(string kind, string identity, string method, RunComparison runs)
    {
        var tag = new KeyValuePair<string, object?>("kind", kind);
        if (runs.Replays > 0) GrainMetrics.Replayed.Add(runs.Replays, tag);
        if (runs.Repetition is { } repetition) GrainMetrics.Repeated.Add(1, tag, new("reason", repetition.ToString()));
        if (runs.Conflict is not { } reason) return;
        Recent.Add(kind, identity, method, new ExceptionDetail { Type = nameof(RanAgain), Message = reason });
        if (IsDue(kind, method, nameof(RanAgain), out var suppressed)) LogRanAgain(logger, kind, Printable.Of(identity), method, reason, suppressed);
    }

    /// <summary>Every activation runs its hook, so only its state could show that an earlier one has made the calls.</summary>
    public void ActivationMayRepeat(string kind, string identity, string method)
    {
        const string Reason = "it has changed its State and also made a call with an effect, which the next activation makes again if the node "
            + "fails before the commit. Unless that is harmless, use Send, which commits with the State";
        if (!IsDue(kind, method, nameof(ActivationMayRepeat), out _)) return;
        Recent.Add(kind, identity, method, new ExceptionDetail { Type = nameof(ActivationMayRepeat), Message = Reason });
        LogIneffective(logger, kind, $"{method}: {Reason}");
    }

    public void UsedOutsideTurn(string kind, string identity, string member, Exception error) =>
        UsedOutsideTurn(logger, kind, identity, member, error);

    void UsedOutsideTurn(ILogger to, string kind, string identity, string member, Exception error)
    {
        Misuse.Note(kind, identity, member);
        GrainMetrics.Misuses.Add(1, new KeyValuePair<string, object?>("kind", kind));
        if (!IsDue(kind, member, nameof(UsedOutsideTurn), out var suppressed)) return;
        var located = ExceptionDispatchInfo.SetCurrentStackTrace(new InvalidOperationException(error.Message));
        LogUsedOutsideTurn(to, located, kind, Printable.Of(identity), member, suppressed);
    }

    /// <summary>Logs the call of an observer by code that belongs to no grain.</summary>
    public static void NotifiedOutsideGrain(string method, Exception error) =>
        OfProcess.UsedOutsideTurn(Proto.Log.CreateLogger("ActorCluster.Grains"), "(unknown)", "(unknown)", $"the observer method {method}", error);

    /// <summary>Reports a change to stored data that code outside the turns has made through a reference, so that no call can fail.</summary>
    public void ChangedBetweenTurns(string kind, string identity, string holder)
    {
        Misuse.Note(kind, identity, $"stored data in {holder}");
        GrainMetrics.Misuses.Add(1, new KeyValuePair<string, object?>("kind", kind));
        if (IsDue(kind, holder, nameof(ChangedBetweenTurns), out var suppressed))
            LogChangedBetweenTurns(logger, kind, Printable.Of(identity), holder, suppressed);
    }

    public void SearchIsSlow(string kind, string holder, int objects)
    {
        if (IsDue(kind, holder, nameof(SearchIsSlow), out _)) LogSearchIsSlow(logger, kind, objects, holder);
    }

    public void CancellationCallbackThrew(Exception error)
    {
        if (IsDue("", "", nameof(CancellationCallbackThrew), out var suppressed)) LogCancellationCallbackThrew(logger, error, suppressed);
    }

    /// <summary>Logs a grain whose identity is not the one that <c>GetGrain</c> derives from the same key.</summary>
    public void MisspelledKey(string kind, string identity, string intended)
    {
        if (IsDue(kind, "", nameof(MisspelledKey), out var suppressed))
            LogMisspelledKey(logger, kind, Printable.Of(identity), Printable.Of(intended), suppressed);
    }

    public void Unsubscribed(string kind, string identity, string topic)
    {
        if (IsDue(kind, "", nameof(Unsubscribed), out var suppressed))
            LogUnsubscribed(logger, kind, Printable.Of(identity), Printable.Of(topic), suppressed);
    }

    /// <summary>Logs the fields that the serializer may exclude against the intention of their author, as it finds them.</summary>
    public void WatchSerializer() => SerializerWarnings.ReportTo(ReporterOf(logger));

    /// <summary>Logs a warning if this version of .NET lacks a private type on which the checks of a turn rely.</summary>
    public void CheckRuntime()
    {
        if (RuntimeInternals.CheckRuntimeAsync() is { } problem) LogUnknownRuntime(logger, problem);
    }

    /// <summary>The serializer keeps the function for as long as the process lives, so it must not refer to the node.</summary>
    static Action<string> ReporterOf(ILogger logger) => problem => LogSerializerWarning(logger, problem);

    /// <summary>Logs an attribute or an option of a kind that cannot take effect.</summary>
    public void Ineffective(string kind, string problem) => LogIneffective(logger, kind, problem);

    bool IsDue(string kind, string method, string fault, out int suppressed)
    {
        var (key, now) = ((kind, method, fault), time.GetTimestamp());
        lock (_faults)
        {
            var isKnown = _faults.TryGetValue(key, out var last);
            suppressed = last.Suppressed;
            var isDue = !isKnown || time.GetElapsedTime(last.LoggedAt, now) >= Interval;
            if (!isKnown && _faults.Count == Capacity) _faults.Clear();
            _faults[key] = isDue ? (now, 0) : (last.LoggedAt, suppressed + 1);
            return isDue;
        }
    }

    [LoggerMessage(Message = "Grain {GrainKind}/{GrainIdentity} threw an exception in {Method} ({Suppressed} similar entries were suppressed)")]
    static partial void LogThrew(
        ILogger logger, LogLevel level, Exception error, string grainKind, string grainIdentity, string method, int suppressed);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "A call of {Method} on grain {GrainKind}/{GrainIdentity} was stopped: {Reason} ({Suppressed} similar entries were suppressed)")]
    static partial void LogStopped(ILogger logger, string grainKind, string grainIdentity, string method, string reason, int suppressed);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Grain {GrainKind}/{GrainIdentity} failed on {Method}, for which no caller waits: {Reason} "
            + "({Suppressed} similar entries were suppressed)")]
    static partial void LogFailedUnobserved(ILogger logger, string grainKind, string grainIdentity, string method, string reason, int suppressed);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Grain {GrainKind}/{GrainIdentity} ran {Method} again, and {Reason} ({Suppressed} similar entries were suppressed)")]
    static partial void LogRanAgain(ILogger logger, string grainKind, string grainIdentity, string method, string reason, int suppressed);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "Grain {GrainKind}/{GrainIdentity} is stuck in {Method}, so its activation is replaced. Look for .Result, .Wait(), an endless "
            + "loop or an await that never completes ({Suppressed} similar entries were suppressed)")]
    static partial void LogStuck(ILogger logger, string grainKind, string grainIdentity, string method, int suppressed);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "Grain {GrainKind}/{GrainIdentity} used {Member} outside of a turn ({Suppressed} similar entries were suppressed)")]
    static partial void LogUsedOutsideTurn(ILogger logger, Exception error, string grainKind, string grainIdentity, string member, int suppressed);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "Grain {GrainKind}/{GrainIdentity} changed stored data in {Holder} outside of a turn, and the change is discarded. "
            + "Make the change in a call of the grain instead ({Suppressed} similar entries were suppressed)")]
    static partial void LogChangedBetweenTurns(ILogger logger, string grainKind, string grainIdentity, string holder, int suppressed);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The turns of kind {GrainKind} are slow, because each searches {Objects} objects in {Holder} for old copies of stored data. "
            + "If it holds no part of State or of a collection, mark the field [NonSerialized], or inject it as a singleton")]
    static partial void LogSearchIsSlow(ILogger logger, string grainKind, int objects, string holder);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "A callback that a grain registered on its cancellation token threw an exception ({Suppressed} similar entries were suppressed)")]
    static partial void LogCancellationCallbackThrew(ILogger logger, Exception error, int suppressed);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Grain {GrainKind}/{GrainIdentity} is not the grain that GetGrain returns for the same key, which has the identity {Intended}. "
            + "Pass the key as a Guid or a number, or convert it with GrainKeys.ToIdentity ({Suppressed} similar entries were suppressed)")]
    static partial void LogMisspelledKey(ILogger logger, string grainKind, string grainIdentity, string intended, int suppressed);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Grain {GrainKind}/{GrainIdentity} is not stored, so it leaves topic {Topic} ({Suppressed} similar entries were suppressed)")]
    static partial void LogUnsubscribed(ILogger logger, string grainKind, string grainIdentity, string topic, int suppressed);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Kind {GrainKind}: {Problem}")]
    static partial void LogIneffective(ILogger logger, string grainKind, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Problem}")]
    static partial void LogSerializerWarning(ILogger logger, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Problem}")]
    static partial void LogUnknownRuntime(ILogger logger, string problem);
}
