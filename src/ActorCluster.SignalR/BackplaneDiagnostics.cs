using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;

namespace ActorCluster.SignalR;

/// <summary>Writes the logs and metrics of one hub's backplane.</summary>
sealed partial class BackplaneDiagnostics(string hub, ILogger logger)
{
    static readonly Meter Meter = new("ActorCluster.SignalR");

    static readonly Counter<long> ClosedConnections = Meter.CreateCounter<long>(
        "actorcluster.signalr.closed", description: "SignalR connections that were closed because they missed a message, by `hub` and `reason`");

    static readonly Counter<long> FailedReads = Meter.CreateCounter<long>(
        "actorcluster.signalr.read_failures", description: "Failed attempts to read the messages of a SignalR hub, by `hub`");

    public void Closed(string connection, CloseReason reason)
    {
        ClosedConnections.Add(1, new("hub", hub), new("reason", reason.Label));
        LogClosed(hub, connection, reason.Description);
    }

    public void ReadFailed(Exception error, bool isFirst)
    {
        FailedReads.Add(1, new KeyValuePair<string, object?>("hub", hub));
        if (isFirst) LogReadFailed(hub, error);
    }

    public void ReadResumed() => LogReadResumed(hub);

    public void InvalidEntry(Exception error) => LogInvalidEntry(hub, error);

    public void ResponseFailed(Exception error) => LogResponseFailed(hub, error);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Hub {Hub} is closing connection {Connection}: {Reason}")]
    partial void LogClosed(string hub, string connection, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Hub {Hub} cannot read its messages from the cluster, and keeps retrying.")]
    partial void LogReadFailed(string hub, Exception error);

    [LoggerMessage(Level = LogLevel.Information, Message = "Hub {Hub} is reading its messages from the cluster again.")]
    partial void LogReadResumed(string hub);

    [LoggerMessage(Level = LogLevel.Error, Message = "Hub {Hub} skipped a log entry that is not a valid backplane message.")]
    partial void LogInvalidEntry(string hub, Exception error);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Hub {Hub} could not respond to another server's request for a client result.")]
    partial void LogResponseFailed(string hub, Exception error);
}
