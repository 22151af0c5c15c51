namespace ActorCluster.Grains.Model;

/// <summary>Lets a thread do the work of an idle activation's actor itself, which saves a thread switch.</summary>
interface IActivationInbox
{
    /// <summary>Handles a message on this thread, and returns false if it must be sent to the actor instead. It never waits.</summary>
    bool TryReceive(object message);

    /// <summary>Like <see cref="TryReceive"/>, but only for a call that needs no turn, so that nothing captures this thread's context.</summary>
    bool TryAnswer(object call) => false;
}
