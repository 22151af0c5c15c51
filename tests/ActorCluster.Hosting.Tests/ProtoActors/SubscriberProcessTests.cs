using Proto;
using Proto.Remote;

namespace ActorCluster.Hosting.Tests.ProtoActors;

public sealed class SubscriberProcessTests
{
    const string Client = "$client/1";

    [Fact]
    public async Task A_topic_drops_only_the_processes_that_consecutive_checks_have_missed()
    {
        await using var hosts = new Hosts(1, services => services.AddProtoActors());
        await hosts.StartAsync();
        var members = hosts.Running[0].Membership.Current;
        var processes = new SubscriberProcesses(() => members);
        string[] all = [hosts.Running[0].System.Id, "restarted", Client];

        for (var check = 1; check < 2 * ProcessSubscriptions.MaxMisses; check++)
        {
            // The client is back for one check.
            if (check != ProcessSubscriptions.MaxMisses) processes.NoteUnreachable(PID.FromAddress(Client, "delivery"));
            Assert.Equal(check < ProcessSubscriptions.MaxMisses ? [] : ["restarted"], processes.FindEnded(all));
        }

        processes.NoteUnreachable(PID.FromAddress(Client, "delivery"));
        Assert.Equal([Client, "restarted"], processes.FindEnded(all).Order(StringComparer.Ordinal));
    }
}
