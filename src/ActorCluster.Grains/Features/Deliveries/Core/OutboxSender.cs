using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Features.Deliveries;

/// <summary>
/// Decides when the messages in a partition's outbox are delivered, retried or dead-lettered while this node leads it. It is pure: pending messages,
/// responses and the time go in, and requests and progress entries come out.
/// </summary>
/// <remarks>
/// Invariants: of the messages of one grain to one other, only one request is in flight, also when a split gave them two channels. The lowest
/// pending number comes from the applied state only, so no retry by any leader finds its number forgotten. A message is dead-lettered or renumbered
/// only after its number was closed at the receiver, and its line waits until that entry is applied.
/// A channel's window starts at its lowest pending number. A message that waits for a long time is therefore renumbered: it moves to the end of the
/// channel, together with the later messages between the same two grains.
/// </remarks>
/// <param name="partition">The sending partition, as the first map had it.</param>
/// <param name="limits">The windows and pauses.</param>
/// <param name="handlesUndelivered">Returns whether grains of a kind handle <see cref="Undelivered"/>.</param>
sealed class OutboxSender(uint partition, DeliveryLimits limits, Func<string, bool> handlesUndelivered)
{
    readonly OutboxScheduler _scheduler = new(limits);
    readonly Dictionary<GrainPair, OutboxLine> _lines = [];

    /// <summary>The lines that have a reason to report.</summary>
    readonly HashSet<OutboxLine> _delayed = [];

    /// <summary>The progress that is not proposed yet, one item each, in order.</summary>
    readonly Queue<ChannelProgress> _progress = new();
    readonly Queue<PendingMessage> _early = new();
    bool _hasBegun;

    /// <summary>Gets or sets what is known about the dead-letter queue.</summary>
    public DeadLetterCapacity DeadLetters { get; set; }

    /// <summary>Gets or sets what must be added to the caller's monotonic time to get milliseconds since 1970.</summary>
    public long WallOffsetMs { get; set; }

    /// <summary>Gets or sets the sequence number below which a message predates the partition's last forced recovery.</summary>
    public ulong Floor { get; set; }

    /// <summary>Gets whether <see cref="TakeDelays"/> would return something new.</summary>
    public bool HaveDelaysChanged { get; private set; }

    public Backlogs Backlogs { get; } = new(limits.MaxBacklogBytes);

    public IReadOnlyCollection<OutboxLine> Lines => _lines.Values;

    /// <summary>Gets the time at which <see cref="Next"/> has work without any event, or null.</summary>
    public long? WakeAtMs => _scheduler.WakeAtMs;

    /// <summary>Takes the messages that were pending when this leader began to watch the outbox. An earlier leader may have sent them.</summary>
    /// <param name="pending">The messages, in the order of their channels and numbers for each receiving partition.</param>
    public void Begin(IEnumerable<PendingMessage> pending)
    {
        foreach (var message in pending) Add(message, isOld: true);
        _hasBegun = true;
        while (_early.TryDequeue(out var message)) Add(message, isOld: false);
    }

    /// <summary>
    /// Takes a new message. It waits until <see cref="Begin"/>: as the first of its channel, it would mark all earlier ones as settled.
    /// </summary>
    public void Add(PendingMessage message)
    {
        if (_hasBegun) Add(message, isOld: false);
        else _early.Enqueue(message);
    }

    /// <summary>Takes the changes that an applied entry made to the outbox.</summary>
    /// <returns>False if an erasure or an earlier sender has changed messages. This sender is then out of date and must be replaced.</returns>
    public bool TryApply(EffectsApplied applied)
    {
        if (applied.HasReplacedMessages) return false;
        foreach (var messages in applied.Renumbered.GroupBy(GrainPair.Of))
        {
            if (CommittingLineOf(messages.First()) is not { Plan: LinePlan.Renumber } line) return false;
            _scheduler.ChannelOf(line.First).Committing.Remove(line.First.Sequence);
            line.Restart();
            foreach (var message in messages)
            {
                Remove(line, line.First);
                _scheduler.Settle(_scheduler.ChannelOf(message), message.Sequence);
            }
        }

        foreach (var message in applied.Kept)
            if (CommittingLineOf(message) is { } line) line.Plan = LinePlan.Renumber;
        foreach (var message in applied.Sent) Add(message);
        return true;
    }

    /// <summary>Returns the requests to send now.</summary>
    public IReadOnlyList<OutboxCommand> Next(long nowMs)
    {
        // A receiver may pass a whole batch on in one commit, which must not overfill the next backlog by much.
        _scheduler.BatchBytes = Math.Min(DeliveryLimits.BatchBytes, Backlogs.Limit / 8);
        return _scheduler.Next(nowMs);
    }

