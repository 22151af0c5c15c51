using ActorCluster;
using Ingestion;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

// This program runs a scenario, which starts it again as each of the nodes. nats-server must be in the PATH.
// Without arguments, processes crash. With "broker-faults", the broker drops and renumbers messages.
if (args is not ["node", .. var settings])
{
    var hasBrokerFaults = args is ["broker-faults"];
    await using var processes = new Processes(nodes: hasBrokerFaults ? 1 : 3);
    processes.HasSucceeded = await (hasBrokerFaults ? new BrokerFaultScenario(processes).RunAsync() : new Scenario(processes).RunAsync());
    return processes.HasSucceeded ? 0 : 1;
}

var builder = Host.CreateApplicationBuilder(settings);
builder.Services.AddActorCluster(builder.Configuration.GetSection("ActorCluster")).AddGrain<MeterGrain>().AddGrain<CheckpointGrain>();

// This setting stands for the application's second version.
if (builder.Configuration["Version"] == "2") builder.Services.AddGrain<PeakGrain>();
var warning = new IngestionWarning();
builder.Services.AddSingleton(warning).AddSingleton<INodeWarning>(warning).AddHostedService<JetStreamConsumer>();
await builder.Build().RunAsync();
return 0;
