using Microsoft.Extensions.Options;

namespace Programs.Fields;

public interface ITenant : IGrain
{
    Task<int> Use(string plan, string feature);
}

public sealed class PlanOptions
{
    public Dictionary<string, object> Features { get; set; } = [];
}

public sealed class TenantState
{
    public Dictionary<string, int> Charges { get; set; } = [];
}

public sealed class TenantGrain(IOptionsMonitor<PlanOptions> options) : Grain<TenantState>, ITenant
{
    PlanOptions? _plan;

    public Task<int> Use(string plan, string feature)
    {
        _plan = options.Get(plan);
        var prices = (List<int>)_plan.Features[feature];
        return Task.FromResult(State.Charges[feature] = State.Charges.GetValueOrDefault(feature) + prices[0]);
    }
}

sealed class NamedOptions : CorrectProgram
{
    public override void Configure(IServiceCollection services, bool isRestarted)
    {
        foreach (var scale in Run.Scales)
        {
            var features = Enumerable.Range(0, 1000 * scale).ToDictionary(i => $"feature{i}", object (_) => new List<int> { isRestarted ? 3 : 2 });
            services.Configure<PlanOptions>($"plan{scale}", plan => plan.Features = features);
        }
    }

    public override async Task RunAsync(Run run)
    {
        for (var tenant = 0; tenant < 20; tenant++)
            Assert.Equal(run.IsRestarted ? 5 : 2, await run.Grain<ITenant>($"-{tenant}").Use($"plan{run.Scale}", "feature7"));
    }
}
