using Microsoft.AspNetCore.SignalR;

namespace ActorCluster.SignalR;

/// <summary>Selects the recipients of a grain's message.</summary>
sealed class HubClients<T>(HubSender sender, Func<IClientProxy, T> wrap) : IHubClients<T>
{
    public T All => AllExcept([]);

    public T AllExcept(IReadOnlyList<string> excludedConnectionIds) => wrap(sender.To(Audience.All, [], excludedConnectionIds));

    public T Client(string connectionId) => Clients([connectionId]);

    public T Clients(IReadOnlyList<string> connectionIds) => wrap(sender.To(Audience.Connections, connectionIds, []));

    public T Group(string groupName) => Groups([groupName]);

    public T Groups(IReadOnlyList<string> groupNames) => wrap(sender.To(Audience.Groups, groupNames, []));

    public T GroupExcept(string groupName, IReadOnlyList<string> excludedConnectionIds) =>
        wrap(sender.To(Audience.Groups, [groupName], excludedConnectionIds));

    public T User(string userId) => Users([userId]);

    public T Users(IReadOnlyList<string> userIds) => wrap(sender.To(Audience.Users, userIds, []));
}
