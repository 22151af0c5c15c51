using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Net;
using ActorCluster.Client;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Cluster.Tests.Typed;

/// <summary>Calls the streams and one-way methods of a generic grain on a real node.</summary>
public sealed class CallFormTests(CallFormTests.Node node) : IClassFixture<CallFormTests.Node>
{
    [Fact]
    public async Task A_client_reads_a_channel_that_its_one_way_calls_feed()
    {
        await using var client = await node.ConnectAsync();
        var pipe = client.GetGrain<IPipe<int>>("fed");
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var read = pipe.Read("ann").Take(2000).ToListAsync(timeout.Token).AsTask();
        for (var i = 0; i < 2000; i++) await pipe.Write(i);
        Assert.Equal(Enumerable.Range(0, 2000), (await read).Order());
    }

    [Fact]
    public async Task A_filter_sees_the_method_and_the_arguments_in_every_step()
    {
        var pipe = node.App.Grains.Pipe<int>("filtered");
        await pipe.Write(1);
        await using var items = pipe.Read("bob").GetAsyncEnumerator();
        Assert.True(await items.MoveNextAsync());
        node.Banned = "bob";
        await pipe.Write(2);
        Assert.Equal(ErrorCode.Refused, (await Assert.ThrowsAnyAsync<RequestFailedException>(async () => await items.MoveNextAsync())).Error);
    }

    [Fact]
    public async Task Disposing_a_client_waits_for_its_one_way_calls_whose_failures_are_logged_and_counted()
    {
        var codes = new ConcurrentBag<object?>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, self) =>
        {
            if (instrument.Name == "actorcluster.grains.one_way.failures") self.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, _, tags, _) => codes.Add(tags[0].Value));
        listener.Start();
        await using (var client = await node.ConnectAsync())
        {
            await client.Pipe<int>("drained").Write(1, delayMs: 300);
            await client.Pipe<int>("drained").Write(2, delayMs: -5);
        }

        Assert.Equal(1, await node.App.Grains.Pipe<int>("drained").Count());
        Assert.Contains("GrainFailed", codes);
        Assert.Contains(node.App.Warnings, text => text.Contains("on pipe-int32/drained failed with GrainFailed"));
    }

    [Fact]
    public async Task HTTP_waits_for_a_one_way_method_and_rejects_a_stream()
    {
        using var web = new HttpClient { BaseAddress = new Uri($"http://{node.Http}/v1/grains/pipe-int32/web/") };
        using var written = await web.PostAsync("Write", new StringContent("""{"item":1,"delayMs":50}""", null, "application/json"));
        using var counted = await web.PostAsync("Count", null);
        Assert.Equal("1", await counted.Content.ReadAsStringAsync());
        using var read = await web.PostAsync("Read", null);
        Assert.Equal(HttpStatusCode.BadRequest, read.StatusCode);
        Assert.Contains("add a method that returns a page", await read.Content.ReadAsStringAsync());
    }

    public sealed class Node : IAsyncLifetime, IIncomingGrainFilter
    {
        public Node() => App = TestApplication.Of(
            services => services.AddGrain<PipeGrain<int>>().AddSingleton<IIncomingGrainFilter>(this), options => options.Http = Http);

        public string Http { get; } = Ports.TakeAddress();

        public string Banned { get; set; } = "";

        internal TestApplication App { get; }

        public Task<ActorClusterClient> ConnectAsync() => ActorClusterClient.ConnectAsync(
            [App.Node.System.Address],
            new ActorClusterClientOptions { Logs = new LoggerFactory([App]), RequestTimeout = TimeSpan.FromSeconds(60) });

        public Task InvokeAsync(IncomingGrainCall call, Func<Task> next) =>
            call.Method == "/ActorCluster.Cluster.Tests.Typed.IPipe-int32/Read" && Banned.Equals(call.Message)
                ? throw new GrainRefusedException("banned")
                : next();

        public Task InitializeAsync() => App.StartAsync();

        public Task DisposeAsync() => App.DisposeAsync().AsTask();
    }
}
