using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;

namespace Parity;

/// <summary>A silo and a client that connects to it over loopback. Storage, reminders and streams use Orleans' in-memory providers.</summary>
public sealed class Cluster(IHost silo, IHost client) : IAsyncDisposable
{
    internal const string StreamProvider = "memory";

    internal IClusterClient Client { get; } = client.Services.GetRequiredService<IClusterClient>();

    /// <summary>Gets the same client, because Orleans always throws the original exceptions.</summary>
    internal IClusterClient OriginalExceptionsClient => Client;

    public static async Task<Cluster> StartAsync(int siloPort, int gatewayPort, TimeSpan timeout)
    {
        var silo = NewBuilder().UseOrleans(builder => builder
            .UseLocalhostClustering(siloPort, gatewayPort)
            .ConfigureEndpoints(IPAddress.Loopback, siloPort, gatewayPort)
            .Configure<SiloMessagingOptions>(options => options.ResponseTimeout = timeout)
            .Configure<ReminderOptions>(options => options.MinimumReminderPeriod = TimeSpan.FromSeconds(1))
            .UseInMemoryReminderService()
            .AddMemoryGrainStorageAsDefault()
            .AddMemoryGrainStorage("PubSubStore")
            .AddMemoryStreams(StreamProvider, streams => streams.ConfigurePartitioning(1))
            .AddIncomingGrainCallFilter(new IncomingFilter("first"))
            .AddIncomingGrainCallFilter(new IncomingFilter("second"))).Build();
        await silo.StartAsync().WaitAsync(timeout);

        var client = NewBuilder().UseOrleansClient(builder => builder
            .UseLocalhostClustering(gatewayPort)
            .Configure<ClientMessagingOptions>(options => options.ResponseTimeout = timeout)
            .AddOutgoingGrainCallFilter(new OutgoingFilter())).Build();
        await client.StartAsync().WaitAsync(timeout);
        return new Cluster(silo, client);
    }

    public async ValueTask DisposeAsync()
    {
        await client.StopAsync();
        client.Dispose();
        await silo.StopAsync();
        silo.Dispose();
    }

    static HostApplicationBuilder NewBuilder() => new(new HostApplicationBuilderSettings { DisableDefaults = true });

    sealed class IncomingFilter(string name) : IIncomingGrainCallFilter
    {
        public Task Invoke(IIncomingGrainCallContext call) =>
            call.Grain is FilteredGrain ? FilterScenarios.TraceAsync(name, $"{call.TargetId.Key}", call.MethodName, call.Invoke) : call.Invoke();
    }

    sealed class OutgoingFilter : IOutgoingGrainCallFilter
    {
        public Task Invoke(IOutgoingGrainCallContext call) =>
            call.Grain is IFiltered ? FilterScenarios.TraceAsync("client", $"{call.TargetId.Key}", call.MethodName, call.Invoke) : call.Invoke();
    }
}
