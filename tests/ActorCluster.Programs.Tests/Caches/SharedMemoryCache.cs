using Microsoft.Extensions.Caching.Memory;

namespace Programs.Caches;

public interface IExchangeDesk : IGrain
{
    Task<decimal> Buy(int currency, int currencies);
}

public sealed record Rate(int Currency, decimal Price);

public sealed class ExchangeDeskState
{
    public List<Rate> Trades { get; set; } = [];
}

public sealed class ExchangeDeskGrain(IMemoryCache cache) : Grain<ExchangeDeskState>, IExchangeDesk
{
    public Task<decimal> Buy(int currency, int currencies)
    {
        var rates = cache.GetOrCreate(("rates", currencies), _ => Enumerable.Range(0, currencies).Select(i => new Rate(i, 1.5m)).ToList())!;
        State.Trades.Add(rates[currency]);
        return Task.FromResult(State.Trades.Sum(trade => trade.Price));
    }
}

sealed class SharedMemoryCache : CorrectProgram
{
    public override void Configure(IServiceCollection services, bool isRestarted) => services.AddMemoryCache();

    public override async Task RunAsync(Run run)
    {
        foreach (var n in run.CallNumbers) Assert.Equal(1.5m * n, await run.Grain<IExchangeDesk>().Buy(n % 3, 1000 * run.Scale));
    }
}
