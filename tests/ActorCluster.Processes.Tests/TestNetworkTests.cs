using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Testing.Commands;

namespace ActorCluster.Processes.Tests;

[Collection(nameof(TestNetwork))]
public sealed class TestNetworkTests
{
    /// <summary>Uses UDP, because TCP needs both directions.</summary>
    [NetworkFact]
    public async Task A_cut_drops_packets_in_one_direction_only()
    {
        using var network = new TestNetwork(2);
        network.Cut(0, 1);
        await RunAsync(0, $"echo >/dev/udp/{network.AddressOf(1)}/9");
        await RunAsync(1, $"echo >/dev/udp/{network.AddressOf(0)}/9");
        await Eventually.HoldsAsync(ProcessCluster.Patience, async () => await ReceivedAsync(0) == "1" ? null : "host 0 has received no datagram");
        Assert.Equal("0", await ReceivedAsync(1));

        // The kernel counts the datagrams that arrive at closed ports.
        Task<string> ReceivedAsync(int host) => RunAsync(host, "awk '/^Udp: [0-9]/ { print $3 }' /proc/net/snmp");

        Task<string> RunAsync(int host, string script) => Command.RunAsync(".", "env", [.. network.On(host), "bash", "-c", script]);
    }

    /// <summary>A killed test host leaves network namespaces behind, with its nodes still running in them.</summary>
    [NetworkFact]
    public async Task Leftovers_of_a_dead_test_host_are_removed_by_the_next()
    {
        var name = $"ac{await Command.RunAsync(".", "sh", "-c", "echo $$")}-1-0";
        await Command.RunAsync(".", "ip", "netns", "add", name);
        using var left = Command.Start(".", "ip", "netns", "exec", name, "sh", "-c", "echo there; exec sleep 600");
        await left.LineAsync("there");

        using var network = new TestNetwork(1);
        await left.EndAsync(WaitTimeout);
        Assert.False(File.Exists($"/run/netns/{name}"));
    }
}
