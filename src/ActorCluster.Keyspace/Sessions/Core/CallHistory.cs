using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace;

/// <summary>
/// Recognizes the requests that a partition has already applied (guarantees G4 and G12). Every lookup tries the same names in the same order: the
/// ID that a handler's request has in all runs, the idempotency key, and the sequence number. A new request also needs a free slot.
/// </summary>
readonly struct CallHistory(SessionTable sessions, IdempotencyTable answered, NestedRecords nested)
{
    /// <summary>Returns the earlier reply to a request, its rejection, or null if its handler may start. It does not modify the state.</summary>
    public CommandReply? Look(SessionRef session, ulong hash) =>
        FindReply(session, hash) ?? ReplyOf(nested.CheckSlotEarly(session.Nested) ?? nested.CheckEvicted(session.Nested));

    /// <summary>Returns whether a call of a batch may commit. It does not modify the state.</summary>
    public bool IsNew(BatchedCall call) => FindReply(call.Session, call.RequestHash) is null && nested.CheckSlot(call.Session.Nested) is null;

    /// <summary>Returns whether a reentrant call, or another one in its slot, has begun. A session that has ended says nothing about that.</summary>
    public bool HasBegun(BatchedCall call)
    {
        var session = call.Session;
        if (nested.Find(session.Nested) is not null || nested.CheckSlot(session.Nested) is not null) return true;
        if (session.IdempotencyKey.Length > 0) return answered.Find(session.IdempotencyKey, call.RequestHash, session.Principal) is not null;
        return sessions.Look(session, call.RequestHash, out var reply) == SessionVerdict.Repeat || reply?.Failure.Code == ErrorCode.Conflict;
    }

    /// <summary>Returns the earlier reply to a command or its rejection. After null, the caller executes it and calls <see cref="End"/>.</summary>
    public CommandReply? Begin(PartitionCommand command, ulong timeMs)
    {
        if (command.IdempotencyKey.Length > 0) return BeginOnce(command, IdempotencyTable.IdOf(command));
        if (command.Session is not { } session) return null;
        if (nested.Find(session.Nested) is { } first) return first.Parse().Reply;
        if (session.IdempotencyKey.Length > 0) return BeginOnce(command, session.IdempotencyKey);

        session.Principal = command.Principal;
        if (sessions.Begin(session, command.RequestHash, timeMs, out var reply) != SessionVerdict.Execute) return reply;
        if (session.MessageKey.Length == 0 || answered.FindMessage(session, command.RequestHash) is not { } duplicate)
            return ReplyOf(nested.CheckSlot(session.Nested));

        // A message with a known key still consumes its sequence number.
        StoreInSession(command, duplicate);
        return duplicate;
    }

    /// <summary>Stores the reply to a command that was executed.</summary>
    public void End(PartitionCommand command, CommandReply reply, ulong version)
    {
        if (command is { IdempotencyKey.Length: 0, Session.IdempotencyKey.Length: 0 }) StoreInSession(command, reply);

        // A failed command has changed nothing, so the same request may be tried again.
        if (reply.Failure is not null) return;
        nested.Store(command.Session, reply);
        if (KeyOf(command) is not { Length: > 0 } key) return;
        answered.Store(new AnsweredRequest
        {
            Id = answered.FreeIdOf(key, command.Principal),
            Index = version,
            TimeMs = answered.NowMs,
            RequestHash = command.RequestHash,
            Reply = reply,
            Principal = command.Principal,
        });
    }

    /// <summary>Returns the idempotency key of a call, or an empty string. A sent message has a sequence number in addition to its key.</summary>
    public static string KeyOf(SessionRef session) => session.IdempotencyKey.Length > 0 ? session.IdempotencyKey : session.MessageKey;

    static string? KeyOf(PartitionCommand command) => command.IdempotencyKey.Length > 0 ? IdempotencyTable.IdOf(command)
        : command.Session is { } session ? KeyOf(session)
        : null;

    static CommandReply? ReplyOf(Failure? rejection) => rejection is null ? null : new CommandReply { Failure = rejection };

    CommandReply? FindReply(SessionRef session, ulong hash)
    {
        if (nested.Find(session.Nested) is { } first) return first.Parse().Reply;
        if (session.IdempotencyKey.Length > 0) return answered.Find(session.IdempotencyKey, hash, session.Principal);
        sessions.Look(session, hash, out var reply);
        return reply is not null || session.MessageKey.Length == 0 ? reply : answered.FindMessage(session, hash);
    }

    CommandReply? BeginOnce(PartitionCommand command, string key) =>
        answered.Find(key, command.RequestHash, command.Principal) ?? ReplyOf(nested.CheckSlot(command.Session?.Nested));

    /// <summary>A NotExecuted reply guarantees that nothing changed. It is not stored, so the same sequence number can be retried.</summary>
    void StoreInSession(PartitionCommand command, CommandReply reply)
    {
        if (reply.Failure?.Outcome != OutcomeKind.NotExecuted) sessions.Store(command.Session, reply, command.RequestHash);
    }
}
