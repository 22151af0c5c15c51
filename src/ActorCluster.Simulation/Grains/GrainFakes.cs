using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using Google.Protobuf;

namespace ActorCluster.Simulation.Grains;

/// <summary>Functions that answer for grains.</summary>
sealed class GrainFakes
{
    readonly Dictionary<(string Kind, string MessageType), Func<CallGrain, GrainReply?>> _fakes = [];

    public void Set<TMessage>(string kind, Func<string, TMessage, IMessage?> answer) where TMessage : class, IMessage<TMessage>, new()
    {
        var handler = GrainHandler.Of<TMessage>();
        _fakes[(kind, handler.Key)] = call => Answer(call, answer(call.Identity, (TMessage)handler.Read(call.Call.Message)));
    }

    public bool Has(string kind, string messageType) => _fakes.ContainsKey((kind, messageType));

    /// <summary>Answers a call, if there is a function for it.</summary>
    /// <param name="call">The call.</param>
    /// <param name="answer">Null: it gets none.</param>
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
            // As when a handler throws.
            reply = new GrainReply { Failure = Failures.OfHandler(call.Kind, call.Identity, call.Call.MessageType, e) };
        }

        if (reply is not null) answer = new LinkMessage { GrainReply = reply };
        return true;
    }

    static GrainReply? Answer(CallGrain call, IMessage? message) =>
        message is null ? null : new GrainReply { MessageType = message.Descriptor.FullName, Message = message.ToByteString() };
}