    /// <inheritdoc cref="OutboxScheduler.Opened"/>
    public void Opened(OutboxCommand.Open order, ulong sessionId, long nowMs, ulong lowestPending = 0) =>
        _scheduler.Opened(order, sessionId, nowMs, lowestPending);

    /// <summary>Takes the result of an <see cref="OutboxCommand.Deliver"/>.</summary>
    /// <param name="order">The request.</param>
    /// <param name="failure">The failure, or null if the message has taken effect.</param>
    /// <param name="nowMs">The time.</param>
    /// <param name="followers">What became of the messages that traveled with it.</param>
    public void Delivered(OutboxCommand.Deliver order, Failure? failure, long nowMs, FollowerOutcome followers = default)
    {
        if (WasSettledInLostHistory(order.Message, failure)) failure = null;
        var line = Ended(order.Message, order.Session.SessionId, failure, nowMs);
        if (order.Followers.Count > 0) line.Resize(followers.Taken, nowMs);
        if (followers.MayBeTaken) line.MayBeTaken = Math.Max(line.MayBeTaken, 1 + order.Followers.Count);
        if (failure is null)
        {
            Take(line, 1 + followers.Taken);
            failure = followers.Failure;
        }

        if (failure is null) Continue(line);
        else Failed(line, order.Session.SessionId, failure, nowMs);
    }

    /// <summary>Takes the result of an <see cref="OutboxCommand.Close"/>.</summary>
    /// <param name="order">The request.</param>
    /// <param name="failure">The reason why it is unknown whether the number is closed, or null.</param>
    /// <param name="taken">Whether the message had already taken effect.</param>
    /// <param name="nowMs">The time.</param>
    public void Closed(OutboxCommand.Close order, Failure? failure, bool taken, long nowMs)
    {
        if (WasSettledInLostHistory(order.Message, failure)) (failure, taken) = (null, true);
        var line = Ended(order.Message, order.Session.SessionId, failure, nowMs);
        if (failure is not null) Pause(line, nowMs);
        else if (!line.IsFirstClosed && taken) Taken(line);
        else if (line.Plan == LinePlan.DeadLetter) Commit(line).Dead.Add(DeadLetterOf(line));
        else if (!line.IsFirstClosed) Renumber(line);
        else if (!taken) Commit(line).Renumbered.Add(line.First.Sequence);
        else
        {
            ProgressOf(order.Message).Taken.Add(order.Message.Sequence);
            Remove(line, order.Message);
            Renumber(line);
        }
    }

    /// <summary>Returns the progress to commit next, as much as one entry may hold.</summary>
    public IReadOnlyList<ChannelProgress> TakeSettled()
    {
        var channels = new SortedDictionary<(uint, uint), ChannelProgress>();
        for (var bytes = 0; bytes < limits.EntryBytes && _progress.TryDequeue(out var item);)
        {
            bytes += item.CalculateSize();
            if (!channels.TryAdd((item.Channel, item.Partition), item)) channels[(item.Channel, item.Partition)].MergeFrom(item);
        }

        return [.. channels.Values];
    }

    /// <summary>Reports that the result of <see cref="TakeSettled"/> is applied. <see cref="TryApply"/> has been called for that entry.</summary>
    public void Committed(IReadOnlyList<ChannelProgress> settled)
    {
        foreach (var progress in settled)
        {
            var channel = _scheduler[progress.Channel, progress.Partition];
            foreach (var sequence in progress.Taken) _scheduler.Settle(channel, sequence);
            foreach (var dead in progress.Dead)
            {
                if (!channel.Committing.Remove(dead.Sequence, out var line)) continue;
                // The queue was full. The message needs a new number to be retried, because its own is closed.
                if (line.Plan == LinePlan.Renumber) Renumber(line);
                else Left(channel, line);
            }

            // A line that still waits was not renumbered: an entry of an earlier sender had made its first message a dead letter.
            foreach (var sequence in progress.Renumbered)
                if (channel.Committing.Remove(sequence, out var line)) Left(channel, line);
        }
    }

    /// <summary>Returns the lines that are being retried.</summary>
    public IReadOnlyList<Delay> TakeDelays()
    {
        HaveDelaysChanged = false;
        return [.. _delayed.Select(l => new Delay(l.Pair.ToKind, l.First.Message.MessageType, l.Retry!, l.Messages.Count, l.Bytes))];
    }

    /// <summary>Returns what the subscribers of each shard wait for, by the shard's identity.</summary>
    public ILookup<string, string> FindShardBlockers() => _lines.Values
        .Where(line => line.BlocksShard)
        .SelectMany(line => line.Retry?.Last.FullBacklogs ?? [], (line, cause) => (Shard: line.Pair.FromIdentity, Cause: cause))
        .Distinct()
        .ToLookup(blocker => blocker.Shard, blocker => blocker.Cause, StringComparer.Ordinal);

