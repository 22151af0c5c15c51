using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace ActorCluster.Cluster.Tests.Hosting;

public sealed class HttpStopTests
{
    [Fact]
    public async Task G7_A_request_that_has_begun_when_the_HTTP_port_closes_is_executed()
    {
        var http = IPEndPoint.Parse(Ports.TakeAddress());
        await using var app = await TestApplication.Of(_ => { }, node => (node.Http, node.ShutdownTimeout) = ($"{http}", WaitTimeout)).StartAsync();
        using var client = new TcpClient();
        await client.ConnectAsync(http, Soon);
        var stream = client.GetStream();
        using var response = new StreamReader(stream);
        await stream.WriteAsync("PUT /v1/kv/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\nExpect: 100-continue\r\n\r\n"u8.ToArray(), Soon);
        Assert.Equal("HTTP/1.1 100 Continue", await response.ReadLineAsync(Soon) + await response.ReadLineAsync(Soon));

        var stopped = app.Host.StopAsync(Soon);
        await UntilAsync(() => !IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Contains(http));
        await stream.WriteAsync("1"u8.ToArray(), Soon);

        Assert.StartsWith("HTTP/1.1 20", await response.ReadLineAsync(Soon), StringComparison.Ordinal);
        await stopped;
    }
}
