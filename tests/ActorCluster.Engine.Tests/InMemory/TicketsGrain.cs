using ActorCluster.Grains;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Engine.Tests.InMemory;

public sealed record Ticket(ulong Term, int Number, bool IsDuplicate);

public interface ITickets : IGrain
{
    Task<Ticket> Take(string caller);

    Task TakeAndFail(string caller);

    Task TakeAndReport(string caller);

    [ReadOnly]
    Task<int> Count();
}

public class TicketsGrain : InMemoryGrain, ITickets
{
    readonly HashSet<string> _callers = [];
    int _taken;

    public Task<Ticket> Take(string caller) => Task.FromResult(new Ticket(Epoch.Term, ++_taken, !_callers.Add(caller)));

    public async Task TakeAndFail(string caller)
    {
        await Take(caller);
        throw new InvalidOperationException("The printer is jammed.");
    }

    public Task TakeAndReport(string caller)
    {
        Send("counter", "taken", new CounterAdd { Amount = 1 });
        return Take(caller);
    }

    public Task<int> Count() => Task.FromResult(_taken);
}

[SkipQuorumCheck]
public sealed class UncheckedTicketsGrain : TicketsGrain;
