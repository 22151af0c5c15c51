using System.CommandLine;
using System.Net;
using ActorCluster.Benchmarks.Availability;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Customers;
using ActorCluster.Benchmarks.Features;
using ActorCluster.Benchmarks.Indexes;
using ActorCluster.Benchmarks.PlainActors;
using ActorCluster.Benchmarks.Systems;
using ActorCluster.Raft.Storage;
using ActorCluster.Workflows;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Benchmarks.Shapes;

/// <summary>An application that hosts a node with the benchmark's typed grains, as a process of its own.</summary>
static class GrainHost
{
    public const string Verb = "grain-host";

    public static Command Make()
    {
        var name = new Option<string>("--name") { Required = true };
        var listen = new Option<string>("--listen") { Required = true };
        var http = new Option<string>("--http") { Required = true };
        var seeds = new Option<string>("--seeds") { Required = true };
        var expect = new Option<int>("--expect") { Required = true };
        var data = new Option<string>("--data") { Required = true };
        var partitions = new Option<int>("--partitions") { Required = true };
        var usage = new Option<string>("--usage") { Required = true };
        var leaseReads = new Option<bool>("--lease-reads");
        var onDisk = new Option<bool>("--grains-on-disk");
        var secret = new Option<string?>("--cluster-secret");
        var workflows = new Option<bool>("--workflows");
        var plainActors = new Option<bool>("--plain-actors");
        var hub = new Option<string?>("--hub");
        var patients = new Option<bool>("--patients");
        var remote = new Option<bool>("--remote");
        var onlyStorage = new Option<bool>("--only-storage");
        var noStorage = new Option<bool>("--no-storage");
        var command = new Command(Verb)
        {
            name, listen, http, seeds, expect, data, partitions, usage, leaseReads, onDisk, workflows, patients, remote, onlyStorage, noStorage,
            secret, plainActors, hub,
        };
        var customers = new CustomerHostOptions();
        customers.AddTo(command);
        command.Hidden = true;
        command.SetAction(async (parsed, ct) =>
        {
            var options = parsed.GetValue(remote) ? new Grains.GrainKindOptions { Placement = new Remote.AwayFromLeader() } : null;
            var files = new LogCountingFiles();
            var builder = ServerHost.CreateBuilder();
            customers.AddServices(
                parsed, builder.Services, (provider, style) => new ActorClusterCustomers(provider.GetRequiredService<IGrainCaller>(), style));
            if (parsed.GetValue(hub) is { } web) AddHub(builder.Services, IPEndPoint.Parse(web));
            builder.Services
                .AddSingleton<IFileSystem>(files)
                .AddHostedService(_ => new UsageEndpoint(IPEndPoint.Parse(parsed.GetValue(usage)!), () => files.LogBytes))
                .AddActorCluster(builder.Configuration.GetSection("ActorCluster"), node =>
                {
                    node.Name = parsed.GetValue(name)!;
                    node.Storage = !parsed.GetValue(noStorage);
                    node.Listen = parsed.GetValue(listen)!;
                    node.Http = parsed.GetValue(http);
                    node.Seeds = parsed.GetValue(seeds)!.Split(',');
                    node.Expect = parsed.GetValue(expect);
                    node.DataDirectory = parsed.GetValue(data)!;
                    node.Partitions = parsed.GetValue(partitions);
                    node.ClusterSecret = parsed.GetValue(secret);
                    if (parsed.GetValue(leaseReads)) node.LeaseReads = true;
                    if (parsed.GetValue(onDisk)) node.GrainsOn = StatePlace.Disk;
                });
            if (!parsed.GetValue(onlyStorage)) AddGrains(builder.Services, options, customers.IsEnabled(parsed));
            if (parsed.GetValue(patients) && !parsed.GetValue(onlyStorage)) AddPatients(builder.Services, new Dependency(parsed.GetValue(data)!));
            if (parsed.GetValue(workflows)) builder.Services.AddWorkflows();
            if (parsed.GetValue(plainActors))
                builder.Services.AddProtoActors(proto => Array.ForEach(SuccessorActor.Kinds, kind => proto.AddKind(kind)));
            await builder.Build().RunAsync(ct);
            return 0;
        });
        return command;
    }

    /// <summary>Call this before adding the node, so that the hub listens once the node is ready.</summary>
    static void AddHub(IServiceCollection services, IPEndPoint web) => services.AddHostedService(provider =>
        RelayHub.CreateServer(web, signalR => signalR.AddActorCluster().Services.AddSingleton(provider.GetRequiredService<IGrainCaller>())));

    static void AddPatients(IServiceCollection services, Dependency dependency) => services
        .AddSingleton(dependency)
        .AddGrain<PatientGrain>()
        .AddHealthChecks().AddCheck("dependency", () => dependency.IsDown ? HealthCheckResult.Unhealthy() : HealthCheckResult.Healthy());

    static void AddGrains(IServiceCollection services, Grains.GrainKindOptions? options, bool hasCustomers)
    {
        services
            .AddGrain<VisitsGrain>()
            .AddGrain<UncheckedVisitsGrain>()
            .AddGrain<RankedGrain>()
            .AddGrain<IndexedRankedGrain>()
            .AddGrain<TallyGrain>(options: options)
            .AddGrain<Transactions.PayerGrain>()
            .AddGrain<Reentrancy.GatewayGrain>()
            .AddGrain<Topics.TotalGrain>()
            .AddGrain<Topics.StalledGrain>(Topics.StalledGrain.KindName)
            .AddGrain<Growth.DocumentGrain>()
            .AddGrain<EchoGrain>()
            .AddGrain<AlarmGrain>()
            .AddGrain<CatalogGrain>()
            .AddGrain<InventoryGrain>(options: options);
        if (hasCustomers) ActorClusterCustomers.AddGrains(services, options);
    }
}
