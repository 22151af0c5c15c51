using ActorCluster.Observers;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Turns;

/// <summary>Takes the notifications for other processes on a node that they cannot poll. Any thread may call it.</summary>
interface INotificationRelay
{
    bool IsGone(ObserverId observer);

    void Send(UInt128 process, ObserverNotification notification);
}
