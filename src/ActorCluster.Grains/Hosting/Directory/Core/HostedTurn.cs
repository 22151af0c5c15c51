using ActorCluster.Calls;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// Checks the turns that other nodes have computed, before they are proposed. An entry that passes can change only its own grain, and no replica
/// throws when it applies, stores or delivers it. What depends on the grain's stored state is checked when the entry is applied.
/// </summary>
static class HostedTurn
{
    /// <summary>The maximum size of a commit. It leaves room for the largest state, effects and replies that a batch can have.</summary>
    public const int MaxBytes = 8 * 1024 * 1024;

    /// <summary>The maximum length of a name that only code or tracing chooses, such as that of a method.</summary>
    const int MaxNameLength = 4096;

    /// <summary>Returns why a commit is rejected, or null.</summary>
    /// <param name="commit">The commit.</param>
    /// <param name="grain">The activation that may commit.</param>
    /// <param name="rootOf">Returns the partition of an identity in the initial map.</param>
    public static Failure? Check(CommitTurn commit, GrainAddress grain, Func<string, uint> rootOf)
    {
        if (commit.Entry is not { } entry) return Invalid(grain, "entry is missing");
        if (commit.CalculateSize() is > MaxBytes and var bytes)
            return Failures.NotExecuted(ErrorCode.ValueTooLarge, $"a turn of {grain} has {bytes} bytes; at most {MaxBytes} are allowed");
        var problem = CheckFields(entry, grain)
            ?? CheckPieces(entry)
            ?? (entry.Effects is { } effects ? CheckEffects(effects, rootOf) : null)
            ?? (commit.Session is { } session ? CheckSession(session) : null)
            ?? CheckCalls(entry.Records?.Calls ?? []);
        return problem is null ? null : Invalid(grain, problem);
    }

    /// <summary>Returns why a read of a grain's version and sessions is rejected, or null.</summary>
    public static Failure? Check(LookAtGrain look, GrainAddress grain) =>
        ((look.Session is { } session ? CheckSession(session) : null) ?? CheckCalls(look.Calls)) is { } problem ? Invalid(grain, problem) : null;

    static Failure Invalid(GrainAddress grain, string problem) =>
        Failures.NotExecuted(ErrorCode.InvalidArgument, $"the node of {grain} has sent an invalid turn: {problem}");

    static string? CheckFields(GrainCommand entry, GrainAddress grain)
    {
        if (entry.Kind != grain.Kind || entry.Identity != grain.Identity) return "kind and identity name another grain";
        if (entry.Epoch is null || Epoch.From(entry.Epoch) != grain.Epoch) return "epoch is not that of the activation";
        var isOtherCommand = entry.Index is not null || entry.Progress is not null || !entry.Imported.IsEmpty || entry.DeadLetter is not null
            || entry.Repair is not null || entry.Expiry is not null || entry.Transaction is not null || entry.Fences is not null;
        if (isOtherCommand) return "it has a field that only the commands of a leader have";
        return TooLong("state", entry.State.Length, Limits.MaxValueBytes)
            ?? TooLong("reply", entry.Reply.Length, Limits.MaxValueBytes)
            ?? TooLong("reply_type", entry.ReplyType.Length, MaxNameLength)
            ?? TooLong("changed_by", entry.ChangedBy.Length, RecentChanges.MaxWriterBytes)
            ?? TooLong("index_values", entry.IndexValues.Length, 2 * IndexLimits.IndexesPerKind * IndexLimits.ValueBytes);
    }

    static string? CheckPieces(GrainCommand entry)
    {
        if (entry.Pieces.Count == 0) return null;
        if (!entry.HasState || entry.Appends) return "pieces need has_state, and exclude appends";
        var literals = 0L;
        var copied = 0L;
        foreach (var piece in entry.Pieces.AsSpan())
        {
            literals += piece.LiteralLength;
            copied += piece.CopyLength;
        }

        return literals != entry.State.Length
            ? $"pieces take {literals} bytes from a state of {entry.State.Length}"
            : TooLong("the state that pieces describe", literals + copied, Limits.MaxValueBytes);
    }

