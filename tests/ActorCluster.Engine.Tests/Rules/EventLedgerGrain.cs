using ActorCluster.Engine.Tests.Grains;
using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Rules;

public interface IEventLedger : IGrain
{
    /// <summary>Raises one event for each cent, and returns the balance.</summary>
    Task<long> Deposit(int cents);

    [ReadOnly]
    Task<List<ulong>> Positions();
}

public sealed class EventLedgerGrain : EventSourcedGrain<Total>, IEventLedger
{
    public const string KindName = "eventledger";

    public EventLedgerGrain() => Apply<Item>((total, item) => total.Price += item.Price);

    protected override int HistorySize => int.MaxValue;

    public Task<long> Deposit(int cents)
    {
        for (var i = 0; i < cents; i++) Raise(new Item { Price = 1 });
        return Task.FromResult(State.Price);
    }

    public Task<List<ulong>> Positions() => Task.FromResult(History.Select(past => past.Position).ToList());
}
