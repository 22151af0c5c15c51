using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;

namespace ActorCluster.Tables.Calls;

/// <summary>Lists and reads the shards of a table's stream while partitions are split and merged. It is safe to call from any thread.</summary>
sealed class TableShards(TableCaller tables)
{
    /// <summary>Returns the shards that a partition's response lists. A partition without lineage has only its original shard.</summary>
    public static IReadOnlyList<StreamShard> Of(uint partition, StreamRead read) =>
        read.Shards.Count > 0 ? read.Shards : [new StreamShard { Partition = partition }];

    /// <summary>Returns all shards of a stream. The parent of a listed shard is closed or has expired.</summary>
    /// <exception cref="TableCallException">A partition is not available.</exception>
    public Task<IReadOnlyList<StreamShard>> ListAsync(TableDefinition table, ulong stream, CancellationToken ct) =>
        tables.AskAllAsync<IReadOnlyList<StreamShard>>(
            async (partitions, end) =>
            {
                var listed = await Task.WhenAll(partitions.Select(async p =>
                    Of(p.Partition, await tables.ReadRecordsAsync(table, p, new ReadStream { Stream = stream, OnlyEnd = true }, end))));
                // The partitions respond at different moments, so one of them may have responded before a split or merge and another after it.
                StreamShard[] shards = [.. listed.SelectMany(s => s).OrderByDescending(s => s.ClosedMs).DistinctBy(s => (s.Partition, s.First))];
                var open = shards.Where(s => s.ClosedMs == 0).Select(s => (s.Partition, s.First)).ToHashSet();
                return shards.Any(s => s.First > 0 && open.Contains((s.ParentPartition, s.ParentFirst)))
                    ? throw new TableCallException(Failures.NotExecuted(ErrorCode.WrongPartition, "a partition is being split"))
                    : shards;
            },
            ct);

    /// <summary>Reads a partition's records, which may belong to several of its shards.</summary>
    /// <returns>The records, or null if a merge has ended the partition. It had no records then.</returns>
    /// <exception cref="TableCallException">The partition is not available.</exception>
    public Task<StreamRead?> ReadAsync(TableDefinition table, uint partition, ReadStream request, CancellationToken ct) =>
        tables.AskAllAsync(async (_, end) => tables.HasEnded(partition) ? null : await tables.ReadStreamAsync(table, partition, request, end), ct);
}