    void Add(PendingMessage message, bool isOld)
    {
        var channel = _scheduler.ChannelOf(message);
        if (message.Sequence < channel.Next) return; // It was already read from the state.
        channel.Add(message.Sequence);
        if (isOld) channel.NewFrom = channel.Next;
        var pair = GrainPair.Of(message);
        if (!_lines.TryGetValue(pair, out var line)) _lines.Add(pair, line = new OutboxLine(pair));
        line.Add(message);
        Backlogs.Bytes += OutboxLine.BytesOf(message);
        HaveDelaysChanged |= _delayed.Contains(line) || Backlogs.IsUnderPressure;
        if (line.Messages.Count == 1) _scheduler.Schedule(line);
    }

    /// <summary>
    /// Returns whether an entry that a forced recovery dropped had settled a message. The receiver has forgotten such a number and rejects it
    /// forever, which would block the channel.
    /// </summary>
    bool WasSettledInLostHistory(PendingMessage message, Failure? failure) =>
        failure?.Code == ErrorCode.SessionExpired && message.Sequence < Math.Min(Floor, _scheduler.ChannelOf(message).ReceiverLowest);

    void Remove(OutboxLine line, PendingMessage message)
    {
        line.Remove(message);
        Backlogs.Bytes -= OutboxLine.BytesOf(message);
        HaveDelaysChanged |= Backlogs.IsUnderPressure;
    }

    OutboxLine? CommittingLineOf(PendingMessage message) =>
        _hasBegun ? _scheduler.ChannelOf(message).Committing.GetValueOrDefault(message.Sequence) : null;

    OutboxLine Ended(PendingMessage message, ulong sessionId, Failure? failure, long nowMs)
    {
        var (channel, line) = (_scheduler.ChannelOf(message), _lines[GrainPair.Of(message)]);
        _scheduler.Ended(line, failure?.Code == ErrorCode.Overloaded, nowMs);
        // Only a partition that lost its state forgets a channel's session. The next session begins where this one was.
        if (failure?.Code == ErrorCode.SessionExpired && channel.SessionId == sessionId) channel.SessionId = 0;
        return line;
    }

    void Failed(OutboxLine line, ulong sessionId, Failure failure, long nowMs)
    {
        if (failure.Outcome == OutcomeKind.Unknown) line.MayBeTaken = Math.Max(line.MayBeTaken, 1);
        var retry = line.Retry ??= new DeliveryRetry(line.First.Message.Attempts, limits);
        retry.Record(failure, (ulong)(nowMs + WallOffsetMs));
        retry.NoteRun(isInherited: line.First.Sequence < _scheduler.ChannelOf(line.First).NewFrom);
        line.Plan = PlanAfterFailure(line, retry);
        if (line.Plan != LinePlan.Deliver) retry.KeepFirstAttempt(sessionId, line.First.Sequence);
        Backlogs.NoteFailure(line, failure);
        HaveDelaysChanged |= retry.Reason != DelayReason.Unspecified || Backlogs.IsUnderPressure || line.BlocksShard;
        if (retry.Reason != DelayReason.Unspecified) _delayed.Add(line);
        if (retry.ShouldStore && line.Plan != LinePlan.DeadLetter)
            ProgressOf(line.First).Failed.Add(new FailedMessage { Sequence = line.First.Sequence, Attempts = retry.Attempts });
        if (line.Plan == LinePlan.Deliver) Pause(line, nowMs);
        else _scheduler.Schedule(line);
    }

    LinePlan PlanAfterFailure(OutboxLine line, DeliveryRetry retry)
    {
        var isExhausted = retry.IsExhausted || (DeliveryLimits.AwaitsDeployment(retry.Last) && line.NeverDeployed == line.First.Message.MessageType);
        // A message with a receipt returns to its sender, so it needs no capacity in the queue.
        if (line.First.Message.Receipt is { } receipt && (isExhausted || ReturnsEarly(receipt, retry))) return LinePlan.DeadLetter;
        if (isExhausted && retry.FitsInto(DeadLetters, DeadLetterQueue.BytesOf(DeadLetterQueue.LetterOf(line.First, retry.Attempts, retry.Last))))
            return LinePlan.DeadLetter;

        // A conflict means that an earlier leader closed the number and could not commit what it had planned.
        // A handler that still runs could never commit under a closed number.
        var mayBeRunning = retry.Last is { Code: ErrorCode.DeadlineExceeded, Outcome: OutcomeKind.Unknown };
        var needsNumber = retry.Last.Code == ErrorCode.Conflict || (!mayBeRunning && HoldsBackChannel(line));
        return needsNumber ? LinePlan.Renumber : LinePlan.Deliver;
    }

