using ActorCluster.Grains.Storage;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Microsoft.Extensions.Logging;
using Proto;

namespace ActorCluster.Grains.Features.Deliveries;

/// <summary>Logs what happens to the messages and reminders of one node. It is not thread-safe.</summary>
sealed partial class EffectsLog
{
    /// <summary>Each reason, kind and method is logged once in this time.</summary>
    const long PeriodMs = 60_000;

    const int MaxWarningsPerPeriod = 100;

    readonly ILogger _logger = Log.CreateLogger("ActorCluster.Grains");
    readonly HashSet<(DelayReason, string, string)> _warned = [];
    long _periodEndsMs;

    public void DeadLettered(DeadLetter letter) => LogDeadLetter(
        _logger, Printable.Of(letter.MessageType), Printable.Of($"{letter.SenderKind}/{letter.SenderIdentity}"),
        Printable.Of($"{letter.Kind}/{letter.Identity}"),
        letter.Id, letter.Attempts, Printable.Of(letter.Failure.Message));

    public void Held(uint partition) => LogHeld(_logger, partition);

    public void Delayed(IEnumerable<Delay> delays, long nowMs)
    {
        if (nowMs >= _periodEndsMs)
        {
            _warned.Clear();
            _periodEndsMs = nowMs + PeriodMs;
        }

        foreach (var (kind, method, retry, _, _) in delays)
        {
            if (_warned.Count < MaxWarningsPerPeriod && _warned.Add((retry.Reason, kind, method)))
                LogDelayed(_logger, Printable.Of(method), Printable.Of(kind), TextOf(retry.Reason), Printable.Of(retry.Last.Message));
        }
    }

    static string TextOf(DelayReason reason) => reason switch
    {
        DelayReason.AwaitsDeployment => "it waits for a deployment",
        DelayReason.QueueFull => "its handler keeps failing and the dead-letter queue is full",
        DelayReason.Unavailable => "its receiver is unreachable or overloaded",
        DelayReason.TimeZoneMissing => "this node lacks its time zone",
        _ => "its handler fails",
    };

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "partition {Partition}: messages and reminders of grains wait until the restore of a backup has ended")]
    static partial void LogHeld(ILogger logger, uint partition);

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "{MessageType} from {Sender} to {Receiver} became dead letter {Id} after {Attempts} attempts: {Reason}")]
    static partial void LogDeadLetter(ILogger logger, string messageType, string sender, string receiver, string id, uint attempts, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{MessageType} for kind '{Kind}' is being retried because {Delay}: {Reason}")]
    static partial void LogDelayed(ILogger logger, string messageType, string kind, string delay, string reason);
}
