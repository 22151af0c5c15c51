using ActorCluster.Calls;
using ActorCluster.Calls.Observers;
using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Features.DeadLetters;
using ActorCluster.Grains.Features.Transfer;
using ActorCluster.Grains.Turns;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Tables.Calls;

namespace ActorCluster.Simulation.Grains;

/// <summary>A client application of a simulated cluster.</summary>
/// <param name="caller">Executes its calls.</param>
/// <param name="state">Its view of the partitions.</param>
/// <param name="observers">Its observers.</param>
sealed class SimProgram(PartitionCaller caller, KeyspaceState state, ObserverRegistry observers)
{
    public PartitionCaller Caller => caller;

    public KeyspaceState State => state;

    public GrainClient Grains { get; } = new(caller) { Observers = new ObserverHub(observers) };

    public TableCaller Tables { get; } = new(caller);

    public KeyOperations Keys { get; } = new KvRouter(state, caller);

    public DeadLetterClient DeadLetters { get; } = DeadLetterService.ClientOf(caller);

    public GrainRepairClient Repair { get; } = new(caller, static failure => new GrainCallException(failure));

    public GrainTransferClient Transfer { get; } = TransferService.ClientOf(caller);
}
