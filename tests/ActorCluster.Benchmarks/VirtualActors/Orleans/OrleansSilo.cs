using System.CommandLine;
using System.Net;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Customers;
using ActorCluster.Benchmarks.Systems;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;
using Orleans;
using Orleans.Configuration;
using Orleans.Hosting;
using Orleans.Runtime.Hosting;
using Orleans.Storage;

namespace ActorCluster.Benchmarks.VirtualActors.Orleans;

/// <summary>An Orleans silo as a process of its own: the hidden verb <c>orleans-silo</c>.</summary>
static class OrleansSilo
{
    public const string Verb = "orleans-silo";
    public const string Cluster = "benchmark";

    /// <summary>The flag with which a silo deactivates grains when its memory is short, as a node does by default.</summary>
    public const string Sheds = "--sheds-activations";

    public static Command Make()
    {
        var silo = new Option<string>("--silo") { Required = true };
        var gateway = new Option<string>("--gateway") { Required = true };
        var primary = new Option<string>("--primary") { Required = true };
        var database = new Option<string>("--database") { Required = true };
        var usage = new Option<string>("--usage") { Required = true };
        var sheds = new Option<bool>(Sheds);
        var command = new Command(Verb) { silo, gateway, primary, database, usage, sheds };
        var customers = new CustomerHostOptions();
        customers.AddTo(command);
        command.Hidden = true;
        command.SetAction((parsed, ct) => RunAsync(
            IPEndPoint.Parse(parsed.GetValue(silo)!),
            IPEndPoint.Parse(parsed.GetValue(gateway)!),
            IPEndPoint.Parse(parsed.GetValue(primary)!),
            IPEndPoint.Parse(parsed.GetValue(usage)!),
            parsed.GetValue(database)!,
            services => customers.AddServices(
                parsed,
                parsed.GetValue(sheds) ? FitIntoMemory(services) : services,
                (provider, style) => new OrleansCustomers(provider.GetRequiredService<IGrainFactory>(), style)),
            ct));
        return command;
    }

    /// <summary>By default, a silo checks its memory every 5 s and caches a million directory entries. Either would exhaust the heap.</summary>
    static IServiceCollection FitIntoMemory(IServiceCollection services) => services
        .Configure<GrainCollectionOptions>(options =>
        {
            options.EnableActivationSheddingOnMemoryPressure = true;
            options.MemoryUsagePollingPeriod = TimeSpan.FromMilliseconds(500);
            (options.MemoryUsageLimitPercentage, options.MemoryUsageTargetPercentage) = (60, 50);
        })
        .Configure<GrainDirectoryOptions>(options => options.CacheSize = 100_000);

    static async Task<int> RunAsync(
        IPEndPoint silo, IPEndPoint gateway, IPEndPoint primary, IPEndPoint usage, string database,
        Action<IServiceCollection> addServices, CancellationToken ct)
    {
        await using var source = NpgsqlDataSource.Create(database);
        await PostgresStorage.CreateTableAsync(source, ct);
        var builder = ServerHost.CreateBuilder();
        builder.Services.AddHostedService(_ => new UsageEndpoint(usage, () => 0));
        addServices(builder.Services);
        builder.UseOrleans(orleans =>
        {
            orleans.UseDevelopmentClustering(primary);
            orleans.UseTransactions();
            orleans.Services.AddGrainStorage(
                OrleansPayerGrain.Store,
                (services, _) => (IGrainStorage)new PostgresStorage(source, services.GetRequiredService<IGrainStorageSerializer>()));
            orleans.ConfigureEndpoints(silo.Address, silo.Port, gateway.Port);
            orleans.Configure<ClusterOptions>(options => (options.ClusterId, options.ServiceId) = (Cluster, Cluster));
            orleans.Services.AddGrainStorage(
                global::Orleans.Providers.ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME,
                (_, _) => (IGrainStorage)new PostgresStorage(source));
        });
        await builder.Build().RunAsync(ct);
        return 0;
    }
}
