using System.Net;
using System.Net.Sockets;
using ActorCluster.Protocol.Links;
using Proto;

namespace ActorCluster.Links.Tests;

/// <summary>Clients that use all their connections to the cluster port do not lock out members.</summary>
public sealed class ConnectionLimitTests
{
    static readonly LinkOptions Options = new() { ConnectTimeout = WaitTimeout, SilentCaller = WaitTimeout, MaxCallers = 2 };

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_member_connects_while_clients_use_all_their_connections(bool isDirect)
    {
        var options = Options with { IsDirect = isDirect };
        await using var node = await LinkedNode.StartAsync(options);
        await using var early = await LinkedNode.StartAsync(options);
        await using var late = await LinkedNode.StartAsync(options);
        var client = new LinkCaller(options, () => new LinkGreeting { SystemId = "client" }, TimeProvider.System);
        await GetAsync(early);
        await using var first = await client.ConnectAsync(node.Address, CancellationToken.None);
        Assert.Null(node.Links.Connections.Check(isWarning: false));

        await using (await client.ConnectAsync(node.Address, CancellationToken.None))
        {
            Assert.Contains("clients use 2 of the 2 connections", node.Links.Connections.Check(isWarning: false), StringComparison.Ordinal);
            var rejection = await Assert.ThrowsAnyAsync<Exception>(() => client.ConnectAsync(node.Address, CancellationToken.None));
            Assert.Contains("limit of 2 client connections", client.Explain(rejection), StringComparison.Ordinal);

            await GetAsync(late);
            var echo = node.System.Root.Spawn(Props.FromFunc(context =>
            {
                if (context.Message is PID) context.Respond(context.Message);
                return Task.CompletedTask;
            }));
            Assert.Equal(echo, await late.System.Root.RequestAsync<PID>(PID.FromAddress(echo.Address, echo.Id), echo, WaitTimeout));
        }

        await UntilAsync(() => node.Links.Connections.Clients == 1);
        await using var next = await client.ConnectAsync(node.Address, CancellationToken.None);

        async Task GetAsync(LinkedNode member)
        {
            var answer = await member.Links.AskAsync(node.Address, LinkedNode.Get("apple"), WaitTimeout, CancellationToken.None);
            Assert.Equal("apple", answer.Message?.KvReply.Value.ToStringUtf8());
        }
    }

    [Fact]
    public async Task A_silent_connection_beyond_the_limit_is_closed()
    {
        await using var node = await LinkedNode.StartAsync(
            Options with { MaxCallers = 0, ConnectTimeout = TimeSpan.FromMilliseconds(50), SilentCaller = 2 * WaitTimeout });
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);

        var error = await Record.ExceptionAsync(async () =>
        {
            await socket.ConnectAsync(IPAddress.Loopback, HostPort.Parse(node.Address).Port);
            Assert.Equal(0, await socket.ReceiveAsync(new byte[1]).WaitAsync(WaitTimeout));
        });

        Assert.True(error is null or SocketException { SocketErrorCode: SocketError.ConnectionReset }, error?.ToString());
    }
}
