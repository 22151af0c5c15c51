using ActorCluster.Workflows;
using Market.Workflows;

namespace Market.Grains;

public sealed class ShopperGrain : Grain<Tally>, IShopper
{
    public Task Buy(Purchase purchase)
    {
        Send(to => to.Workflow<Checkout>(Identity).StartAsync(purchase));
        return Task.CompletedTask;
    }
}