    /// <summary>A sender that gets receipts can divide a message, or wait for a deployment where an operator can see and skip it.</summary>
    bool ReturnsEarly(OutboxReceipt receipt, DeliveryRetry retry)
    {
        var hasWaited = (long)(retry.Attempts.LastFailedMs - retry.FirstFailedMs) >= limits.PatienceMs;

        // Neither a message that is sent again nor the parts of a divided one would get the first replies.
        if (DeliveryLimits.AwaitsDeployment(retry.Last)) return hasWaited && !retry.Attempts.HasEffects;
        return receipt.FailsFast && DeliveryLimits.IsRefusal(retry.Last) && !retry.Last.ContinuesRun;
    }

    /// <summary>A channel's window starts at its lowest pending number, so a line that stays in place would eventually stop all others.</summary>
    bool HoldsBackChannel(OutboxLine line)
    {
        if (line.Messages.FirstOrDefault(m => m.LowestPending == 0) is not { } oldest) return false;
        var channel = _scheduler.ChannelOf(oldest);
        return (long)(channel.Next - oldest.Sequence) - channel.Pending.Count >= limits.RenumberAfter;
    }

    /// <summary>
    /// Renumbers a line whose first message is closed. A leader of release 0.2.0 continued with the second message as soon as it had closed
    /// the first, so a second message that an earlier leader knew must be closed as well.
    /// </summary>
    void Renumber(OutboxLine line)
    {
        line.IsFirstClosed = true;
        if (line.Second is { } second && _scheduler.ChannelOf(second) is var channel
            && second.Sequence < channel.NewFrom && channel.IsInWindow(second.Sequence))
            _scheduler.Schedule(line);
        else Commit(line).Renumbered.Add(line.First.Sequence);
    }

    ChannelProgress Commit(OutboxLine line)
    {
        _scheduler.ChannelOf(line.First).Committing.Add(line.First.Sequence, line);
        return ProgressOf(line.First);
    }

    ChannelProgress ProgressOf(PendingMessage message)
    {
        var progress = new ChannelProgress { Channel = message.Channel, Partition = message.Message.Partition };
        _progress.Enqueue(progress);
        return progress;
    }

    void Pause(OutboxLine line, long nowMs) => _scheduler.Schedule(line, nowMs + line.Retry!.NextPauseMs(_delayed.Count));

    void Taken(OutboxLine line)
    {
        Take(line, 1);
        Continue(line);
    }

    /// <summary>Removes the first messages of a line, which belong to one channel and have taken effect.</summary>
    void Take(OutboxLine line, int count)
    {
        var progress = ProgressOf(line.First);
        for (var i = 0; i < count; i++)
        {
            progress.Taken.Add(line.First.Sequence);
            Advance(line);
        }
    }

    /// <summary>Continues a line whose first message has left the applied outbox for the dead-letter queue.</summary>
    void Left(OutboxChannel channel, OutboxLine line)
    {
        if (DeliveryLimits.AwaitsDeployment(line.Retry!.Last)) line.NeverDeployed = line.First.Message.MessageType;
        _scheduler.Settle(channel, line.First.Sequence);
        Advance(line);
        Continue(line);
    }

    void Advance(OutboxLine line)
    {
        Remove(line, line.First);
        HaveDelaysChanged |= line.BlocksShard;
        line.Restart();
        line.Retry = null;
        HaveDelaysChanged |= _delayed.Remove(line);
    }

    void Continue(OutboxLine line)
    {
        if (line.Messages.Count > 0) _scheduler.Schedule(line);
        else _lines.Remove(line.Pair);
    }

    FailedMessage DeadLetterOf(OutboxLine line)
    {
        var (pending, retry) = (line.First, line.Retry!);
        var dead = new FailedMessage { Sequence = pending.Sequence, Attempts = retry.Attempts, Failure = retry.Last };
        dead.KeepsContext = !pending.Message.Context.IsEmpty;

        // A sender that compensates for a failed message must not do so again after an operator's retry.
        var isNotified = !pending.Message.WasRetried && pending.Message.MessageType != Undelivered.Descriptor.FullName;
        if (isNotified && handlesUndelivered(pending.Sender.Kind)) dead.Notice = NoticeOf(pending, retry.Last.Message);
        return dead;
    }

    OutgoingMessage NoticeOf(PendingMessage pending, string reason)
    {
        var original = pending.Message;
        var undelivered = new Undelivered
        {
            Kind = original.Kind,
            Identity = original.Identity,
            MessageType = original.MessageType,
            Message = original.Message,
            Reason = reason,
        };
        // The arguments and the reason together may exceed the size of a message.
        if (undelivered.CalculateSize() > Limits.MaxValueBytes) undelivered.Message = ByteString.Empty;
        return new OutgoingMessage
        {
            Partition = partition,
            Kind = pending.Sender.Kind,
            Identity = pending.Sender.Identity,
            MessageType = Undelivered.Descriptor.FullName,
            Message = undelivered.ToByteString(),
        };
    }
}
