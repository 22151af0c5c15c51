using System.Net;
using Proto.Remote;

namespace ActorCluster.Node.Tests;

/// <summary>Nodes that listen on every interface form a cluster and probe each other over the address family that they advertise.</summary>
public sealed class WildcardListenTests
{
    [Theory]
    [InlineData("[::]", "[::1]")]
    [InlineData("[::]", "127.0.0.1")]
    [InlineData("*", "[::1]")]
    public async Task A_wildcard_opens_TCP_and_UDP_for_both_families(string wildcard, string advertised)
    {
        // A machine without IPv6 must still serve IPv4.
        if (!RemoteHost.Bindable([IPAddress.Loopback, IPAddress.IPv6Loopback]).Contains(IPAddress.IPv6Loopback)) advertised = "127.0.0.1";
        await using var cluster = await new ClusterBuilder(2).Partitions(1).Options(options =>
        {
            options.Insecure = true;
            options.Seeds = [.. options.Seeds.Select(seed => On(advertised, seed))];
            (options.Listen, options.Advertise) = (On(wildcard, options.Listen), On(advertised, options.Listen));
        }).StartAsync();

        await UntilAsync(() => cluster.Nodes.TrueForAll(node => node.Membership.Udp?.Answers > 0));
    }

    static string On(string host, string address) => host + address[address.LastIndexOf(':')..];
}
