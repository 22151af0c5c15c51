using System.Collections.Concurrent;
using Members = System.Collections.Generic.Dictionary<string, System.Collections.Generic.HashSet<ActorCluster.SignalR.LocalConnection>>;

namespace ActorCluster.SignalR;

/// <summary>Holds one server's connections to a hub, with their groups and users. No other server or node stores them.</summary>
sealed class LocalConnections
{
    readonly Lock _gate = new();
    readonly ConcurrentDictionary<string, LocalConnection> _all = new(StringComparer.Ordinal);
    readonly Members _groups = new(StringComparer.Ordinal);
    readonly Members _users = new(StringComparer.Ordinal);

    public LocalConnection? Find(string connectionId) => _all.GetValueOrDefault(connectionId);

    public void Add(LocalConnection connection)
    {
        lock (_gate)
        {
            _all[connection.Context.ConnectionId] = connection;
            if (connection.User is { } user) Join(_users, user, connection);
        }
    }

    public void Remove(string connectionId)
    {
        lock (_gate)
        {
            if (!_all.TryRemove(connectionId, out var connection)) return;
            if (connection.User is { } user) Leave(_users, user, connection);
            foreach (var group in connection.Groups) Leave(_groups, group, connection);
        }
    }

    public void Apply(GroupChange change)
    {
        lock (_gate)
        {
            if (Find(change.Connection) is not { } connection) return;
            if (change.IsMember && connection.Groups.Add(change.Group)) Join(_groups, change.Group, connection);
            if (!change.IsMember && connection.Groups.Remove(change.Group)) Leave(_groups, change.Group, connection);
        }
    }

    public void Deliver(Delivery delivery)
    {
        var recipients = AudienceOf(delivery);
        if (recipients.Count == 0) return;
        var message = new OutgoingMessage(delivery.Payloads);
        var excluded = delivery.ExcludedConnections.ToHashSet(StringComparer.Ordinal);
        foreach (var connection in recipients)
        {
            if (!excluded.Contains(connection.Context.ConnectionId)) _ = connection.SendAsync(message);
        }
    }

    public void CloseAll(CloseReason reason)
    {
        foreach (var connection in _all.Values) connection.Close(reason);
    }

    /// <summary>As on a single server, a connection is listed once for each of the groups that it is in.</summary>
    ICollection<LocalConnection> AudienceOf(Delivery delivery)
    {
        var names = delivery.Names.Distinct(StringComparer.Ordinal);
        lock (_gate)
        {
            return delivery.Audience switch
            {
                Audience.All => _all.Values,
                Audience.Connections => [.. names.Select(Find).OfType<LocalConnection>()],
                Audience.Groups => [.. names.SelectMany(group => _groups.GetValueOrDefault(group) ?? [])],
                Audience.Users => [.. names.SelectMany(user => _users.GetValueOrDefault(user) ?? [])],
                _ => [],
            };
        }
    }

    static void Join(Members members, string name, LocalConnection connection)
    {
        if (members.TryGetValue(name, out var connections)) connections.Add(connection);
        else members[name] = [connection];
    }

    static void Leave(Members members, string name, LocalConnection connection)
    {
        members[name].Remove(connection);
        if (members[name].Count == 0) members.Remove(name);
    }
}
