using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Raft;

namespace ActorCluster.Raft;

/// <summary>
/// Collects the messages that this node's groups send to one peer in the next batch. Batches are sent in the order in which they were started.
/// </summary>
sealed class PeerBatch(NodeUid to, RaftLinks links)
{
    /// <summary>The maximum number of messages in a batch, which amounts to tens of kilobytes.</summary>
    const int MaxMessages = 1024;

    readonly Lock _gate = new();
    LinkBatch _batch = links.NewBatch(to);

    /// <summary>Whether a batch was sent since the last call to <c>Beat</c>.</summary>
    bool _sent;

    /// <summary>Adds a message to the batch.</summary>
    /// <param name="message">The message. Its sender and receiver are cleared, because the batch carries them once for all messages.</param>
    /// <param name="isUrgent">Whether a caller is waiting for the message. If so, the whole batch is sent immediately.</param>
    public void Add(RaftMessage message, bool isUrgent)
    {
        (message.From, message.To) = (0, 0);
        lock (_gate)
        {
            _batch.Messages.Add(message);
            if (isUrgent || _batch.Messages.Count == MaxMessages) Send();
            else if (_batch.Messages.Count == 1) links.Gather();
        }
    }

    /// <summary>Sends the batch immediately, with a ping or the response to one.</summary>
    public void SendWith(SupportPing? ping, SupportResponse? response)
    {
        lock (_gate)
        {
            (_batch.Ping, _batch.PingResponse) = (ping, response);
            Send();
        }
    }

    /// <summary>Sends a batch as a keep-alive, even an empty one, unless a batch was sent since the last call.</summary>
    public void Beat()
    {
        lock (_gate)
        {
            if (_sent) _sent = false;
            else Send();
        }
    }

    public void SendIfAny()
    {
        lock (_gate)
        {
            if (_batch.Messages.Count > 0) Send();
        }
    }

    void Send()
    {
        var batch = _batch;
        _batch = links.NewBatch(to);
        _sent = true;
        links.Send(to, new LinkMessage { RaftBatch = batch }, LinkLane.Urgent);
    }
}
