using ActorCluster.Calls.Observers;
using ActorCluster.Grains.Observers;

namespace ActorCluster.Grains.Actors;

public sealed partial class GrainClient : IObserverHost
{
    /// <summary>Gets or sets the hub through which the node's grains notify observers.</summary>
    internal ObserverHub? Observers { get; set; }

    ObserverRegistry? IObserverHost.Observers => Observers?.Local;
}
