using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using Google.Protobuf;
using Proto.Cluster;

namespace Proto.Remote;

/// <summary>
/// Ends the requests whose message or reply cannot be read. It responds with a <see cref="GrainErrorResponse"/>, because Proto.Cluster retries a
/// request without pause after a <see cref="DeadLetterResponse"/>.
/// </summary>
static class MessageRejections
{
    const string RequestCode = "actorcluster.unreadable_request", ReplyCode = "actorcluster.unreadable_reply";

    static readonly ConditionalWeakTable<MessageParser, StrongBox<bool>> FlatParsers = [];

    public static GrainErrorResponse OfRequest(string reason) => new() { Code = RequestCode, Err = reason };

    public static GrainErrorResponse OfReply(string reason) => new() { Code = ReplyCode, Err = reason };

    /// <summary>Returns the exception for a response that is a rejection, and otherwise null.</summary>
    public static Exception? ErrorOf(object? response, string target) => response switch
    {
        GrainErrorResponse { Code: RequestCode } rejection => new UndeliveredException(target, rejection.Err),
        GrainErrorResponse { Code: ReplyCode } rejection =>
            new InvalidOperationException($"{target} executed the request, but its reply was lost: {rejection.Err}"),
        _ => null,
    };

    /// <summary>Reads a message as Proto.Remote is about to, and returns why that fails, or null. Proto.Remote would only log the reason.</summary>
    public static string? Check(ActorSystem system, MessageTypes types, string typeName, MessageEnvelope envelope)
    {
        if (envelope.SerializerId == Serialization.SERIALIZER_ID_JSON)
        {
            if (types.FindJson(typeName) is null) return types.Problems.NotRegistered(typeName);
        }
        else if (envelope.SerializerId != Serialization.SERIALIZER_ID_PROTOBUF || HoldsNoMessages(types, typeName))
        {
            return null;
        }

        try
        {
            (system.Serialization().Deserialize(typeName, envelope.MessageData, envelope.SerializerId) as IRootSerialized)?.Deserialize(system);
            return null;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return e is SerializationException ? e.Message : $"{typeName} cannot be deserialized: {e.Message}";
        }
    }

    /// <summary>A parser has the class of its message as its type argument.</summary>
    static bool HoldsNoMessages(MessageTypes types, string typeName) =>
        types.FindParser(typeName) is { } parser && FlatParsers.GetValue(parser, IsFlat).Value;

    static StrongBox<bool> IsFlat(MessageParser parser) =>
        new(parser.GetType().GenericTypeArguments is [var type] && !type.IsAssignableTo(typeof(IRootSerialized)));
}
