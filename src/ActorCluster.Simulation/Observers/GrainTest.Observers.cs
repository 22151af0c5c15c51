using ActorCluster.Calls.Observers;
using ActorCluster.Grains.Observers;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.Simulation.Grains;

// Callbacks run as steps of the test, so a call returns after the notifications of its turn have arrived.
public sealed partial class GrainTest : IObserverHost
{
    ObserverRegistry? IObserverHost.Observers => _node.Grains.Observers?.Local;
}
