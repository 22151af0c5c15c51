using System.Collections.Concurrent;
using System.Net;
using ActorCluster.Raft;

namespace ActorCluster.Cluster.Tests;

public class LinkWarningTests
{
    [Fact]
    public async Task A_node_that_cannot_connect_to_an_active_member_warns_until_it_can_and_the_third_node_leads()
    {
        var relays = new ConcurrentDictionary<string, Lazy<TcpRelay>>(StringComparer.Ordinal);
        TcpRelay RelayTo(string address) => relays.GetOrAdd(address, static target => new(() => new TcpRelay(IPEndPoint.Parse(target)))).Value;
        try
        {
            await using var cluster = await new ClusterBuilder(3)
                .Node(0, node => node.Setup(setup => setup with { ConfigureLinks = links => links with { Via = to => RelayTo(to).Address } }))
                .StartAsync();
            var relay = RelayTo(cluster.Nodes[1].System.Address);
            relay.Cut();
            await cluster.Nodes[0].WarnsAsync("it cannot connect to n2");
            Assert.DoesNotContain(cluster.Nodes[2].Warnings, warning => warning.Contains("cannot connect", StringComparison.Ordinal));
            await cluster.Nodes[0].WarnsAsync("its link to n2 is down");
            await cluster.Nodes[1].WarnsAsync("its link to n1 is down");
            await UntilAsync(
                () => cluster.Nodes[2].Groups.All(group => group.Status.Role == RaftRole.Leader), () => cluster.Nodes[2].Members().ToString());
            relay.Repair();
            await cluster.Nodes[0].StopsWarningAsync("cannot connect");
        }
        finally
        {
            foreach (var relay in relays.Values) relay.Value.Dispose();
        }
    }
}
