using Proto;

namespace ActorCluster.Keyspace;

/// <summary>
/// Published on the event stream when an actor that is essential to the node throws. The node must stop: the actor's state is lost, and restarting it
/// within a term would issue the same epochs twice.
/// </summary>
sealed record HostActorFailed(string Actor, Exception Error);

/// <summary>Supervision for actors whose state tracks actions that a node may perform only once.</summary>
static class HostSupervision
{
    /// <summary>Configures the actor to fail the node instead of being restarted.</summary>
    public static Props FailingTheNode(this Props props, ActorSystem system, string actor) =>
        props.WithGuardianSupervisorStrategy(new OneForOneStrategy(
            (_, error) =>
            {
                system.EventStream.Publish(new HostActorFailed(actor, error));
                return SupervisorDirective.Stop;
            },
            0, null));
}
