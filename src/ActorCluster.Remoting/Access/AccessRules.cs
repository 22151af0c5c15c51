using System.Net;
using Microsoft.Extensions.Logging;

namespace Proto.Remote;

/// <summary>
/// Decides which peers may open a stream on one listener and which of their messages are delivered. Rejections are logged at a limited rate, because
/// any caller that can reach the port can trigger them.
/// </summary>
sealed partial class AccessRules(ListenerAdditions additions)
{
    readonly LogThrottle _lines = new(additions.Time, limit: 10, TimeSpan.FromSeconds(10));

    public bool Admits(IncomingConnection connection, ILogger logger)
    {
        if (Ask(additions.ConnectionFilter, connection, logger, rejection: false)) return true;
        if (_lines.TryEnter(out var suppressed))
            LogConnection(
                logger,
                connection.IsClient ? "client" : "member",
                connection.SystemId,
                connection.Caller,
                connection.Certificate?.Subject,
                suppressed);
        return false;
    }

    /// <summary>Checks whether a message may be delivered.</summary>
    /// <param name="message">The message, from a client or a member.</param>
    /// <param name="envelope">The envelope with the message's content.</param>
    /// <param name="checksJson">False for a system whose <see cref="MessageTypes"/> decide which types it reads.</param>
    /// <param name="logger">The logger for rejections.</param>
    /// <returns>The reason for rejecting the message, to be returned to its sender, or null if it is delivered.</returns>
    public string? Refusal(ClientMessage message, MessageEnvelope envelope, bool checksJson, ILogger logger)
    {
        var reason = checksJson && envelope.SerializerId == Serialization.SERIALIZER_ID_JSON && !additions.JsonTypes.ContainsKey(message.TypeName)
            ? $"the receiver does not accept {message.TypeName} as JSON (see WithJsonTypes)"
            : !message.Connection.IsClient ? null
            : !AllowsClient(message, envelope, logger) ? $"clients may not send {message.TypeName} to {message.TargetId}"
            : Gate(message, envelope, logger);
        if (reason is not null && _lines.TryEnter(out var suppressed)) LogMessage(logger, message.Connection.SystemId, reason, suppressed);
        return reason;
    }

    bool AllowsClient(ClientMessage message, MessageEnvelope envelope, ILogger logger) => message.TypeName switch
    {
        // System messages bypass the filter. A client may not stop or watch actors. It may report the termination of its own actors, which members
        // may watch.
        "actor.Stop" or "actor.Watch" or "actor.Unwatch" => false,
        "actor.Terminated" => string.Equals(
            Terminated.Parser.ParseFrom(envelope.MessageData).Who?.Address,
            $"{ActorSystem.Client}/{message.Connection.SystemId}",
            StringComparison.Ordinal),
        // Names that start with $ are reserved for Proto.Actor.
        "remote.ActorPidRequest" when ActorPidRequest.Parser.ParseFrom(envelope.MessageData).Name.StartsWith('$') => false,
        _ => Ask(additions.ClientFilter, message, logger, rejection: false),
    };

    string? Gate(ClientMessage message, MessageEnvelope envelope, ILogger logger)
    {
        if (envelope.MessageHeader?.HeaderData is { } headers)
        {
            foreach (var name in headers.Keys.Where(name => name.StartsWith(ClientPass.Prefix, StringComparison.OrdinalIgnoreCase)).ToList())
                headers.Remove(name);
        }

        var pass = Ask(additions.ClientGate, message, logger, new ClientPass("the client gate threw an exception"));
        if (pass.Headers is { } notes) (envelope.MessageHeader ??= new MessageHeader()).HeaderData.Add(notes.ToDictionary(StringComparer.Ordinal));
        return pass.Refusal;
    }

    /// <summary>Invokes a filter and treats an exception as a rejection.</summary>
    TResult Ask<T, TResult>(Func<T, TResult> filter, T about, ILogger logger, TResult rejection)
    {
        try
        {
            return filter(about);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            if (_lines.TryEnter(out var suppressed)) LogFilterFailed(logger, failure, typeof(T).Name, suppressed);
            return rejection;
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The {What} {SystemId} at {Caller} (certificate {Certificate}) was rejected by the connection filter ({Suppressed} earlier "
            + "messages suppressed)")]
    static partial void LogConnection(ILogger logger, string what, string systemId, EndPoint? caller, string? certificate, int suppressed);

    [LoggerMessage(Level = LogLevel.Warning, Message = "A message from {SystemId} was rejected: {Reason} ({Suppressed} earlier messages suppressed)")]
    static partial void LogMessage(ILogger logger, string systemId, string reason, int suppressed);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "The filter for {What} threw an exception, which counts as a rejection ({Suppressed} earlier messages suppressed)")]
    static partial void LogFilterFailed(ILogger logger, Exception failure, string what, int suppressed);
}
