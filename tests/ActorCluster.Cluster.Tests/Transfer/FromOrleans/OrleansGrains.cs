using ActorCluster.Cluster.Tests.Transfer.FromOrleans;
using Orleans;
using Orleans.Runtime;

namespace OrleansShop;

public interface IBasketGrain : IGrainWithStringKey
{
    Task Fill();
    Task Clear();
}

public sealed class BasketGrain : Grain<BasketState>, IBasketGrain
{
    public Task Fill()
    {
        State = BasketState.Of(this.GetPrimaryKeyString());
        return WriteStateAsync();
    }

    public Task Clear() => ClearStateAsync();
}

public sealed class Reading
{
    public long Total { get; set; }
}

public interface IMeterGrain : IGrainWithGuidKey, IGrainWithGuidCompoundKey
{
    Task Set(long total);
}

public sealed class MeterGrain : Grain<Reading>, IMeterGrain
{
    public Task Set(long total)
    {
        State.Total = total;
        return WriteStateAsync();
    }
}

public interface IStockGrain : IGrainWithIntegerKey, IGrainWithIntegerCompoundKey
{
    Task Set(long total);
}

public sealed class StockGrain([PersistentState("stock")] IPersistentState<Reading> stock) : Grain, IStockGrain
{
    public Task Set(long total)
    {
        stock.State.Total = total;
        return stock.WriteStateAsync();
    }
}
