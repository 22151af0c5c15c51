using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Storage;

namespace ActorCluster.Raft;

/// <summary>
/// A write that a core has requested, together with the messages that may be sent only after it is durable (as in etcd's asynchronous storage
/// writes). The host passes it back unchanged to <see cref="RaftNode.Durable"/>.
/// </summary>
sealed class StorageWrite
{
    internal StorageWrite(ulong sequence, LogWrite log, HardState hardState, ulong lastIndex, ulong lastTerm)
    {
        Sequence = sequence;
        Log = log;
        HardState = hardState;
        LastIndex = lastIndex;
        LastTerm = lastTerm;
        ReachesTo = lastIndex;
    }

    /// <summary>Gets the sequence number of the write within its core. Numbers start at 1 and have no gaps.</summary>
    public ulong Sequence { get; }

    /// <summary>Gets the data to write.</summary>
    public LogWrite Log { get; }

    /// <summary>Gets the hard state that is in effect once this write is durable.</summary>
    internal HardState HardState { get; }

    /// <summary>
    /// Gets the log's last index when the write was created. With this write, all entries up to that index have been submitted to storage.
    /// </summary>
    internal ulong LastIndex { get; }

    internal ulong LastTerm { get; }

    /// <summary>
    /// Gets or sets the highest index of the current log that is durable once this write is. It is lowered if the log is truncated while the write is
    /// in flight, because an entry that was appended, removed and appended again is durable only with its last write (the ABA race of asynchronous
    /// writes).
    /// </summary>
    internal ulong ReachesTo { get; set; }

    /// <summary>Gets the messages that depend on the state that this write makes durable.</summary>
    internal List<RaftMessage> Promises { get; } = [];

    /// <summary>Gets the tick at which the write was returned to the host.</summary>
    internal long HandedAtTick { get; init; }
}
