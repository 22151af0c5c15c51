using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace Programs.Scenarios;

sealed class JsonWithoutParameter : Scenario
{
    public override Task<string> RunAsync(Site site) =>
        Task.FromResult(Record.Exception(() => GrainFormat.ParseJson<Gift>("""{"Sku":"book"}"""))?.Message ?? "accepted");

    public sealed record Gift(string Sku, bool IsWrapped);
}

sealed class DurationWithOneColon : NodeScenario
{
    protected override void Register(IServiceCollection services, Site site)
    {
        var settings = new ConfigurationBuilder().AddCommandLine(["ActorCluster:GrainIdle=00:30"]).Build();
        site.AddNode(services).AddActorCluster(settings.GetSection("ActorCluster")).AddGrain<TallyGrain>();
    }

    protected override Task<string> RunAsync(IGrainCaller grains, IServiceProvider services) =>
        Task.FromResult($"{services.GetRequiredService<IOptions<ActorClusterOptions>>().Value.GrainIdle}");
}
