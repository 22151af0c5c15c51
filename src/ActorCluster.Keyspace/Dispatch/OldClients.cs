using ActorCluster.Protocol;

namespace ActorCluster.Keyspace;

/// <summary>Rejects the request of a client that is too old, because executing it without a field would weaken a guarantee.</summary>
static class OldClients
{
    /// <param name="field">Describes what the request lacks.</param>
    public static Failure Rejection(string field) =>
        Failures.NotExecuted(ErrorCode.InvalidArgument, $"the request lacks {field}; upgrade the client or actorctl to release 0.8.0 or later");
}
