using ActorCluster.Protocol;

namespace ActorCluster.Keyspace;

/// <summary>
/// Defines the limits of keys, leases, sessions and partitions. <c>KeyspaceLimitsTests</c> asserts the relations between the limits.
/// </summary>
static class KeyspaceLimits
{
    /// <summary>The maximum TTL of a key, in milliseconds: 100 years.</summary>
    public const ulong KeyTtlMs = 36_500UL * 24 * 60 * 60 * 1000;

    /// <summary>The maximum number of versions in a condition.</summary>
    public const int ConditionVersions = 64;

    /// <summary>The maximum length of a session label, in UTF-16 code units.</summary>
    public const int SessionLabelLength = 128;

    /// <summary>The maximum length of a content type or an idempotency key.</summary>
    public const int HeaderLength = Limits.MaxIdempotencyKeyLength;

    /// <summary>The maximum length of a grain call's ID, which combines its idempotency key and the grain's name.</summary>
    public const int CallIdLength = HeaderLength + Limits.MaxKeyBytes + 128;

    /// <summary>The maximum time that a request may wait for an event, in milliseconds: 10 minutes.</summary>
    public const int WaitMs = 600_000;

    /// <summary>The maximum number of requests that can wait at one replica.</summary>
    public const int WaitingRequests = 2_000;

    /// <summary>The maximum number of commands that share a log entry, and of reads that share a confirmation.</summary>
    public const int RequestsPerRound = 128;

    /// <summary>The size at which the waiting commands are proposed immediately, in bytes. The last command may exceed it.</summary>
    public const int BytesPerRound = 64 * 1024;

    /// <summary>The size of the largest command that shares a log entry, in bytes. Shared entries thus stay off the large object heap.</summary>
    public const int SharedCommandBytes = 16 * 1024;

    /// <summary>The maximum number of keys or changes in one response.</summary>
    public const int ResponseRows = 10_000;

    /// <summary>The maximum size of the keys and values in one response, in bytes. The last row may exceed it.</summary>
    public const int ResponseBytes = 1024 * 1024;

    /// <summary>The byte limit for the changes in one reply. Each of many watches may hold an unread reply from every partition.</summary>
    public const int WatchResponseBytes = 64 * 1024;

    /// <summary>The maximum number of expired keys that one entry removes. This is a replicated rule.</summary>
    public const int ExpiredKeysPerEntry = 1000;

    /// <summary>The minimum TTL of a lease, in milliseconds. A shorter lease would not survive an election.</summary>
    public const ulong MinLeaseTtlMs = 1000;

    /// <summary>The maximum TTL of a lease, in milliseconds: 30 days. .NET timers support up to 49 days.</summary>
    public const ulong LeaseTtlMs = 30UL * 24 * 60 * 60 * 1000;

    /// <summary>The maximum length of a lease's prefix, in UTF-8 bytes. The prefix is part of the lease's ID.</summary>
    public const int LeasePrefixBytes = 256;

    /// <summary>The maximum number of leases in a cluster. This is a replicated rule.</summary>
    public const int Leases = 100_000;

    /// <summary>The maximum number of leased keys in one partition. This is a replicated rule.</summary>
    public const int LeasedKeysPerPartition = 100_000;

    /// <summary>The maximum number of leases that one request checks.</summary>
    public const int LeasesPerCheck = 1000;

    /// <summary>The maximum number of sessions in a partition. Opening another one ends the session that has been idle longest.</summary>
    public const int SessionsPerPartition = 10_000;

    /// <summary>
    /// The maximum size of one session's stored replies, in bytes. Beyond it, new requests are rejected until older ones are acknowledged.
    /// </summary>
    public const long ReplyBytesPerSession = 4 * 1024 * 1024;

    /// <summary>The maximum size of a partition's stored replies, in bytes. Beyond it, the sessions that have been idle longest are ended.</summary>
    public const long ReplyBytesPerPartition = 64 * 1024 * 1024;

    /// <summary>The maximum number of sequence numbers between a session's lowest pending one and its newest.</summary>
    public const ulong SessionWindow = 4096;

    /// <summary>The maximum number of sequence numbers between a channel's lowest pending one and its newest.</summary>
    public const ulong ChannelWindow = 128 * 1024;

    /// <summary>How long the reply for an idempotency key is retained, in milliseconds. This is a replicated rule.</summary>
    public const ulong IdempotencyRetentionMs = 10 * 60 * 1000;

    /// <summary>The maximum number of partitions in a map. It bounds what every node caches and gossips.</summary>
    public const int Partitions = 16_384;

    /// <summary>The maximum number of replicas of one partition.</summary>
    public const int ReplicasPerPartition = 15;

    /// <summary>The maximum number of additional nodes that may hold a replica of one partition during a replica change.</summary>
    public const int HoldersPerPartition = 31;

    /// <summary>The maximum size of one chunk of a snapshot, in bytes. It bounds what a reader allocates.</summary>
    public const int SnapshotChunkBytes = 16 * 1024 * 1024;

    /// <summary>The maximum number of bytes of a backup checkpoint in one response.</summary>
    public const int BackupPieceBytes = 512 * 1024;
}
