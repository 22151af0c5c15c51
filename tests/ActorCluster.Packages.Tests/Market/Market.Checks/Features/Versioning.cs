namespace Market.Checks;

/// <summary>Version 1 of <see cref="IWishList"/>, which an old caller still has.</summary>
public interface IWishes : IGrain
{
    Task<string> Add(string sku, int count, string coupon);

    Task<string> Append(string sku, int count);
}

/// <summary>Checks that an old and a new caller reach the same grain: docs/guides/versioning.md#attributes.</summary>
sealed class Versioning : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        Assert.Equal("1 book False", await Grains.GetGrain<IWishes>(id).Add("book", 1, "spring"));
        Assert.Equal("3 pen False", await Grains.GetGrain<IWishes>(id).Append("pen", 2));
        Assert.Equal("6 ink True", await Grains.GetGrain<IWishList>(id).AddItem("ink", 3, giftWrap: true));
    }
}
