using ActorCluster.Grains;

namespace ActorCluster.Benchmarks.Queries;

[GrainIndex(nameof(IsOpen), nameof(Due))]
public sealed record Ticket
{
    public bool IsOpen { get; init; }

    public DateTimeOffset Due { get; init; }
}

public interface ITicket : IGrain
{
    Task Put(Ticket ticket);
}

public sealed class TicketGrain : Grain<Ticket>, ITicket
{
    public Task Put(Ticket ticket) => Task.FromResult(State = ticket);
}
