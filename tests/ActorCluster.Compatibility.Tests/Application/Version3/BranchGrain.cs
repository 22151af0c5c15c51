using ActorCluster;
using ActorCluster.Grains;
using Application;

namespace Banking;

public sealed class BranchGrain : Grain<LedgerState>, IBranch
{
    public BranchGrain() => OnEvent<Announced>(announced => Booked.Add(new("Event", announced.Operation, announced.Count)));

    DurableList<Effect> Booked => GetList<Effect>("booked");

    public Task Book(Effect effect)
    {
        // The commit protocol treats a turn that changes only the state differently from one that changes rows.
        if (effect.Count % 2 == 0) Booked.Add(effect);
        else State.Effects.Add(effect);
        return Task.CompletedTask;
    }

    public async Task Transfer(string other, long id, int count)
    {
        State.Effects.Add(new("Debit", id, count));
        await Grains.Branch(other).Book(new("Credit", id, count));
    }

    public async Task Consult(string other, long id, int count)
    {
        await Grains.Branch(other).CallBack(Identity, id, count);
        State.Effects.Add(new("Consulted", id, count));
    }

    public Task CallBack(string caller, long id, int count) => Grains.Branch(caller).Advise(id, count);

    /// <remarks>This is idempotent, because a handler that runs again after a handover makes its calls again.</remarks>
    public Task Advise(long id, int count)
    {
        var effect = new Effect("Advised", id, count);
        if (!State.Effects.Contains(effect)) State.Effects.Add(effect);
        return Task.CompletedTask;
    }

    public Task Announce(long id, int count)
    {
        Publish($"news-{Identity}", new Announced(id, count));
        return Task.CompletedTask;
    }

    [Reentrant]
    public async Task Interleave(string other, long id, int count)
    {
        State.Effects.Add(new("FirstSegment", id, count));
        var echoed = await Grains.Branch(other).Echo(count);
        State.Effects.Add(new("LastSegment", id, echoed));
    }

    public Task<int> Echo(int count) => Task.FromResult(count);

    public async IAsyncEnumerable<int> Numbers(int from, int end)
    {
        for (var number = from; number < end; number++)
        {
            if (number % 10 == 0) await Task.Delay(20);
            yield return number;
        }
    }

    public Task<List<Effect>> ListEffects() => Task.FromResult<List<Effect>>([.. State.Effects, .. Booked]);
}
