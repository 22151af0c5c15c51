namespace Market.Grains;

public sealed class WishListGrain : Grain<Tally>, IWishList
{
    public Task<string> AddItem(string sku, int quantity, bool giftWrap) => Task.FromResult($"{State.Count += quantity} {sku} {giftWrap}");
}
