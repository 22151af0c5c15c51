using System.Net;
using System.Net.Sockets;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Testing.Commands;

namespace ActorCluster.Processes.Tests;

[Collection(SharedClustersCollection.Name)]
public sealed class ActorCtlTests(SharedClusters clusters)
{
    /// <summary>Values are raw bytes: images, archives and text in any encoding round-trip unchanged.</summary>
    [Fact]
    public async Task Piped_input_is_returned_unchanged_as_piped_output()
    {
        var cluster = await clusters.GetAsync(16);
        string[] seeds = ["--seeds", cluster.Nodes[1].Settings.Address];
        var key = SharedClusters.Key("bytes", 16);
        byte[] value = [0xff, 0xfe, 0, .. Enumerable.Range(0, 256).Select(i => (byte)i), (byte)'\r', (byte)'\n'];

        var set = await ActorCtlProcess.PipeAsync(value, ["kv", "set", key, "-", .. seeds]);
        Assert.Equal((0, ""), (set.Code, set.Errors));
        var get = await ActorCtlProcess.PipeAsync([], ["kv", "get", key, .. seeds]);
        Assert.Equal((0, ""), (get.Code, get.Errors));
        Assert.Equal(value, get.Output);

        var tooLong = await ActorCtlProcess.PipeAsync(new byte[(1024 * 1024) + 1], ["kv", "set", key, "-", .. seeds]);
        Assert.Equal(1, tooLong.Code);
        Assert.Contains("1048576", tooLong.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_watch_with_a_timeout_exits_automatically()
    {
        var cluster = await clusters.GetAsync(16);
        var (code, _, errors) = await ActorCtlProcess.RunAsync("watch", "--timeout", "1", "--seeds", cluster.Nodes[0].Settings.Address);
        Assert.Equal((0, ""), (code, errors));
    }

    [Fact]
    public async Task SIGTERM_interrupts_a_command_as_Ctrl_C_does()
    {
        using var silentNode = new TcpListener(IPAddress.Loopback, 0);
        silentNode.Start();
        using var process = ActorCtlProcess.Start("members", "--timeout", "120", "--seeds", $"{silentNode.LocalEndpoint}");
        using var connection = await silentNode.AcceptTcpClientAsync().WaitAsync(ProcessCluster.Patience);

        Signals.Send(process.Id, Signals.Terminate);

        await process.WaitForExitAsync().WaitAsync(ProcessCluster.Patience);
        Assert.Equal(130, process.ExitCode);
    }
}
