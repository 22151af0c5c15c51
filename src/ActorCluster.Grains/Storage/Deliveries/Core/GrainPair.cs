using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Storage;

/// <summary>A sending and a receiving grain. The messages of one pair are delivered in order.</summary>
readonly record struct GrainPair(string FromKind, string FromIdentity, string ToKind, string ToIdentity)
{
    public static GrainPair Of(PendingMessage message) =>
        new(message.Sender.Kind, message.Sender.Identity, message.Message.Kind, message.Message.Identity);
}
