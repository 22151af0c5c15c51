namespace ActorCluster.Grains.Actors;

/// <summary>Continues a call after its handler, without a task.</summary>
interface IHandlerContinuation
{
    /// <summary>Is called once, on any thread, when the call has a result.</summary>
    void HandlerEnded(GrainTurnCall call);
}
