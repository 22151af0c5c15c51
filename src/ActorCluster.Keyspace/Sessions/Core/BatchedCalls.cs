using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace;

/// <summary>
/// Deduplicates the calls that share one command. Each call built on the changes of the calls before it, so the command is executed only if all of
/// them are new.
/// </summary>
readonly struct BatchedCalls(SessionTable sessions, IdempotencyTable answered, NestedRecords nested)
{
    /// <summary>Returns the failure of a command that has a call that is not new. Its calls are then retried one by one.</summary>
    public static Failure Conflict() =>
        Failures.NotExecuted(ErrorCode.Conflict, "the batch contains a retry, or a call that its session cannot accept");

    /// <summary>Executes a command if all its calls are new, and stores the reply of each call that changed something.</summary>
    public CommandReply Apply(PartitionCommand command, ulong timeMs, Func<PartitionCommand, CommandReply> execute)
    {
        // One call can acknowledge the sequence number of another, so the verdicts are taken only afterward.
        foreach (var call in command.Calls.Where(IsNumbered)) sessions.Begin(call.Session, call.RequestHash, timeMs, out _);
        if (!AreNew(command.Calls)) return new CommandReply { Failure = Conflict() };
        var executed = execute(command);
        if (executed.Failure is not null) return executed;
        foreach (var call in command.Calls.Where(call => call.HasPartReply))
        {
            var reply = new CommandReply { Found = executed.Found, Version = executed.Version, PartReply = call.PartReply };
            reply.Subject = executed.Subject;
            if (IsNumbered(call)) sessions.Store(call.Session, reply, call.RequestHash);
            if (CallHistory.KeyOf(call.Session) is { Length: > 0 } key) answered.Replace(key, call.RequestHash, call.Session.Principal, reply);
            nested.Store(call.Session, reply);
        }

        return executed;
    }

    public bool AreNew(IReadOnlyList<BatchedCall> calls) => !FindNew(calls).Contains(false);

    /// <summary>Returns for each call whether it is new and differs from those before it. It does not modify the state.</summary>
    public bool[] FindNew(IReadOnlyList<BatchedCall> calls)
    {
        var history = new CallHistory(sessions, answered, nested);
        var numbers = new HashSet<(ulong Session, ulong Sequence)>(calls.Count);
        var keys = new HashSet<string>(StringComparer.Ordinal);
        var requests = new HashSet<(ulong Parent, ulong Request)>();
        var slots = new HashSet<ulong>();
        var areNew = new bool[calls.Count];
        foreach (var (index, call) in calls.Index())
        {
            var session = call.Session;
            var key = CallHistory.KeyOf(session);
            var hasOwnNumber = !IsNumbered(call) || numbers.Add((session.SessionId, session.Sequence));
            var hasOwnKey = key.Length == 0 || keys.Add(key);
            var hasOwnId = session.Nested is not { } request || requests.Add((request.ParentLow, request.Request));
            var hasOwnSlot = session.Nested is not { Slot: not 0 } slotted || slots.Add(slotted.Slot);
            areNew[index] = hasOwnNumber && hasOwnKey && hasOwnId && hasOwnSlot && history.IsNew(call);
        }

        return areNew;
    }

    static bool IsNumbered(BatchedCall call) => call.Session.IdempotencyKey.Length == 0;
}
