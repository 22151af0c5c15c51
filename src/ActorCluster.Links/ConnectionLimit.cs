using System.Net;
using Grpc.Core;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Links;

/// <summary>
/// Limits the connections of clients to the cluster port, so that members always get theirs. A connection is known to be a member's only after its
/// handshake. One that exceeds the limit is therefore accepted on probation, and is closed unless it turns out to be a member's. Thread-safe.
/// </summary>
sealed class ConnectionLimit(LinkOptions options, TimeProvider time)
{
    /// <summary>The connections beyond <see cref="LinkOptions.MaxCallers"/>: four for each of 4,096 members.</summary>
    public const int MaxMembers = 16_384;

    /// <summary>The maximum number of connections on probation. The oldest makes way for a new one, because a member's handshake is short.</summary>
    const int MaxOnProbation = 1024;

    readonly Lock _lock = new();
    readonly LinkedList<Slot> _probation = [];
    readonly HashSet<Slot> _members = [];
    int _clients;

    /// <summary>Gets the number of admitted connections that are not known to be those of members.</summary>
    public int Clients => Volatile.Read(ref _clients);

    string Reason => $"this node has reached its limit of {options.MaxCallers} client connections; share one client in each process, or add nodes";

    /// <summary>Returns the warning that clients use 90% of their connections, which clears below 80%, or null.</summary>
    public string? Check(bool isWarning) => Clients is var clients && clients >= options.MaxCallers * (isWarning ? 0.8 : 0.9)
        ? $"clients use {clients} of the {options.MaxCallers} connections that its cluster port accepts from them"
        : null;

    /// <summary>Counts a connection while it is served.</summary>
    public async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var slot = new Slot(connection);
        connection.Features.Set(slot);
        Slot? oldest = null;
        lock (_lock)
        {
            if (!TryAdmit(slot))
            {
                if (_probation.Count == MaxOnProbation) Release(oldest = _probation.First!.Value);
                slot.Probation = _probation.AddLast(slot);
            }
        }

        oldest?.Connection.Abort(new ConnectionAbortedException(Reason));
        using var timer = slot.IsClient ? null : time.CreateTimer(_ => EndProbation(slot), null, options.ConnectTimeout, Timeout.InfiniteTimeSpan);
        try
        {
            await next(connection).ConfigureAwait(false);
        }
        finally
        {
            lock (_lock)
            {
                Release(slot);
                slot.IsClosed = true;
            }
        }
    }

    /// <summary>Classifies the connection of an accepted peer. Returns why it is rejected, or null.</summary>
    public string? Admit(Slot? slot, bool isMember)
    {
        lock (_lock)
        {
            if (slot is null || slot.IsClosed || _members.Contains(slot)) return null;
            if (!isMember) return slot.IsClient || TryAdmit(slot) ? null : Reason;
            Release(slot);
            _members.Add(slot);
            return null;
        }
    }

    /// <summary>Rejects the HTTP requests of a client that exceeds the limit. The handshake of a link is checked when it arrives.</summary>
    public Task FilterAsync(HttpContext http, RequestDelegate next, NodeLinks links)
    {
        if (http.Features.Get<Slot>() is not { IsClient: false } slot) return next(http);
        if (http.Request.Path.StartsWithSegments($"/{Protocol.Links.Nodes.Descriptor.FullName}", StringComparison.Ordinal)) return next(http);
        if (Admit(slot, isMember: links.RefusalOf(http) is null || IsRemotingOfMember(http)) is not { } reason) return next(http);
        // Clients use only gRPC on this port, which carries an error in the headers of a successful response.
        http.Response.ContentType = "application/grpc";
        http.Response.Headers.GrpcStatus = StatusCode.Unavailable.ToString("D");
        http.Response.Headers.GrpcMessage = reason;
        return Task.CompletedTask;
    }

    /// <summary>Proto.Remote's requests do not name their sender, so a member is recognized by the host of its links.</summary>
    bool IsRemotingOfMember(HttpContext http)
    {
        if (!http.Request.Path.StartsWithSegments($"/{Proto.Remote.Remoting.Descriptor.FullName}", StringComparison.Ordinal)) return false;
        var host = http.Connection.RemoteIpAddress;
        lock (_lock) return _members.Any(member => member.Connection.RemoteEndPoint is IPEndPoint known && known.Address.Equals(host));
    }

    void EndProbation(Slot slot)
    {
        lock (_lock)
        {
            if (slot.Probation is null || TryAdmit(slot)) return;
            Release(slot);
        }

        slot.Connection.Abort(new ConnectionAbortedException(Reason));
    }

    bool TryAdmit(Slot slot)
    {
        if (_clients >= options.MaxCallers) return false;
        Release(slot);
        _clients++;
        return slot.IsClient = true;
    }

    void Release(Slot slot)
    {
        if (slot.IsClient) _clients--;
        if (slot.Probation is { } waiting) _probation.Remove(waiting);
        _members.Remove(slot);
        (slot.IsClient, slot.Probation) = (false, null);
    }

    /// <summary>The state of one connection, which is among its features.</summary>
    public sealed class Slot(ConnectionContext connection)
    {
        public ConnectionContext Connection => connection;

        public bool IsClient { get; set; }

        public bool IsClosed { get; set; }

        public LinkedListNode<Slot>? Probation { get; set; }
    }
}
