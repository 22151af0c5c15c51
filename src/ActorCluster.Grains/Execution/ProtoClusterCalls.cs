using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Proto;
using Proto.Cluster;
using Proto.Remote;

namespace ActorCluster.Grains.Execution;

/// <summary>
/// Translates between the clients of Proto.Cluster and replicated grains. While a deployment makes an actor durable, the nodes with the former code
/// still call it that way.
/// </summary>
static class ProtoClusterCalls
{
    /// <summary>Returns the call for a request of a client that Proto.Cluster has generated from a service.</summary>
    public static GrainCall CallOf(GrainRequestMessage request)
    {
        var message = request.RequestMessage ?? new Empty();
        var method = GrainMethods.KeyAt(request.MethodIndex, message.Descriptor.FullName);
        return new GrainCall { MessageType = method, Message = message.ToByteString() };
    }

    /// <summary>Returns what such a client expects for a response.</summary>
    public static object ResponseOf(ActorSystem system, in CallResponse response) =>
        response.Reply.Failure is { } failure ? new GrainErrorResponse { Code = $"{failure.Code}", Err = failure.Message }
        : MessageOf(system, response) is { } message ? new GrainResponseMessage(message)
        : new GrainErrorResponse { Err = $"the request was executed, but {system.Address} does not know its reply {response.Reply.MessageType}" };

    /// <summary>Returns the message in a successful response, or null. A leader that lacks the grain's code can still know its messages.</summary>
    public static IMessage? MessageOf(ActorSystem system, in CallResponse response) =>
        response.Plain ?? system.Extensions.Get<MessageTypes>()?.FindParser(response.Reply.MessageType)?.ParseFrom(response.Reply.Message);
}
