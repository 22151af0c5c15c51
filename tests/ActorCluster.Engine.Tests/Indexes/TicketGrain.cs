using ActorCluster.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Engine.Tests.Indexes;

public interface ITicket : IGrain
{
    Task Rank(int rank);

    Task Remove();
}

public sealed class TicketState
{
    public int Rank { get; set; }

    public bool IsEven => Rank % 2 == 0;

    /// <summary>Gets or sets a text that makes the state large, so that entries carry deltas and batches defer their verification.</summary>
    public string Text { get; set; } = "";
}

/// <summary>The version without indexes. A negative rank fails the turn after it has changed the state.</summary>
public class TicketGrain : Grain<TicketState>, ITicket
{
    public Task Rank(int rank)
    {
        (State.Rank, State.Text) = (rank, Identity == "0" ? new string('x', 1200) : "");
        ArgumentOutOfRangeException.ThrowIfNegative(rank);
        return Task.CompletedTask;
    }

    public Task Remove()
    {
        DeleteState();
        return Task.CompletedTask;
    }
}

[GrainIndex(nameof(TicketState.Rank))]
[GrainIndex(nameof(TicketState.IsEven), nameof(TicketState.Rank))]
public sealed class IndexedTicketGrain : TicketGrain;

/// <summary>The version that changes one index and removes the other.</summary>
[GrainIndex(nameof(TicketState.Rank), Revision = 1)]
public sealed class RevisedTicketGrain : TicketGrain;

/// <summary>An event-sourced grain with a protobuf state.</summary>
[GrainIndex(nameof(Int64Value.Value))]
public sealed class ScoreGrain : EventSourcedGrain<Int64Value>
{
    public ScoreGrain()
    {
        Apply<Int32Value>((score, points) => score.Value += points.Value);
        On<Int32Value>(points => Raise(points));
    }
}
