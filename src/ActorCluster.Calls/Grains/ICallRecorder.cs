namespace ActorCluster.Calls;

/// <summary>
/// A caller that records its calls for an outbox, which keeps their order. No result ever arrives, so an operation that consists of several calls
/// must make all of them without awaiting.
/// </summary>
interface ICallRecorder : IGrainCaller;
