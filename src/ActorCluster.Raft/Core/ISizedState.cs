namespace ActorCluster.Raft;

/// <summary>A state machine that knows its size, so that its group takes a snapshot sooner after the state has shrunk.</summary>
interface ISizedState
{
    /// <summary>Gets the estimated size of the state in memory, in bytes.</summary>
    long Bytes { get; }
}
