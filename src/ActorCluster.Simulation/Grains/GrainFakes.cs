using ActorCluster.Grains.Turns;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using Google.Protobuf;

namespace ActorCluster.Simulation.Grains;

/// <summary>The functions that reply in place of faked grains.</summary>
sealed class GrainFakes
{
    readonly Dictionary<(string Kind, string MessageType), Func<CallGrain, GrainReply?>> _fakes = [];

    public void Set<TMessage>(string kind, Func<string, TMessage, IMessage?> answer) where TMessage : class, IMessage<TMessage>, new()
    {
        var handler = GrainHandler.Of<TMessage>();
        _fakes[(kind, handler.Key)] = call => Answer(call, answer(call.Identity, (TMessage)handler.Read(call.Call.Message)));
    }

    public bool Has(string kind, string messageType) => _fakes.ContainsKey((kind, messageType));

    /// <summary>Handles a call if a fake is registered for it.</summary>
    /// <param name="call">The call.</param>
    /// <param name="answer">The response, or null if the call never gets one.</param>
    public bool TryAnswer(CallGrain call, out LinkMessage? answer)
    {
        answer = null;
        if (!_fakes.TryGetValue((call.Kind, call.Call.MessageType), out var fake)) return false;
        GrainReply? reply;
        try
        {
            reply = fake(call);
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            // Fail the call as if a handler had thrown.
            reply = new GrainReply { Failure = Failures.OfHandler(call.Kind, call.Identity, call.Call.MessageType, e) };
        }

        if (reply is not null) answer = new LinkMessage { GrainReply = reply };
        return true;
    }

    static GrainReply? Answer(CallGrain call, IMessage? message) =>
        message is null ? null : new GrainReply { MessageType = message.Descriptor.FullName, Message = message.ToByteString() };
}
