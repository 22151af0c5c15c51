// The context of the snippets in docs/guides/grains.md. Each comment stands for the snippet that contains its text.
using ActorCluster;
using ActorCluster.Client;
using Microsoft.Extensions.Hosting;

public interface IRecentPages : IGrain
{
    Task Visit(string page);

    [ReadOnly]
    Task<string[]> List();
}

/*class RecentPagesGrain*/

public interface ICart : IGrain
{
    Task<int> Add(string sku, int count);
}

public sealed class CartGrain : InMemoryGrain, ICart
{
    public Task<int> Add(string sku, int count) => Task.FromResult(count);
}

public interface IHasher : IGrain
{
    Task<byte[]> Hash(byte[] data);
}

/*class HasherGrain*/

public interface ICurrency : IGrain;

public sealed class CurrencyState
{
    public decimal Rate { get; set; }
}

public sealed class Rates
{
    public Task<decimal> FetchAsync(string currency, CancellationToken ct) => Task.FromResult(1m);
}

public sealed class CurrencyGrain(Rates rates) : Grain<CurrencyState>, ICurrency
{
    /*StartTimer*/
}

/*IIncomingGrainFilter*/

/*class CounterGrain*/

public sealed class Passes
{
    public bool IsValid(string? pass) => pass is not null;
}

static class Callers
{
    static async Task BeginAsync(CancellationToken ct)
    {
        /*ActorClusterClient.ConnectAsync*/
    }

    static async Task CallAsync(IGrainCaller grains)
    {
        /*RequestContext.Set*/
    }

    static void Configure(HostApplicationBuilder builder)
    {
        /*TimeToLive*/
        /*ActivationTimeout*/
    }
}
