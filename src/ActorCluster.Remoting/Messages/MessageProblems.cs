using Microsoft.Extensions.Logging;

namespace Proto.Remote;

/// <summary>Describes and reports the messages that cannot cross the network. This class is thread-safe.</summary>
/// <param name="receiver">The name of this node or client in a message.</param>
/// <param name="remedy">How to register a type with it.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The logger.</param>
sealed partial class MessageProblems(string receiver, string remedy, TimeProvider time, ILogger logger)
{
    /// <summary>A peer chooses the names of types, and part of the text of an exception.</summary>
    const int MaxReasonLength = 1000;

    static readonly TimeSpan WarningTime = TimeSpan.FromMinutes(5);

    readonly LogThrottle _lines = new(time, limit: 10, TimeSpan.FromSeconds(10));
    volatile Rejection? _last;

    /// <summary>Gets the health warning about the latest rejection, or null if there was none recently.</summary>
    public string? Warning =>
        _last is { } last && time.GetElapsedTime(last.Timestamp) < WarningTime ? $"a message could not cross the network: {last.Reason}" : null;

    public string NotRegistered(string typeName) =>
        $"the message type {MessageTypes.WithoutVersions(typeName)} is not registered on {receiver}; {remedy}";

    public void Rejected(string reason)
    {
        reason = string.Concat(reason.Take(MaxReasonLength).Select(c => char.IsControl(c) ? ' ' : c));
        _last = new Rejection(reason, time.GetTimestamp());
        if (_lines.TryEnter(out var suppressed)) LogRejected(logger, reason, suppressed);
    }

    public void DeliveredLocally(Type type) => LogLocal(logger, type, remedy);

    [LoggerMessage(Level = LogLevel.Error, Message = "A message could not cross the network: {Reason} ({Suppressed} earlier messages suppressed)")]
    static partial void LogRejected(ILogger logger, string reason, int suppressed);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The message type {Type} is not registered, so it works only while its sender and its receiver are on the same node; {Remedy}")]
    static partial void LogLocal(ILogger logger, Type type, string remedy);

    sealed record Rejection(string Reason, long Timestamp);
}