    static string? CheckEffects(TurnEffects effects, Func<string, uint> rootOf)
    {
        foreach (var message in effects.Messages.AsSpan())
            if (CheckMessage(message, rootOf) is { } problem) return $"messages: {problem}";
        foreach (var reminder in effects.Reminders.AsSpan())
            if (CheckReminder(reminder) is { } problem) return $"reminders: {problem}";
        foreach (var row in effects.Rows.AsSpan())
            if (CheckRow(row) is { } problem) return $"rows: {problem}";
        if (effects.Tick?.NextDueMs > DueTimes.LastMs) return "tick.next_due_ms is after the year 9999";
        if (effects.Rows.Count == 0) return null;
        var isHeader = !effects.RowsHeader.IsEmpty && effects.RowsHeader.Length <= MaxNameLength;
        return isHeader && TryParse(CollectionsHeader.Parser, effects.RowsHeader) is not null ? null : "rows_header is not a valid header";
    }

    static string? CheckMessage(OutgoingMessage message, Func<string, uint> rootOf)
    {
        if ((GrainAddress.CheckKind(message.Kind) ?? RequestValidation.CheckKey(message.Identity)?.Message) is { } problem) return problem;
        if (message.Partition != rootOf(message.Identity)) return "partition is not that of the receiver";
        if (message.Attempts is not null || message.WasRetried || message.Restored is not null || message.Receipt is not null)
            return "attempts, was_retried, restored and receipt are set only by leaders";
        return CallLimits.CheckIdempotencyKey(message.IdempotencyKey)?.Message
            ?? TooLong("message", message.Message.Length, Limits.MaxValueBytes)
            ?? TooLong("context", message.Context.Length, Limits.MaxValueBytes)
            ?? TooLong("message_type", message.MessageType.Length, MaxNameLength)
            ?? TooLong("trace_parent", message.TraceParent.Length, MaxNameLength);
    }

    static string? CheckReminder(ReminderChange reminder)
    {
        if (reminder.Name.Length == 0) return "name is empty";
        if (reminder.DueMs > DueTimes.LastMs || reminder.Schedule?.PeriodMs > long.MaxValue) return "due_ms or period_ms is after the year 9999";
        return TooLong("name", reminder.Name.Length, GrainLimits.ReminderNameLength)
            ?? TooLong("message", reminder.Message.Length, GrainLimits.ReminderBytes)
            ?? TooLong("message_type", reminder.MessageType.Length, MaxNameLength)
            ?? TooLong("trace_parent", reminder.TraceParent.Length, MaxNameLength)
            ?? TooLong("schedule", reminder.Schedule?.CalculateSize() ?? 0, MaxNameLength);
    }

    static string? CheckRow(CollectionRow row)
    {
        var problem = TooLong("key", row.Key.Length, 2 * GrainLimits.CollectionKeyBytes) ?? TooLong("value", row.Value.Length, Limits.MaxValueBytes);
        if (problem is not null) return problem;
        if (row.DropsPrefix) return CollectionKeys.IsItemsPrefix(row.Key.Span) ? null : "drops_prefix needs the prefix of a collection";
        if (!CollectionKeys.IsInfo(row.Key)) return CollectionKeys.IsItem(row.Key.Span) ? null : "key belongs to no collection";
        if (!CollectionKeys.IsValidInfo(row.Key)) return "key has no valid name of a collection";
        if (!row.HasValue) return null;
        var isDescription = TryParse(CollectionInfo.Parser, row.Value) is { } info && CollectionKeys.IsItemsPrefix(info.Prefix.Span);
        return isDescription ? null : "value is not a valid description of a collection";
    }

    static string? CheckCalls(IReadOnlyList<BatchedCall> calls)
    {
        for (var i = 0; i < calls.Count; i++)
        {
            var call = calls[i];
            if (call.Session is null) return "a call has no session";
            var isLikeFirst = (call.Record == CallRecord.Whole) == (calls[0].Record == CallRecord.Whole);
            if (!isLikeFirst || !Enum.IsDefined(call.Record)) return "record must be WHOLE for all calls or for none";
            if (CheckSession(call.Session) is { } problem) return problem;
        }

        return null;
    }

    static string? CheckSession(SessionRef session) => RequestValidation.CheckCall(session)?.Message
        ?? TooLong("session.message_key", session.MessageKey.Length, KeyspaceLimits.CallIdLength)
        ?? TooLong("session.nested_capacity_kib", session.NestedCapacityKib, NestedRecords.MaxCapacityKib);

    static string? TooLong(string field, long length, long limit) => length > limit ? $"{field} has the size {length}; the limit is {limit}" : null;

    static T? TryParse<T>(MessageParser<T> parser, ByteString bytes) where T : class, IMessage<T>
    {
        try
        {
            return parser.ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
