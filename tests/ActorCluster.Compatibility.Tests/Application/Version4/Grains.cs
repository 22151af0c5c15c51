using ActorCluster;
using ActorCluster.Grains;
using ActorCluster.Workflows;
using Application;

namespace Banking;

public interface ISpending : IGrain
{
    [ReadOnly]
    Task<List<Effect>> ListEffects();
}

public sealed class SpendingGrain : Grain<LedgerState>, ISpending
{
    public static readonly KeyedTopic Topic = new("spending") { Shards = 4 };

    public SpendingGrain() => OnEvents<Effect>(Topic, events => State.Effects.AddRange(events.Select(spent => spent.Value)));

    public Task<List<Effect>> ListEffects() => Task.FromResult(State.Effects);
}

public interface ISafe : IGrain
{
    Task Store(Effect effect);

    [ReadOnly]
    Task<List<Effect>> ListEffects();
}

[KindOptions(Placement = "LeastLoaded")]
public sealed class SafeGrain : Grain<LedgerState>, ISafe
{
    DurableList<Effect> Stored => GetList<Effect>("stored");

    public Task Store(Effect effect)
    {
        if (effect.Count % 2 == 0) Stored.Add(effect);
        else State.Effects.Add(effect);
        return Task.CompletedTask;
    }

    public Task<List<Effect>> ListEffects() => Task.FromResult<List<Effect>>([.. State.Effects, .. Stored]);
}

public interface IDesk : IGrain
{
    Task Serve(Effect effect);
}

public sealed class DeskGrain : InMemoryGrain, IDesk
{
    public Task Serve(Effect effect)
    {
        Send(grains => grains.Ledger(Operations.LedgerOf(effect.Operation)).Note(effect));
        return Task.CompletedTask;
    }
}

public interface IClerk : IGrain
{
    Task Approve(string loan, int count);
}

/// <summary>Signals from a node, so that each version receives the signals of the other.</summary>
public sealed class ClerkGrain : Grain<LedgerState>, IClerk
{
    public Task Approve(string loan, int count)
    {
        Send(grains => grains.Workflow<Loan>(loan).SignalAsync(new Granted(count)));
        return Task.CompletedTask;
    }
}
