using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Grains;

/// <summary>Exercises several features: typed methods, an awaited call to another grain, a message and a reminder.</summary>
sealed class CartGrain : CartBase<CartState>
{
    public CartGrain() => On<Expire>(_ =>
    {
        if (State.Paid.Length == 0) State.Expired = true;
    });

    protected override Total Add(Item item)
    {
        if (State.Expired) throw new InvalidOperationException("the cart has expired");
        State.Items.Add(item);
        Remind("expire", TimeSpan.FromMinutes(30), new Expire());
        return Total();
    }

    protected override async Task<Total> PayAsync(Card card, CancellationToken ct)
    {
        var charge = new Charge { Card = card.Number, Price = Total().Price, Id = Turn.Current!.Id };
        State.Paid = (await Grains.CallAsync<Charged>("bank", "visa", charge, ct)).Receipt;
        foreach (var item in State.Items) Send("stock", item.Name, new Ship { Item = item });
        CancelReminder("expire");
        return Total();
    }

    Total Total() => new() { Price = State.Items.Sum(i => i.Price) };
}
