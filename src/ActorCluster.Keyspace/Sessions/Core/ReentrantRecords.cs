using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace;

/// <summary>
/// Deduplicates calls that commit in several commands. A call's first change stores a provisional reply, which keeps a retry from running, and its
/// last command replaces that reply.
/// </summary>
/// <remarks>
/// The session admitted each call before it started. A caller that has stopped waiting since then needs no record, and must not fail the other calls
/// of the command. Every record advances the grain's version, so an activation that missed one cannot commit.
/// </remarks>
readonly struct ReentrantRecords(SessionTable sessions, IdempotencyTable answered, NestedRecords nested, ulong timeMs)
{
    /// <summary>Executes a command and stores the records of its calls, unless it begins a call that has a record already.</summary>
    public CommandReply Apply(PartitionCommand command, Func<PartitionCommand, CommandReply> execute)
    {
        var history = new CallHistory(sessions, answered, nested);
        if (command.Calls.Any(call => call.Record == CallRecord.First && history.HasBegun(call)))
            return new CommandReply { Failure = BatchedCalls.Conflict() };

        var executed = execute(command);
        if (executed.Failure is not null) return executed;
        foreach (var call in command.Calls)
        {
            var reply = new CommandReply { Found = executed.Found, Version = executed.Version, PartReply = call.PartReply };
            reply.Subject = executed.Subject;
            if (call.Session.IdempotencyKey is { Length: > 0 } key) answered.Replace(key, call.RequestHash, call.Session.Principal, reply);
            else sessions.Replace(call.Session, reply, call.RequestHash, timeMs);
            nested.Store(call.Session, reply);
        }

        return executed;
    }
}
