using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Calls;

/// <summary>Creates the receipts of sent messages. A receipt replaces its message in the outbox, as a message from the sender to itself.</summary>
static class Receipts
{
    const int MaxFailureLength = 512;

    /// <summary>A receipt is handled in one turn, whose changes must fit into a log entry.</summary>
    const int MaxTags = 128;

    /// <summary>Returns the receipt of a message, or null if its sender wants none.</summary>
    /// <param name="settled">The message.</param>
    /// <param name="failure">Why it will never take effect, or null if it has.</param>
    public static OutgoingMessage? Of(PendingMessage settled, Failure? failure = null) =>
        settled.Message.Receipt is null ? null : Combine([settled], failure);

    /// <summary>Returns the receipts of messages that have taken effect. The messages of one sender share a receipt.</summary>
    public static IEnumerable<(GrainRef Sender, OutgoingMessage Receipt)> OfAll(IEnumerable<PendingMessage> taken) =>
        from message in taken
        where message.Message.Receipt is not null
        group message by message.Sender into sent
        from chunk in sent.Chunk(MaxTags)
        select (sent.Key, Combine(chunk, failure: null));

    static OutgoingMessage Combine(PendingMessage[] settled, Failure? failure)
    {
        var receipt = new OutboxReceipt { Tags = { settled.SelectMany(message => message.Message.Receipt.Tags) } };
        if (failure is not null) receipt.Failure = string.Concat(failure.Message.EnumerateRunes().Take(MaxFailureLength));
        receipt.AwaitsDeployment = failure?.AwaitsDeployment == true;
        receipt.WouldRepeat = failure is { WouldRepeat: true } or { ContinuesRun: true };
        return new OutgoingMessage
        {
            Partition = settled[0].Message.Receipt.Partition,
            Kind = settled[0].Sender.Kind,
            Identity = settled[0].Sender.Identity,
            MessageType = OutboxReceipt.Descriptor.FullName,
            Message = receipt.ToByteString(),
        };
    }
}
