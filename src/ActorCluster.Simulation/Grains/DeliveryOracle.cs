using ActorCluster.Calls;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Simulation.Groups;
using Google.Protobuf;

namespace ActorCluster.Simulation.Grains;

/// <summary>
/// Checks that every committed message and reminder tick takes effect exactly once, is a dead letter, or was discarded by an operator. It keeps its
/// own ledger of the committed entries, and compares it with the final state.
/// </summary>
/// <param name="coverage">Counts what happened.</param>
sealed class DeliveryOracle(Coverage coverage)
{
    /// <summary>For each message, how often it was sent minus how often it took effect or was discarded.</summary>
    readonly Dictionary<Content, int> _open = [];

    /// <summary>The message that each number carried over the network.</summary>
    readonly Dictionary<(ulong Receiver, ulong Session, ulong Sequence), Content> _numbered = [];
    readonly Dictionary<(string Kind, string Identity), SortedDictionary<string, Reminder>> _reminders = [];
    readonly Dictionary<string, Content> _letters = new(StringComparer.Ordinal);

    /// <summary>The messages that were sent with an idempotency key. The partition acknowledges their duplicates without a log entry.</summary>
    readonly Dictionary<Content, List<string>> _keys = [];

    /// <summary>The idempotency keys of the calls and messages that have taken effect.</summary>
    readonly HashSet<string> _usedKeys = new(StringComparer.Ordinal);

    /// <summary>The messages whose senders wait for a receipt.</summary>
    readonly Dictionary<(string Kind, string Identity, ByteString Tag), Content> _awaited = [];

    /// <summary>Records a call that is about to be sent. Only calls from an outbox have a caller and consume their sequence number.</summary>
    public void Requested(CallGrain request)
    {
        if (request.Call is not { Caller: { } from, UsesNumber: true, Session: { IdempotencyKey: "" } session } call) return;
        var message = ByteString.CopyFrom([.. call.Message.Span, .. call.Signature.Span]);
        _numbered[(StableHash.Of(request.Identity), session.SessionId, session.Sequence)] =
            new Content(from.Kind, from.Identity, request.Kind, request.Identity, call.MessageType, message);
        foreach (var follower in call.Followers) Requested(new CallGrain { Kind = request.Kind, Identity = request.Identity, Call = follower });
    }

    /// <summary>Records a command of the grain part, when it is applied for the first time.</summary>
    public void Applied(GroupId group, GrainCommand command, SessionRef[] sessions, CommandReply reply, PartitionStateMachine state)
    {
        if (command.Progress is { } progress) Applied(group, progress, state);
        else if (command.DeadLetter is not { } decision) Committed(group, command, sessions);
        else if (reply.Found)
        {
            coverage.Count(decision.Discard ? "dead letter discarded" : "dead letter retried");
            if (decision.Discard) Count(_letters[decision.Id], -1);
        }
    }

    /// <summary>Records that a call has committed, given the hash of the identity that it was sent to.</summary>
    public void TookEffect(GroupId group, ulong receiver, SessionRef session)
    {
        _usedKeys.Add(session.MessageKey.Length > 0 ? session.MessageKey : session.IdempotencyKey);
        if (!_numbered.TryGetValue((receiver, session.SessionId, session.Sequence), out var taken)) return;
        if (taken.IsReceipt)
        {
            var receipt = OutboxReceipt.Parser.ParseFrom(taken.Message);
            foreach (var tag in receipt.Tags)
            {
                ClusterOracle.Check(_awaited.Remove((taken.Kind, taken.Identity, tag), out var original), group, $"{taken} was not expected");
                if (receipt.HasFailure) Count(original, -1);
            }

            return;
        }

        ClusterOracle.Check(_open.GetValueOrDefault(taken) > 0, group, $"{taken} takes effect more often than it was sent");
        Count(taken, -1);
    }

    /// <summary>Checks the final state. No message may be in an outbox.</summary>
    /// <param name="letters">All dead letters.</param>
    /// <param name="storedOf">Returns the stored form of a grain.</param>
    /// <param name="leavesNoTrace">Returns whether a kind handles messages without a log entry, as stateless workers do.</param>
    public void Check(IEnumerable<DeadLetter> letters, Func<string, string, StoredGrain> storedOf, Func<string, bool> leavesNoTrace)
    {
        foreach (var letter in letters.Select(Content.Of).Where(letter => !letter.IsReceipt)) Count(letter, -1);
        foreach (var (content, count) in _open)
        {
            if (count < 0) throw new OracleViolationException($"{content} took effect or is a dead letter {-count} more times than it was sent");
            var duplicates = _keys.GetValueOrDefault(content)?.Count(_usedKeys.Contains) ?? 0;
            if (count > duplicates && !leavesNoTrace(content.Kind))
                throw new OracleViolationException($"{content} was dropped: it was committed, has not taken effect, and is not a dead letter");
        }

        foreach (var ((kind, identity), expected) in _reminders)
        {
            if (!storedOf(kind, identity).Reminders.All.Select(r => (r.Name, r.DueMs)).SequenceEqual(expected.Select(r => (r.Key, r.Value.DueMs))))
                throw new OracleViolationException($"{kind}/{identity}: a reminder was dropped or moved without a turn and without a dead letter");
        }
    }

