using System.Collections.Concurrent;
using System.Diagnostics;
using ActorCluster.Grains;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.SignalR.Tests;

/// <summary>Tests that the backplane stays out of the application's grain filters and traces.</summary>
[Collection(nameof(TwoServers))]
public sealed class ApplicationPipelineTests(TwoServers servers)
{
    [Theory]
    [InlineData(typeof(IIncomingGrainFilter))]
    [InlineData(typeof(IOutgoingGrainFilter))]
    public async Task A_filter_that_rejects_every_call_does_not_affect_hubs(Type filter)
    {
        await using var server = await HubServer.StartAsync(
            services => TwoServers.AddNode(services, Ports.TakeAddress()).AddSingleton(filter, new RejectAll()));
        await using var client = await ChatClient.ConnectAsync(server);
        await server.Clients.All.SendAsync("say", "end");
        Assert.Empty(await client.ReadUntilAsync());
    }

    [Theory]
    [InlineData(typeof(IIncomingGrainFilter))]
    [InlineData(typeof(IOutgoingGrainFilter))]
    public async Task A_filter_that_names_the_backplane_still_guards_it(Type filter)
    {
        await using var server = await HubServer.StartAsync(
            services => TwoServers.AddNode(services, Ports.TakeAddress()).AddSingleton(filter, new RejectAll(onlyKind: "signalr")));
        var rejected = await Record.ExceptionAsync(() => server.Clients.All.SendAsync("say", "end"));
        Assert.Contains("no tenant", $"{rejected}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Sends_are_traced_and_polls_are_not()
    {
        var methods = new ConcurrentQueue<string>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "ActorCluster.Grains",
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = span => methods.Enqueue($"{span.GetTagItem("rpc.method")}"),
        };
        ActivitySource.AddActivityListener(listener);
        await using var client = await ChatClient.ConnectAsync(servers.Web);

        Assert.Contains(methods, method => method.EndsWith("HubLogAppend", StringComparison.Ordinal));
        Assert.DoesNotContain(methods, method => method.EndsWith("HubLogRead", StringComparison.Ordinal));
    }

    sealed class RejectAll(string? onlyKind = null) : IIncomingGrainFilter, IOutgoingGrainFilter
    {
        public bool Covers(string kind) => kind == (onlyKind ?? kind);

        public Task InvokeAsync(IncomingGrainCall call, Func<Task> next) => throw new GrainRefusedException("The call has no tenant.");

        public Task InvokeAsync(OutgoingGrainCall call, Func<Task> next) => throw new GrainRefusedException("The call has no tenant.");
    }
}
