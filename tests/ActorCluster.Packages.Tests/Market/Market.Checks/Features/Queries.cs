namespace Market.Checks;

/// <summary>Checks lists, counts, indexes and pages: docs/guides/queries.md.</summary>
sealed class Queries : Check
{
    public override int Runs => 3;

    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var orders = Enumerable.Range(0, 8)
            .Select(i => new OrderState { Customer = id, Status = (OrderStatus)(i % 2), Total = 100 - i, Coupon = $"{id}/{i}" })
            .ToList();
        await Task.WhenAll(orders.Select(order => Grains.Order(order.Coupon).Save(order)));

        var list = Grains.ListGrains("order").WithPrefix(id);
        Assert.Equal(orders.Select(order => order.Coupon), await list.Select(grain => grain.Identity).ToListAsync(ct));
        Assert.Equal(8, await list.CountAsync(ct));
        await Eventually(async () => Assert.Equal(2, (await list.GetIndexesAsync(ct)).Count(index => index.ReadyPartitions == index.Partitions)));

        var open = Grains.Query<OrderState>("order")
            .Where(o => o.Customer == id && o.Status == OrderStatus.Open && o.Total < 100)
            .OrderBy(o => o.Total);
        Assert.Equal([orders[6], orders[4], orders[2]], await open.Select(grain => grain.State).ToListAsync(ct));
        var page = await open.ToPageAsync(limit: 2, ct: ct);
        Assert.Equal(orders[2], Assert.Single((await open.ToPageAsync(limit: 2, after: page.Next, ct)).Items).State);
        var coupon = orders[3].Coupon;
        Assert.Equal(1, await Grains.Query<OrderState>("order").Where(o => o.Coupon == coupon).CountAsync(ct));
    }
}
