using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace ActorCluster.SignalR.Tests;

[Collection(nameof(TwoServers))]
public sealed class ClientResultTests(TwoServers servers)
{
    readonly TaskCompletionSource _invoked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly TaskCompletionSource<int> _result = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public sealed record Point(int X, int Y);

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Results_and_errors_reach_the_caller(bool isRemote, bool messagePack)
    {
        await using var client = await ChatClient.ConnectAsync(servers.Web, messagePack: messagePack);
        client.Connection.On("mirror", (Point? point) => point is null ? null : new Point(point.Y, point.X));
        client.Connection.On("fail", int () => throw new InvalidOperationException("The client fails."));
        var proxy = (isRemote ? servers.Node : servers.Web).Clients.Client(client.Id);

        var points = await Task.WhenAll(Enumerable.Range(0, 10).Select(i => proxy.InvokeAsync<Point>("mirror", new Point(i, 1), Soon)));
        Assert.Equal(Enumerable.Range(0, 10).Select(i => new Point(1, i)), points);
        Assert.Null(await proxy.InvokeAsync<Point?>("mirror", null, Soon));
        Assert.Equal("The client fails.", (await Assert.ThrowsAsync<HubException>(() => proxy.InvokeAsync<int>("fail", Soon))).Message);
        var wrongType = await Assert.ThrowsAsync<HubException>(() => proxy.InvokeAsync<int>("mirror", new Point(1, 2), Soon));
        Assert.Contains("Int32", wrongType.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_request_ends_when_it_is_canceled_or_the_client_disconnects(bool isRemote)
    {
        await using var client = await ConnectSlowClientAsync(servers.Web);
        using var cancel = new CancellationTokenSource();
        var proxy = (isRemote ? servers.Node : servers.Web).Clients.Client(client.Id);
        var abandoned = proxy.InvokeAsync<int>("think", Soon);
        await _invoked.Task.WaitAsync(Soon);

        var canceled = proxy.InvokeAsync<int>("think", cancel.Token);
        await cancel.CancelAsync();
        await Assert.ThrowsAsync<HubException>(() => canceled.WaitAsync(Soon));
        await client.Connection.StopAsync(Soon);
        Assert.EndsWith("disconnected.", (await Assert.ThrowsAsync<IOException>(() => abandoned)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_request_fails_if_the_server_of_the_connection_is_lost_or_there_is_none()
    {
        var link = new UnreliableLink(servers.Grains);
        await using var lost = await HubServer.StartAsync(link.AddTo);
        await using var caller = await HubServer.StartAsync(
            services => services.AddSingleton(servers.Grains), options => options.ServerTimeout = TimeSpan.FromMilliseconds(300));
        await using var client = await ConnectSlowClientAsync(lost);
        var request = caller.Clients.Client(client.Id).InvokeAsync<int>("think", Soon);
        await _invoked.Task.WaitAsync(Soon);
        link.Pause();
        await Assert.ThrowsAsync<IOException>(() => request);
        await Assert.ThrowsAsync<IOException>(() => caller.Clients.Client("unknown").InvokeAsync<int>("think", Soon));
    }

    [Fact]
    public async Task A_request_times_out_although_the_clock_of_the_application_is_frozen()
    {
        await using var caller = await HubServer.StartAsync(
            services => services.AddSingleton(servers.Grains).AddSingleton<TimeProvider>(new FakeTimeProvider()),
            options => options.ServerTimeout = TimeSpan.FromMilliseconds(300));
        await Assert.ThrowsAsync<IOException>(() => caller.Clients.Client("unknown").InvokeAsync<int>("think", Soon));
    }

    [Fact]
    public async Task A_client_may_take_longer_than_the_server_timeout()
    {
        var time = new JumpingTime();
        await using var caller = await HubServer.StartAsync(
            services => services.AddSingleton(servers.Grains).AddSingleton<TimeProvider>(time),
            options => options.ServerTimeout = TimeSpan.FromMinutes(1));
        await using var client = await ConnectSlowClientAsync(servers.Web);
        var request = caller.Clients.Client(client.Id).InvokeAsync<int>("think", Soon);
        await _invoked.Task.WaitAsync(Soon);
        for (var i = 0; i < 10; i++)
        {
            time.Jump(TimeSpan.FromSeconds(20));
            // These commands follow the probe to the client's server, and its response back to the caller.
            foreach (var server in new[] { caller, servers.Web, servers.Web, caller }) await server.Groups.AddToGroupAsync("unknown", "club");
        }

        _result.SetResult(42);
        Assert.Equal(42, await request);
    }

    [Fact]
    public async Task A_server_drops_a_request_whose_caller_has_stopped_probing()
    {
        var (time, link) = (new JumpingTime(), new UnreliableLink(servers.Grains));
        await using var owner = await HubServer.StartAsync(services => services.AddSingleton(servers.Grains).AddSingleton<TimeProvider>(time)
            .Configure<HubOptions>(hubs => hubs.ClientTimeoutInterval = TimeSpan.FromDays(1)));
        await using var caller = await HubServer.StartAsync(link.AddTo, options => options.ServerTimeout = TimeSpan.FromMinutes(1));
        await using var client = await ConnectSlowClientAsync(owner);
        var request = caller.Clients.Client(client.Id).InvokeAsync<int>("think", Soon);
        await _invoked.Task.WaitAsync(Soon);
        var outage = link.Pause();
        time.Jump(TimeSpan.FromMinutes(3));
        outage.SetResult();
        Assert.Contains("dropped the request", (await Assert.ThrowsAsync<IOException>(() => request)).Message, StringComparison.Ordinal);
    }

    async Task<ChatClient> ConnectSlowClientAsync(HubServer server)
    {
        var client = await ChatClient.ConnectAsync(server);
        client.Connection.On("think", () =>
        {
            _invoked.TrySetResult();
            return _result.Task;
        });
        return client;
    }
}
