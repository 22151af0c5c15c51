using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using static System.FormattableString;

namespace ActorCluster.Links.Access;

/// <summary>Describes an operator's change to a keyed topic, which arrives as a call to a shard. Deterministic.</summary>
static class TopicAudit
{
    public const string ShardKind = "topic-shard";

    const int MaxNameLength = 128;

    static readonly MessageDescriptor[] Changes = [TopicRewind.Descriptor, TopicRetry.Descriptor, TopicRemove.Descriptor, TopicSourceSeek.Descriptor];
    static readonly JsonParser Json = new(JsonParser.Settings.Default.WithIgnoreUnknownFields(true));

    /// <summary>Returns whether a request may need an entry.</summary>
    public static bool Covers(LinkMessage question) => question.GrainRequest?.Kind == ShardKind;

    /// <summary>Returns the entry for a client's request, without its caller, or null if the request is not audited.</summary>
    public static AuditEntry? EntryOf(LinkMessage question, LinkMessage reply) =>
        question.GrainRequest is { Kind: ShardKind, Call: { } call, Identity: var shard }
        && TopicRights.Find(Changes, call.MessageType) is not null
        && ChangeOf(call.MessageType, ByteString.CopyFrom([.. call.Message.Span, .. call.Signature.Span]), isProtobuf: true) is { } change
            ? EntryOf(shard, change, reply.Failure ?? reply.GrainReply?.Failure)
            : null;

    /// <summary>Returns null for any other method, and for a malformed message, which the shard rejects too.</summary>
    public static IMessage? ChangeOf(string method, ByteString body, bool isProtobuf)
    {
        if (TopicRights.Find(Changes, method) is not { } type) return null;
        try
        {
            return isProtobuf || body.IsEmpty ? type.Parser.ParseFrom(body) : Json.Parse(body.ToStringUtf8(), type);
        }
        catch (Exception e) when (e is InvalidProtocolBufferException or InvalidJsonException)
        {
            return null;
        }
    }

    /// <summary>Returns null for an attempt that did not reach the shard's handler. The caller retries most of those.</summary>
    public static AuditEntry? EntryOf(string shard, IMessage change, Failure? failure)
    {
        if (failure is { Outcome: OutcomeKind.NotExecuted, Code: not ErrorCode.Refused }) return null;
        return new AuditEntry
        {
            What = TextOf(change, $"topic {Quote(shard.Split('/')[0])}"),
            Outcome = failure is null ? "" : $"{failure.Code}{(change is TopicRetry ? "" : " in a shard")}",

            // A change of all shards begins with shard 0. Its entry is always recorded, and absorbs those of the others.
            // The shards get a seek concurrently, and its generation distinguishes it from the next.
            Once = change is TopicSourceSeek || (change is not TopicRetry && !shard.EndsWith("/0", StringComparison.Ordinal)),
        };
    }

    static string TextOf(IMessage change, string topic) => change switch
    {
        TopicRewind { TimeMs: 0 } rewind => $"rewind {topic} for kind {Quote(rewind.Subscription)} to its oldest event",
        TopicRewind rewind => $"rewind {topic} for kind {Quote(rewind.Subscription)} to {AuditText.TimeOf(rewind.TimeMs)}",
        TopicRetry { HasSkippedPosition: true } skip =>
            Invariant($"skip event {skip.SkippedPosition} of key {Quote(skip.Key)} in {topic} for kind {Quote(skip.Subscription)}"),
        TopicRetry retry => $"retry key {Quote(retry.Key)} in {topic} for kind {Quote(retry.Subscription)}",
        TopicSourceSeek seek =>
            Invariant($"move source {Quote(seek.Name)} of {topic} to offset {seek.State?.NextOffset}, as generation {seek.State?.Generation}"),
        _ => $"remove the subscription of kind {Quote(((TopicRemove)change).Subscription)} from {topic}",
    };

    static string Quote(string name) => $"'{AuditText.Shorten(name, MaxNameLength)}'";
}
