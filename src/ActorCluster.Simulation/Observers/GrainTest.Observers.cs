using ActorCluster.Calls.Observers;

namespace ActorCluster.Simulation.Grains;

// Callbacks run as steps of the test, so a call returns after the notifications of its turn have arrived.
public sealed partial class GrainTest : IObserverHost
{
    ObserverRegistry? IObserverHost.Observers => _node.Grains.Observers?.Local;
}
