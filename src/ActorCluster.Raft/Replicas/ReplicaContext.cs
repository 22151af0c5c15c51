using ActorCluster.Raft.Snapshots;
using ActorCluster.Raft.Storage;
using Proto;

namespace ActorCluster.Raft.Replicas;

/// <summary>
/// The execution context of a group actor: its mailbox, background work and tick count. All background work completes by sending a message to the
/// actor.
/// </summary>
sealed class ReplicaContext(RaftHost host)
{
    ActorSystem _system = null!;
    PID _self = null!;

    /// <summary>Gets the number of ticks since the actor was created.</summary>
    public long Ticks { get; private set; }

    /// <summary>
    /// Captures the actor's system and PID. Called for every message, because there is no guarantee about which message comes first.
    /// </summary>
    public void Enter(IContext context) => (_system, _self) = (context.System, context.Self);

    public void PassTick() => Ticks++;

    public void SendSelf(object message) => _system.Root.Send(_self, message);

    public void Publish(object news) => _system.EventStream.Publish(news);

    /// <summary>Submits a log write, and sends the report to the actor when the write is durable.</summary>
    public void Submit(LogWrite write, object report) => host.Log.Submit(write, () => SendSelf(report));

    /// <summary>Runs work that blocks on disk I/O in the background, and sends its result to the actor.</summary>
    public void RunBlocking(Func<object> work) => host.RunBlocking(() => SendSelf(ResultOf(work)!));

    /// <summary>Runs state hashing in the background, and sends its result, if any, to the actor.</summary>
    public void RunCheck(Func<object?> work) => host.RunCheck(() =>
    {
        if (ResultOf(work) is { } result) SendSelf(result);
    });

    /// <summary>Starts a snapshot transfer. The actor receives a <see cref="SnapshotSendEnded"/> when it ends.</summary>
    public void Send(OutgoingSnapshot sending) => host.Send(sending, _self);

    /// <summary>Runs work and converts an exception to a <see cref="WorkFailed"/>, which stops the node.</summary>
    static object? ResultOf(Func<object?> work)
    {
        try
        {
            return work();
        }
        catch (Exception e)
        {
            return new WorkFailed(e);
        }
    }
}
