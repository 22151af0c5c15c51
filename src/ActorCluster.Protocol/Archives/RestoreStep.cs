namespace ActorCluster.Protocol.Keyspace;

sealed partial class RestoreStep
{
    /// <summary>Gets whether a restore without data has ended an unfinished one, and no operator has accepted the result.</summary>
    internal bool IsAbandoned => this is { Source: 0, TakenMs: > 0, IsAccepted: false };
}
