using System.Security.Cryptography;
using System.Text;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Calls;

/// <summary>What the callers, the partitions and the readers of a backup must agree on about an erasure. Stored data depends on it.</summary>
static class ErasureRules
{
    /// <summary>The type of a message or a reply that has lost its content. No method and no protobuf message has such a name.</summary>
    public const string VoidType = "!erased";

    /// <summary>The maximum number of kinds, workflow types and topics in one erasure.</summary>
    public const int MaxNames = 64;

    /// <summary>The position after which an erased subscriber of a restored topic receives events. No event reaches it.</summary>
    public const ulong EndedSubscription = ulong.MaxValue;

    const int DigestBytes = 16;

    /// <summary>Erasures within this time share one rewrite of the files. The rest of <see cref="Deadline"/> is for that work.</summary>
    public static readonly TimeSpan Delay = TimeSpan.FromHours(12);

    public static readonly TimeSpan Deadline = TimeSpan.FromDays(1);

    /// <summary>Returns the failure that a retry gets instead of an erased reply. No client retries it.</summary>
    public static Failure ErasedReply() => Failures.Unknown(ErrorCode.Interrupted, "the call has taken effect, but its reply has been erased");

    /// <summary>Returns the <see cref="CommandReply.Subject"/> of a grain, which is also the target of the nested calls to it.</summary>
    public static ulong SubjectOf(string kind, string identity) => CallHashes.Combine(StableHash.Of(kind), StableHash.Of(identity));

    /// <summary>Returns the kinds of an erasure, and the <see cref="TopicShards.HandlerOf"/> of its topics.</summary>
    public static IEnumerable<string> NamesOf(EraseStep step) => step.Kinds.Concat(step.Topics.Select(TopicShards.HandlerOf));

    /// <param name="name">A kind, or the <see cref="TopicShards.HandlerOf"/> of a topic.</param>
    /// <param name="identity">The identity.</param>
    public static ByteString DigestOf(string name, string identity) =>
        ByteString.CopyFrom(SHA256.HashData(Encoding.UTF8.GetBytes($"{name}/{identity}")), 0, DigestBytes);

    /// <summary>Returns whether a message is for an erased grain, or holds erased events.</summary>
    public static bool IsFor(PendingMessage pending, Func<string, string, bool> isErased) =>
        isErased(pending.Message.Kind, pending.Message.Identity)
        || (pending.Sender.Kind == TopicShards.Kind && isErased(pending.Message.MessageType, pending.Message.Identity));

    public static bool IsOf(DeadLetter letter, Func<string, string, bool> isErased) =>
        isErased(letter.Kind, letter.Identity) || isErased(letter.SenderKind, letter.SenderIdentity);

    /// <summary>Returns a message that is settled by closing its sequence number, so that no attempt in flight can take effect later.</summary>
    public static OutgoingMessage VoidOf(OutgoingMessage message) =>
        new() { Partition = message.Partition, Kind = message.Kind, Identity = message.Identity, MessageType = VoidType, Receipt = message.Receipt };

    /// <summary>Returns a message whose outcome does not create its sender again. A retried message causes no notice.</summary>
    public static OutgoingMessage OrphanOf(OutgoingMessage message) => new(message) { Receipt = null, WasRetried = true };

    /// <summary>The event keeps its size, because its shard has counted that.</summary>
    public static TopicEvent Erase(TopicEvent stored) =>
        new(stored) { IsErased = true, Message = UnsafeByteOperations.UnsafeWrap(new byte[stored.Message.Length]) };

    /// <summary>Returns the mark after another erasure, which never postpones an earlier one.</summary>
    public static ErasureMark After(ErasureMark? mark, ulong version, ulong nowMs, ulong delayMs)
    {
        var isWaiting = mark?.DueMs > nowMs;
        return new ErasureMark
        {
            Version = version,
            DueMs = isWaiting ? Math.Min(mark!.DueMs, nowMs + delayMs) : nowMs + delayMs,
            OverdueVersion = delayMs == 0 ? version : isWaiting ? mark!.OverdueVersion : mark?.Version ?? 0,
        };
    }

    /// <summary>Returns whether files must be rewritten now that were last rewritten at a version.</summary>
    public static bool IsDue(ErasureMark mark, ulong cleanVersion, DateTimeOffset now) =>
        mark.OverdueVersion > cleanVersion || (mark.Version > cleanVersion && mark.DueMs <= (ulong)now.ToUnixTimeMilliseconds());

    public static Failure? Check(string identity, EraseStep step)
    {
        var count = step.Kinds.Count + step.Topics.Count;
        if (count is 0 or > MaxNames) return Invalid($"the erasure names {count} kinds, workflows and topics; expected 1 to {MaxNames}");
        if (step.Kinds.FirstOrDefault(kind => kind is TopicShards.Kind or TopicShards.CatalogKind) is { } own)
            return Invalid($"kind '{own}' belongs to the runtime; name the keyed topic instead");
        if (step.Topics.Count > 0 && Encoding.UTF8.GetByteCount(identity) > KeyedTopic.MaxKeyBytes)
            return Invalid($"identity is too long for the key of an event; the limit is {KeyedTopic.MaxKeyBytes} bytes");
        return CallLimits.CheckKey("identity", identity) ?? CallLimits.CheckKey("id", step.Id)
            ?? step.Kinds.Select(kind => CallLimits.CheckKey("kind", kind)).Concat(step.Topics.Select(topic => CallLimits.CheckKey("topic", topic)))
                .FirstOrDefault(failure => failure is not null);
    }

    static Failure Invalid(string message) => Failures.NotExecuted(ErrorCode.InvalidArgument, message);
}
