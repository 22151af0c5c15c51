using ActorCluster.Grains.Diagnostics;
using ActorCluster.Grains.Model;
using Proto;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// Supervises plain virtual actors. An actor that fails to start is stopped and its failure is reported immediately, so that the caller gets a typed
/// error with the cause instead of a timeout. An actor that fails later is restarted a limited number of times.
/// </summary>
/// <remarks>Proto.Actor keeps a guardian for each instance until its system ends, so all actors of a node must share one.</remarks>
sealed class PlainGrainSupervision(Action<PID, Exception> startFailed, HandlerLog log) : ISupervisorStrategy
{
    readonly ISupervisorStrategy _later = new OneForOneStrategy((_, _) => SupervisorDirective.Restart, 10, TimeSpan.FromSeconds(10));

    public void HandleFailure(ISupervisor supervisor, PID child, RestartStatistics rs, Exception reason, object? message)
    {
        if (message is Started)
        {
            startFailed(child, reason);
            supervisor.StopChildren(child);
            return;
        }

        // Proto.Actor logs a restart only as information.
        if (GrainAddress.TryParse(child.Id, out var actor, out _))
            log.ThrewUnobserved(actor.Kind, actor.Identity, MessageEnvelope.UnwrapMessage(message)?.GetType().ToString() ?? "its code", reason);
        _later.HandleFailure(supervisor, child, rs, reason, message);
    }
}
