using Proto;

namespace ActorCluster.Client.Routing;

/// <summary>Rejects a client's attempt to stop an actor of a node. The node would only log it, and the client would wait forever.</summary>
sealed class ClientRootContext(IRootContext context) : RootContextDecorator(context)
{
    public override void Stop(PID pid) => base.Stop(Own(pid));

    public override Task StopAsync(PID pid) => base.StopAsync(Own(pid));

    public override void Poison(PID pid) => base.Poison(Own(pid));

    public override Task PoisonAsync(PID pid) => base.PoisonAsync(Own(pid));

    PID Own(PID pid) => pid.Address == System.Address || pid.Address == ActorSystem.NoHost
        ? pid
        : throw new NotSupportedException($"A client cannot stop {pid.ToDiagnosticString()}. Send that actor a message on which it stops itself.");
}
