using ActorCluster.Grains.Storage;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Features.Deliveries;

/// <summary>Finds the receivers for which too much is waiting in a partition's outbox.</summary>
/// <remarks>
/// A receiver that passes messages on is rejected in turn, so the pressure reaches the producer. In a cycle, that would stop all deliveries. A
/// rejection therefore lists the kinds that cause it, and a kind that finds itself in that list accepts messages until its backlog has drained.
/// </remarks>
sealed class Backlogs(long limit)
{
    readonly HashSet<string> _inCycle = new(StringComparer.Ordinal);
    Dictionary<string, ulong> _fullSinceMs = [];

    /// <summary>Gets or sets the size of the messages for one grain at which it is full. All grains of a kind together get twice that.</summary>
    public long Limit { get; set; } = limit;

    /// <summary>Gets or sets the size of all pending messages.</summary>
    public long Bytes { get; set; }

    /// <summary>Gets whether a change to the outbox can change the result of <see cref="FindFull"/>.</summary>
    public bool IsUnderPressure => Bytes >= Limit || _fullSinceMs.Count > 0;

    public void NoteFailure(OutboxLine line, Failure failure)
    {
        if (failure.FullBacklogs.Contains(GroupOf(line))) _inCycle.Add(GroupOf(line));
    }

    public IReadOnlyList<FullBacklog> FindFull(IEnumerable<OutboxLine> lines, ulong nowMs)
    {
        var kinds = lines.GroupBy(GroupOf);
        FullBacklog[] full = Bytes < Limit ? [] : [.. kinds.SelectMany(kind => FullOf(kind, nowMs))];
        _fullSinceMs = full.Select(backlog => backlog.Delayed).DistinctBy(delayed => delayed.Kind).ToDictionary(d => d.Kind, d => d.SinceMs);
        _inCycle.IntersectWith(full.Select(backlog => FullBacklog.GroupOf(backlog.Delayed.Kind, backlog.Delayed.Identity)));
        return full;
    }

    /// <summary>One grain counts toward its kind only up to its own limit, which its senders can exceed between two reports.</summary>
    IEnumerable<FullBacklog> FullOf(IGrouping<string, OutboxLine> kind, ulong nowMs)
    {
        var receivers = kind.GroupBy(line => line.Pair.ToIdentity).ToList();
        if (receivers.Sum(receiver => Math.Min(Limit, BytesOf(receiver))) >= 2 * Limit) return [Describe(kind, isWholeKind: true, nowMs)];
        return receivers.Where(receiver => BytesOf(receiver) >= Limit).Select(receiver => Describe(receiver, isWholeKind: false, nowMs));
    }

    FullBacklog Describe(IEnumerable<OutboxLine> lines, bool isWholeKind, ulong nowMs)
    {
        var message = lines.OrderByDescending(line => line.Bytes).First().First.Message;
        var delayed = new DelayedDeliveries
        {
            Reason = DelayReason.SlowReceiver,
            Kind = message.Kind,
            Identity = message.Identity,
            MessageType = message.MessageType,
            Messages = (ulong)lines.Where(line => line.Retry?.Reason is null or DelayReason.Unspecified).Sum(line => line.Messages.Count),
            SinceMs = _fullSinceMs.GetValueOrDefault(message.Kind, nowMs),
        };
        var group = FullBacklog.GroupOf(message.Kind, message.Identity);
        if (_inCycle.Contains(group)) return new FullBacklog(delayed, isWholeKind, Rejection: null);

        var receiver = $"{message.Kind}/{message.Identity}{(isWholeKind ? " and the other grains of its kind" : "")}";
        var rejection = Failures.NotExecuted(
            ErrorCode.Overloaded,
            $"{lines.Sum(line => line.Messages.Count)} undelivered messages for {receiver} fill the backlog limit of "
                + $"{(isWholeKind ? 2 : 1) * Limit} bytes; retry later");
        rejection.FullBacklogs.Add(lines.SelectMany(line => line.Retry?.Last.FullBacklogs ?? []).Append(group).Distinct());
        return new FullBacklog(delayed, isWholeKind, rejection);
    }

    static string GroupOf(OutboxLine line) => FullBacklog.GroupOf(line.Pair.ToKind, line.Pair.ToIdentity);

    static long BytesOf(IEnumerable<OutboxLine> lines) => lines.Sum(line => line.Bytes);
}
