using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Links;

/// <summary>A request whose handler has not responded yet. These objects are reused, whereas an async method would allocate one each time.</summary>
sealed class PendingAnswer
{
    const int MaxSpare = 4096;

    static readonly ConcurrentQueue<PendingAnswer> Spare = new();
    static int _spareCount;

    readonly Action _resume;
    NodeService? _service;
    IncomingRequest _request;
    ConfiguredValueTaskAwaitable<LinkMessage>.ConfiguredValueTaskAwaiter _response;

    PendingAnswer() => _resume = Resume;

    /// <summary>Calls <see cref="NodeService.Respond"/> when a response is ready.</summary>
    public static void Await(NodeService service, in IncomingRequest request, ValueTask<LinkMessage> response)
    {
        var awaiter = response.ConfigureAwait(false).GetAwaiter();
        if (awaiter.IsCompleted)
        {
            service.Respond(request, awaiter);
            return;
        }

        if (Spare.TryDequeue(out var pending)) Interlocked.Decrement(ref _spareCount);
        else pending = new PendingAnswer();
        (pending._service, pending._request, pending._response) = (service, request, awaiter);
        awaiter.UnsafeOnCompleted(pending._resume);
    }

    void Resume()
    {
        var (service, request, response) = (_service!, _request, _response);
        (_service, _request, _response) = (null, default, default);
        if (Interlocked.Increment(ref _spareCount) <= MaxSpare) Spare.Enqueue(this);
        else Interlocked.Decrement(ref _spareCount);
        service.Respond(request, response);
    }
}

/// <summary>What the response to a request needs of it.</summary>
/// <param name="Peer">Its sender.</param>
/// <param name="Responder">Sends the responses of its connection.</param>
/// <param name="Number">The number that the response must carry.</param>
/// <param name="Bytes">The memory that it has taken from the budget.</param>
/// <param name="MayShare">Whether the response may travel on this node's own link to the sender.</param>
readonly record struct IncomingRequest(LinkPeer Peer, Responder Responder, uint Number, int Bytes, bool MayShare)
{
    public void Respond(LinkMessage response) => Responder.Send(response, Number, MayShare);
}
