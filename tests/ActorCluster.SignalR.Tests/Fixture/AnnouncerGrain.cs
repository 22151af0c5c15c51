using ActorCluster.Grains;
using Google.Protobuf.WellKnownTypes;
using Microsoft.AspNetCore.SignalR;

namespace ActorCluster.SignalR.Tests;

public interface IChatClient
{
    [HubMethodName("say")]
    Task Announce(string text, CancellationToken ct);
}

public interface IAnnouncer : IGrain
{
    Task Notify(string user, string text, bool fails = false);

    Task Admit(string connectionId, string group);

    Task Broadcast(string text);
}

public sealed class AnnouncerGrain(GrainHubContext<ChatHub> hub, IHubContext<ChatHub> immediate) : ReplicatedGrain<Empty>, IAnnouncer
{
    public Task Notify(string user, string text, bool fails)
    {
        Send(to => hub.Clients(to).User(user).SendAsync("say", text));
        return fails ? throw new InvalidOperationException("The turn fails.") : Task.CompletedTask;
    }

    public Task Admit(string connectionId, string group)
    {
        Send(to => _ = AdmitAsync(to));
        return Task.CompletedTask;

        async Task AdmitAsync(IGrainCaller to)
        {
            await hub.Groups(to).AddToGroupAsync(connectionId, group);
            await hub.Clients<IChatClient>(to).Group(group).Announce("welcome", CancellationToken.None);
        }
    }

    public Task Broadcast(string text) => immediate.Clients.All.SendAsync("say", text);
}
