using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ActorCluster.Links.Access;

/// <summary>
/// Authorizes the contents of a call to a topic. A topic sends its events with a node's rights, so a caller with limits must choose neither a
/// receiver outside of them nor a method to run. Only an operator may clear a topic, or inspect or change the subscriptions of a keyed one.
/// </summary>
static class TopicRights
{
    const string Kind = "topic";

    static readonly MessageDescriptor[] Checked = [TopicSubscribe.Descriptor, TopicUnsubscribe.Descriptor, TopicPublish.Descriptor];

    static readonly MessageDescriptor[] Clearing = [TopicClear.Descriptor];

    /// <summary>The requests of the publishers and readers of keyed topics.</summary>
    static readonly MessageDescriptor[] Everyday = [TopicAppend.Descriptor, TopicSourceGet.Descriptor, TopicWait.Descriptor, CancelCall.Descriptor];

    /// <summary>The messages that the runtime acts on. A topic that subscribes to another one would execute its own requests.</summary>
    static readonly MessageDescriptor[] Reserved = [.. TopicPublish.Descriptor.File.MessageTypes, Undelivered.Descriptor, CancelCall.Descriptor];

    /// <summary>Returns the failure if a grain call reaches beyond the caller's limits through a topic; otherwise, null.</summary>
    /// <param name="caller">The caller, or null if the node requires no token.</param>
    /// <param name="kind">The kind of the called grain.</param>
    /// <param name="method">The name of the message, with or without its package, in any letter case.</param>
    /// <param name="body">The message.</param>
    /// <param name="isProtobuf">Whether the message is protobuf instead of JSON.</param>
    public static Failure? Refusal(Caller? caller, string kind, string method, ByteString body, bool isProtobuf)
    {
        if (IsKeyed(kind)) return KeyedRefusal(caller, method);
        if (IsClear(kind, method)) return KeyedRefusal(caller, method);
        if (caller?.Limits is null || kind != Kind || Find(Checked, method) is not { } type) return null;
        try
        {
            return Refusal(caller, isProtobuf || body.IsEmpty ? type.Parser.ParseFrom(body) : type.Parser.ParseJson(body.ToStringUtf8()));
        }
        catch (Exception e) when (e is InvalidProtocolBufferException or InvalidJsonException)
        {
            return Failures.NotExecuted(ErrorCode.InvalidArgument, $"invalid request body for {type.Name}: {e.Message}");
        }
    }

    /// <summary>Returns the audit entry, without its caller, for a completed call that changes a subscription; otherwise, null.</summary>
    /// <param name="kind">The kind of the called grain.</param>
    /// <param name="identity">The identity of the called grain.</param>
    /// <param name="method">The name of the message, with or without its package, in any letter case.</param>
    /// <param name="body">The message.</param>
    /// <param name="isProtobuf">Whether the message is protobuf instead of JSON.</param>
    /// <param name="failure">The call's failure, or null if it succeeded.</param>
    public static AuditEntry? AuditEntryOf(string kind, string identity, string method, ByteString body, bool isProtobuf, Failure? failure) =>
        ClearingOf(kind, identity, method) is { } what ? new AuditEntry { What = what, Outcome = failure?.Code.ToString() ?? "" }
        : kind == TopicAudit.ShardKind && TopicAudit.ChangeOf(method, body, isProtobuf) is { } change ? TopicAudit.EntryOf(identity, change, failure)
        : null;

    /// <summary>Checks a client's request. A grain reads the signature of a call as the end of its message.</summary>
    internal static Failure? Refusal(Caller caller, LinkMessage question)
    {
        if ((question.GrainRequest ?? question.BlockRequest?.Call) is not { Call: { } call, Kind: var kind }) return null;
        if (IsKeyed(kind) || IsClear(kind, call.MessageType))
            return call.Followers.Prepend(call).Select(each => KeyedRefusal(caller, each.MessageType)).FirstOrDefault(found => found is not null);
        return caller.Limits is not null && kind == Kind
            ? Refusal(caller, Kind, call.MessageType, ByteString.CopyFrom([.. call.Message.Span, .. call.Signature.Span]), isProtobuf: true)
            : null;
    }

    /// <summary>Returns the audit log description of a call that clears a topic, or null for any other call.</summary>
    public static string? ClearingOf(string kind, string identity, string method) =>
        IsClear(kind, method) ? $"clear topic '{AuditText.Shorten(identity, maxLength: 128)}'" : null;

    static bool IsClear(string kind, string method) => kind == Kind && Find(Clearing, method) is not null;

    static bool IsKeyed(string kind) => kind is "topic-shard" or "topic-catalog";

    static Failure? KeyedRefusal(Caller? caller, string method) =>
        Find(Everyday, method) is null ? caller?.Refusal(new(AccessRole.Operator, AccessScope.Cluster)) : null;

    internal static MessageDescriptor? Find(MessageDescriptor[] types, string method)
    {
        var name = method[(method.LastIndexOf('.') + 1)..];
        return Array.Find(types, known => known.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
    }

    static bool IsEvent(string type) =>
        !type.StartsWith('/') && !type.StartsWith("events:", StringComparison.Ordinal) && !Array.Exists(Reserved, known => known.FullName == type);

    static Failure? Refusal(Caller caller, IMessage request) => request switch
    {
        TopicSubscribe subscribe => SubscriberRefusal(caller, subscribe.Grain),
        TopicUnsubscribe unsubscribe => SubscriberRefusal(caller, unsubscribe.Grain),
        TopicPublish { MessageType: var type } when !IsEvent(type) =>
            Failures.NotExecuted(
                ErrorCode.Refused,
                $"'{caller.Name}' has limits, so it may publish only events; message_type names a grain method or a message of the runtime"),
        _ => null,
    };

    static Failure? SubscriberRefusal(Caller caller, GrainRef? subscriber) =>
        caller.Refusal(new(AccessRole.Writer, AccessScope.Kinds, subscriber?.Kind ?? "")) is { } refused
            ? Failures.NotExecuted(refused.Code, $"{refused.Message}. Changing a subscription requires a writer of the subscriber's kind")
            : null;
}
