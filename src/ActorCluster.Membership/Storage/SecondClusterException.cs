using ActorCluster.Raft.Storage;

namespace ActorCluster.Membership.Storage;

/// <summary>The exception that is thrown when a data directory belongs to a cluster that formed by mistake next to an older one.</summary>
sealed class SecondClusterException(string message) : StorageException(message);
