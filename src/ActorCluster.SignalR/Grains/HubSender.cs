using Microsoft.AspNetCore.SignalR;

namespace ActorCluster.SignalR;

/// <summary>Makes one grain call for each command. It throws synchronously, because <c>Send</c> discards the tasks of its lambda.</summary>
sealed class HubSender(IGrainCaller caller, HubCodec codec) : IGroupManager
{
    public Task AddToGroupAsync(string connectionId, string groupName, CancellationToken cancellationToken = default) =>
        PostAsync(HubCodec.GroupChange(connectionId, groupName, isMember: true), cancellationToken);

    public Task RemoveFromGroupAsync(string connectionId, string groupName, CancellationToken cancellationToken = default) =>
        PostAsync(HubCodec.GroupChange(connectionId, groupName, isMember: false), cancellationToken);

    public IClientProxy To(Audience audience, IEnumerable<string> names, IEnumerable<string> excluded) =>
        new Proxy((method, args, ct) => PostAsync(codec.Delivery(audience, names, excluded, method, args), ct));

    Task PostAsync(HubCommand command, CancellationToken ct)
    {
        HubLog.CheckedSize(command);
        return new HubLog(caller, codec.HubName).PostAsync(command, ct);
    }

    sealed class Proxy(Func<string, object?[], CancellationToken, Task> send) : IClientProxy
    {
        public Task SendCoreAsync(string method, object?[] args, CancellationToken cancellationToken = default) =>
            send(method, args, cancellationToken);
    }
}
