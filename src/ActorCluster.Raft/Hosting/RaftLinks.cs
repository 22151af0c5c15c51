using System.Collections.Concurrent;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Raft;
using Proto;
using Body = ActorCluster.Protocol.Raft.RaftMessage.BodyOneofCase;
using Content = ActorCluster.Protocol.Links.LinkMessage.ContentOneofCase;

namespace ActorCluster.Raft;

/// <summary>
/// Transports Raft messages between nodes. Heartbeats and read confirmations of all groups that two nodes share are combined in one
/// <see cref="LinkBatch"/>; all other messages are sent individually. Undeliverable messages are dropped, which Raft tolerates. This class is
/// thread-safe.
/// </summary>
sealed class RaftLinks : IDisposable
{
    /// <summary>
    /// How long a non-urgent heartbeat waits to be batched with those that other groups produce on the same tick. This is much shorter than a tick.
    /// </summary>
    static readonly TimeSpan Gathering = TimeSpan.FromMilliseconds(3);

    readonly RaftHost _host;
    readonly NodeLinks _links;
    readonly IRootContext _root;
    readonly ITimer _gathered;
    readonly ConcurrentDictionary<NodeUid, PeerBatch> _batches = new();
    int _gathering;

    /// <param name="host">The host whose groups send and receive the messages.</param>
    /// <param name="links">The connections that carry the messages.</param>
    /// <param name="root">The context for sending to the group actors.</param>
    /// <param name="time">Provides the timer that ends the batching delay.</param>
    public RaftLinks(RaftHost host, NodeLinks links, IRootContext root, TimeProvider time)
    {
        _host = host;
        _links = links;
        _root = root;
        _gathered = time.CreateTimer(static links => ((RaftLinks)links!).SendGathered(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        links.Handlers.Take(Content.Raft, (_, message) => Deliver(message.Raft));
        links.Handlers.Take(Content.RaftBatch, (_, message) => Deliver(message.RaftBatch));
        links.Changed += Lose;
        links.ReadStamp = host.Support.ReadStamp;
    }

    /// <summary>Sends a message of a group. The link takes ownership of the message.</summary>
    public void Send(RaftMessage message)
    {
        var to = new NodeUid(message.To);
        switch (message.BodyCase)
        {
            case Body.Heartbeat or Body.HeartbeatResponse or Body.ReadIndexRequest or Body.ReadIndexResponse:
                BatchFor(to).Add(message, isUrgent: IsAwaited(message));
                break;
            case Body.AppendRequest or Body.AppendResponse or Body.StateHash:
                Send(to, new LinkMessage { Raft = message }, LinkLane.Bulk);
                break;
            default:
                Send(to, new LinkMessage { Raft = message }, LinkLane.Urgent);
                break;
        }
    }

    public void Send(NodeUid to, SupportPing ping) => BatchFor(to).SendWith(ping, null);

    /// <summary>Sends a keep-alive to a node, unless a batch was sent to it since the last call.</summary>
    public void Beat(NodeUid to) => BatchFor(to).Beat();

    public void Dispose()
    {
        _links.Changed -= Lose;
        _gathered.Dispose();
    }

    PeerBatch BatchFor(NodeUid to) => _batches.TryGetValue(to, out var batch)
        ? batch
        : _batches.GetOrAdd(to, static (uid, links) => new PeerBatch(uid, links), this);

    internal LinkBatch NewBatch(NodeUid to) => new() { From = _host.Self.Value, To = to.Value, Incarnation = _host.Incarnation };

    internal void Send(NodeUid to, LinkMessage message, LinkLane lane)
    {
        message.RaftBatch?.TickStride = _host.Watch.AnnouncedStride;
        if (_host.Directory.AddressOf(to) is { } address) _links.Send(address, message, lane);
        else _batches.TryRemove(to, out _); // keep no state for nodes that have left
    }

    /// <summary>Schedules the pending batches to be sent after a short delay, together with the messages that are added in the meantime.</summary>
    internal void Gather()
    {
        if (Interlocked.Exchange(ref _gathering, 1) == 0) _gathered.Change(Gathering, Timeout.InfiniteTimeSpan);
    }

    void SendGathered()
    {
        // Reset the flag first, so that a message added after this point schedules the next send.
        Interlocked.Exchange(ref _gathering, 0);
        foreach (var batch in _batches.Values) batch.SendIfAny();
    }

    /// <summary>Returns whether a read is waiting for the message.</summary>
    static bool IsAwaited(RaftMessage message) => message.BodyCase switch
    {
        Body.Heartbeat => message.Heartbeat.ReadContext != 0,
        Body.HeartbeatResponse => message.HeartbeatResponse.ReadContext != 0,
        _ => true,
    };

    void Deliver(RaftMessage message)
    {
        if (_host.GroupOf(new GroupId(message.Group)) is { IsClosed: false, Pid: { } group }) _root.Send(group, message);
    }

    void Deliver(LinkBatch batch)
    {
        // Ignore a batch for a different uid at this address (see RaftNode.Step).
        if (batch.To != _host.Self.Value) return;

        // Notify the watch first, so that the groups learn of a peer's restart before they receive the messages in the batch.
        var from = new NodeUid(batch.From);
        if (!_host.Watch.Hear(from, batch.Incarnation, batch.TickStride)) return;

        if (batch.Ping is { } ping && !_host.HasFailed) BatchFor(from).SendWith(null, _host.Support.Respond(from, ping));
        if (batch.PingResponse is { } response) _host.Support.Receive(from, batch.Incarnation, response);
        foreach (var message in batch.Messages)
        {
            (message.From, message.To) = (batch.From, batch.To);
            Deliver(message);
        }
    }

    /// <summary>
    /// Reports that a connection broke and the immediate reconnect failed. This hint lets a follower start an election without waiting for its leader
    /// to time out.
    /// </summary>
    void Lose(LinkChange change)
    {
        if (!change.IsUp) _host.LosePeer(change.Address);
    }
}
