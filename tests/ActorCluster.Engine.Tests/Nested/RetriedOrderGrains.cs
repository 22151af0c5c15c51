using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Nested;

/// <summary>What retries the handler of an order.</summary>
public enum RetriedBy
{
    Caller,
    Outbox,
    Reminder,
}

/// <summary>Where a handler undoes its charge before it rethrows.</summary>
public enum Compensation
{
    None,
    AtSameGrain,
    AtOtherGrain,
}

/// <summary>An order whose handler pays, and then throws until its mail service is available.</summary>
/// <param name="Name">The identity of its grain.</param>
/// <param name="RetriedBy">What retries it.</param>
/// <param name="Compensation">What its handler does about a failure.</param>
/// <param name="MailsFrom">When the outage ends.</param>
public sealed record RetriedOrder(string Name, RetriedBy RetriedBy, Compensation Compensation, DateTimeOffset MailsFrom);

public interface IRetriedOrder : IGrain
{
    /// <summary>Pays through as many further grains as the depth says.</summary>
    Task Pay(RetriedOrder order, int depth);

    Task PayLater(RetriedOrder order, int depth);
}

public interface ICashDesk : IGrain
{
    Task<int> Charge(string item, Guid id, DateTimeOffset at);

    Task Refund(string item);
}

sealed class RetriedOrderGrain(TimeProvider time) : Grain<Orders>, IRetriedOrder
{
    public const string LocalKind = "retried", PlacedKind = "placed-retried";
    public const string Refunded = "The order was refunded.";

    public async Task Pay(RetriedOrder order, int depth)
    {
        if (depth > 0) await Grains.RetriedOrder($"{Identity}/{depth}", depth % 2 == 0 ? PlacedKind : LocalKind).Pay(order, depth - 1);
        else await ChargeAndMailAsync(order);

        // The grains in between only forward the call, and leave no record of their own.
        if (Identity == order.Name || depth == 0) State.All.Add(order.Name);
    }

    public Task PayLater(RetriedOrder order, int depth)
    {
        if (order.RetriedBy == RetriedBy.Reminder) Remind("pay", TimeSpan.Zero, me => me.RetriedOrder(Identity, Kind).Pay(order, depth));
        else Send(to => to.RetriedOrder(order.Name, Kind).Pay(order, depth));
        return Task.CompletedTask;
    }

    async Task ChargeAndMailAsync(RetriedOrder order)
    {
        // The second call depends on the first reply, and both depend on the values that all runs share.
        var turn = Turn.Current!;
        var count = await Grains.CashDesk("t0", CashDeskGrain.KindName).Charge($"price {order.Name}", turn.NewGuid(), turn.RequestedAt);
        await Grains.CashDesk($"t{1 + (count % 2)}", CashDeskGrain.KindName).Charge($"fee {order.Name}", turn.NewGuid(), turn.RequestedAt);
        try
        {
            await Task.Delay(TimeSpan.FromMilliseconds(40), time);
            if (time.GetUtcNow() < order.MailsFrom) throw new TimeoutException("The mail service is down.");
        }
        catch (TimeoutException e) when (order.Compensation != Compensation.None)
        {
            var desk = order.Compensation == Compensation.AtSameGrain ? "t0" : "t3";
            await Grains.CashDesk(desk, CashDeskGrain.KindName).Refund($"refund {order.Name}");
            throw new TimeoutException(Refunded, e);
        }
    }
}

/// <summary>A grain that has no defense of its own against a repeated call.</summary>
sealed class CashDeskGrain : Grain<Orders>, ICashDesk
{
    public const string KindName = "desk";
    public const int Count = 4;

    public Task<int> Charge(string item, Guid id, DateTimeOffset at)
    {
        State.All.Add(item);
        return Task.FromResult(State.All.Count);
    }

    public Task Refund(string item)
    {
        State.All.Add(item);
        return Task.CompletedTask;
    }
}
