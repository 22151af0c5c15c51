// The context of the snippets in docs/guides/testing-grains.md. Each comment stands for the snippet that contains its text.
using ActorCluster;

namespace Shop;

public interface ICart : IGrain
{
    Task<int> Add(string sku, int count);
}

public sealed record CartState
{
    public Dictionary<string, int> Items { get; init; } = [];
}

public sealed class CartGrain : Grain<CartState>, ICart
{
    public Task<int> Add(string sku, int count) => Task.FromResult(State.Items[sku] = count);
}

public sealed class Transfer : Message<Transfer>
{
    public string From { get; set; } = "";

    public string To { get; set; } = "";

    public long Amount { get; set; }
}

public sealed class Tests
{
    /*class HastyTransferGrain*/

    static async Task CartAsync()
    {
        /*GrainTest.Of*/
    }

    // These snippets need packages that this project does not reference.
#if PACKAGES
    /*WebApplicationFactory*/
    /*new Mock*/
#endif
}
