using ActorCluster.Protocol;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Links;

/// <summary>
/// Sends the responses of one inbound connection. Those for a member can travel on this node's own link to it, where they share packets with
/// requests and appends. This class is thread-safe.
/// Invariant: if that link loses a response, <see cref="Loss"/> ends the inbound connection, so the member does not wait for a timeout.
/// </summary>
sealed class Responder(NodeLinks links, LinkPeer peer, SendQueue queue) : IDisposable
{
    readonly Lock _gate = new();
    readonly CancellationTokenSource _loss = new();
    CancellationToken _watched;
    CancellationTokenRegistration _watch;
    volatile bool _hasEnded;

    public CancellationToken Loss => _loss.Token;

    /// <summary>Sends the response to a request, or a failure if too many responses are waiting.</summary>
    /// <param name="response">The response.</param>
    /// <param name="question">The number of the request.</param>
    /// <param name="mayShare">Whether it may travel on this node's own link, where it can overtake other responses or fall behind.</param>
    public void Send(LinkMessage response, uint question, bool mayShare)
    {
        response.Question = question;
        if ((mayShare && TryShare(response)) || queue.TryAdd(response)) return;
        var why = "the reply was dropped: too many replies are waiting for their callers to read them";
        queue.Add(new LinkMessage
        {
            Question = question,
            Failure = new Failure { Outcome = OutcomeKind.Unknown, Code = ErrorCode.Overloaded, Message = why },
        });
    }

    /// <summary>Sends this node's stamp for a ping that has arrived. A caller that does not get it asks the leader instead.</summary>
    public void SendStamp(ulong ping)
    {
        if (links.ReadStamp() is not { } stamp) return;
        var response = new LinkMessage { PingResponse = new PingResponse { Ping = ping, Stamp = stamp } };
        if (!TryShare(response)) queue.TryAdd(response);
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _hasEnded = true;
            _watch.Unregister();
        }

        queue.Close();
    }

    bool TryShare(LinkMessage response)
    {
        if (peer.Channel == 0 || links.FindBulk(peer.Address) is not { Loss: { } loss } link || !TryWatch(loss)) return false;
        response.Channel = peer.Channel;
        if (link.TryAddToNextFrame(response)) return true;
        response.Channel = 0;
        return false;
    }

    bool TryWatch(CancellationToken loss)
    {
        if (loss == _watched) return !_hasEnded;
        lock (_gate)
        {
            if (_hasEnded) return false;
            _watch.Unregister();
            _watch = loss.UnsafeRegister(static own => _ = ((CancellationTokenSource)own!).CancelAsync(), _loss);
            _watched = loss;
            return true;
        }
    }
}