    void Committed(GroupId group, GrainCommand turn, SessionRef[] sessions)
    {
        foreach (var session in sessions) TookEffect(group, StableHash.Of(turn.Identity), session);
        if (turn.Effects is not { } effects) return;
        foreach (var message in effects.Messages) Sent(Content.Of(turn.Kind, turn.Identity, message), message.IdempotencyKey);
        foreach (var message in effects.Messages.Where(message => message.Receipt is not null))
            _awaited.Add((turn.Kind, turn.Identity, message.Receipt.Tags.Single()), Content.Of(turn.Kind, turn.Identity, message));
        if (effects.Tick is { } tick) Pass(turn.Kind, turn.Identity, tick);
        foreach (var change in effects.Reminders)
        {
            var reminders = RemindersOf(turn.Kind, turn.Identity);
            var next = new Reminder(change.DueMs, MaySkip: change.Schedule?.Missed == MissedTicks.Skip);
            if (change.Cancel) reminders.Remove(change.Name);
            else reminders[change.Name] = change.AfterTick ? reminders[change.Name] with { Successor = next } : next;
        }

        if (effects.DeleteState) _reminders.Remove((turn.Kind, turn.Identity));
    }

    void Applied(GroupId group, EffectsProgress progress, PartitionStateMachine state)
    {
        foreach (var moved in progress.Moved.Where(moved => state.Place.Range.Contains(moved.Grain.Identity)))
        {
            var (kind, identity) = (moved.Grain.Kind, moved.Grain.Identity);
            if (state.Part<GrainStatePart>().Locks.Find(kind, identity) is not null) continue;
            if (!RemindersOf(kind, identity).TryGetValue(moved.Tick.Name, out var due) || due.DueMs != moved.Tick.DueMs) continue;
            ClusterOracle.Check(
                due.MaySkip, group, $"{kind}/{identity}: a tick of reminder '{moved.Tick.Name}' was dropped, although it does not skip missed ticks");
            Pass(kind, identity, moved.Tick);
        }

        if (progress.Channels.Any(channel => channel.Renumbered.Count > 0)) coverage.Count("messages renumbered");
        var dead = progress.Channels.SelectMany(channel => channel.Dead).ToList();
        if (dead.Count == 0 && progress.DeadTicks.Count == 0) return;
        foreach (var letter in state.Part<GrainStatePart>().AllDeadLetters().Where(letter => _letters.TryAdd(letter.Id, Content.Of(letter))))
        {
            coverage.Count(letter.Reminder.Length > 0 ? "reminder dead-lettered" : "message dead-lettered");
            if (letter.Reminder.Length > 0)
            {
                // From here on the tick is accounted for as a message from the grain to itself.
                var grain = new GrainRef { Kind = letter.Kind, Identity = letter.Identity };
                Pass(letter.Kind, letter.Identity, progress.DeadTicks.First(t => t.Grain.Equals(grain) && t.Tick.Name == letter.Reminder).Tick);
                Count(Content.Of(letter), 1);
            }
            else if (!letter.WasRetried && dead.Find(message => IsNoticeOf(message.Notice, letter)) is { } notified)
            {
                dead.Remove(notified);
                Count(Content.Of(letter.Kind, letter.Identity, notified.Notice), 1);
            }
        }
    }

    static bool IsNoticeOf(OutgoingMessage? notice, DeadLetter letter) =>
        notice is not null && (notice.Kind, notice.Identity) == (letter.SenderKind, letter.SenderIdentity)
        && Undelivered.Parser.ParseFrom(notice.Message) is var original
        && (original.Kind, original.Identity, original.MessageType) == (letter.Kind, letter.Identity, letter.MessageType);

    void Pass(string kind, string identity, ReminderTick tick)
    {
        var reminders = RemindersOf(kind, identity);
        if (reminders[tick.Name].Successor is { } successor) reminders[tick.Name] = successor;
        else if (tick.NextDueMs == 0) reminders.Remove(tick.Name);
        else reminders[tick.Name] = reminders[tick.Name] with { DueMs = tick.NextDueMs };
    }

    SortedDictionary<string, Reminder> RemindersOf(string kind, string identity)
    {
        if (!_reminders.TryGetValue((kind, identity), out var reminders)) _reminders.Add((kind, identity), reminders = new(StringComparer.Ordinal));
        return reminders;
    }

    void Sent(Content content, string key)
    {
        Count(content, 1);
        if (key.Length == 0) return;
        _keys.TryAdd(content, []);
        _keys[content].Add(PartitionRequest.SessionOf(key, content.Kind, content.Identity).IdempotencyKey);
    }

    void Count(Content content, int change)
    {
        if ((_open[content] = _open.GetValueOrDefault(content) + change) == 0) _open.Remove(content);
    }

    readonly record struct Content(string FromKind, string FromIdentity, string Kind, string Identity, string MessageType, ByteString Message)
    {
        public bool IsReceipt => MessageType == OutboxReceipt.Descriptor.FullName;

        public static Content Of(string fromKind, string fromIdentity, OutgoingMessage message) =>
            new(fromKind, fromIdentity, message.Kind, message.Identity, message.MessageType, message.Message);

        public static Content Of(DeadLetter letter) =>
            new(letter.SenderKind, letter.SenderIdentity, letter.Kind, letter.Identity, letter.MessageType, letter.Message);

        public override string ToString() => $"{MessageType} from {FromKind}/{FromIdentity} to {Kind}/{Identity}";
    }

    sealed record Reminder(ulong DueMs, bool MaySkip, Reminder? Successor = null);
}
