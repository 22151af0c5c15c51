namespace Market.Contracts;

/// <summary>Version 2 of an interface, which the nodes implement.</summary>
[WireName("Market.Contracts.IWishes")]
public interface IWishList : IGrain
{
    [WireName("Add"), WireAlias("Append"), WireRemoved("coupon")]
    Task<string> AddItem(string sku, [WireName("count")] int quantity, [WireAdded] bool giftWrap = false);
}

/// <summary>A kind that only the canary has.</summary>
public interface IPreview : IGrain
{
    Task<(string Node, int Calls)> Try();
}
