using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Tables;

namespace ActorCluster.Keyspace;

/// <summary>
/// A partition's tables, as grain transactions use them: their items, and their record of decisions. One command can thus change grains and items.
/// Only the thread that applies entries may use it, except where a member says otherwise.
/// </summary>
interface ITransactionTables : IPartitionPart
{
    /// <summary>Returns why an item is malformed, or null. Any thread may call it.</summary>
    Failure? CheckForm(TransactionItem item);

    /// <summary>Returns a failure unless all items are here, have the versions that were read, and are not about to change.</summary>
    Failure? Validate(IReadOnlyList<TransactionItem> items);

    /// <summary>Locks valid items for a transaction, or writes them if it is null. After a failure, nothing has changed.</summary>
    Failure? Prepare(IReadOnlyList<TransactionItem> items, TransactionId? transaction, in ApplyContext context);

    /// <summary>Commits a transaction unless it was aborted, and resolves its items in this partition.</summary>
    /// <returns>The commit time, or null if it was aborted.</returns>
    ulong? Commit(TransactionId transaction, CommitPoint commit, in ApplyContext context);

    /// <summary>Applies the outcome of a transaction to its items.</summary>
    void Resolve(ResolvedTransaction outcome, in ApplyContext context);

    /// <summary>Returns the time by which this partition dates the changes of items.</summary>
    ulong HistoryMs(ulong partitionMs);

    /// <summary>Returns the time by which this partition expires decisions.</summary>
    ulong CoordinatorMs();
}
