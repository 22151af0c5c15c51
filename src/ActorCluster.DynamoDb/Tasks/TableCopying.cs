using System.Buffers.Binary;
using System.Security.Cryptography;
using ActorCluster.DynamoDb.Backups;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;

namespace ActorCluster.DynamoDb.Tasks;

/// <summary>Copies a table's items for a task, resuming where the previous worker stopped.</summary>
sealed class TableCopying(DynamoDbService service)
{
    readonly TableCopy _copy = new(service.Tables);

    /// <summary>
    /// Creates the definition of a copy that is not in the catalog. It has only the key schema, without indexes or other costly features.
    /// </summary>
    public static TableDefinition Unnamed(TableDefinition source)
    {
        Span<byte> id = stackalloc byte[8];
        RandomNumberGenerator.Fill(id);
        return new TableDefinition { Id = BinaryPrimitives.ReadUInt64BigEndian(id) | 1, Version = 1, Key = source.Key.Clone(), Form = source.Form };
    }

    /// <summary>Returns a table's earliest restorable time in Unix milliseconds, or null if it retains no history.</summary>
    public async Task<ulong?> KnownFromAsync(CatalogEntry table) =>
        !TemporaryHistory.HasRecovery(table) ? null : await service.Directory.WithAsync([table.Name], async () =>
            await _copy.KnownFromAsync((await service.Directory.FindAsync(table.Name)).Definition, default));

    /// <summary>Returns a time that includes every acknowledged write, in milliseconds since 1970.</summary>
    public async Task<ulong> LatestAsync(CancellationToken ct = default) => Math.Max(await _copy.LatestAsync(ct), service.NowMs);

    /// <summary>Sets a task's time to the present, once all partitions keep the history of its source.</summary>
    public async Task ChooseTimeAsync(TaskLease lease)
    {
        var knownMs = await FromSourceAsync(lease.Task, source => _copy.KnownFromAsync(source, lease.Token), lease.Token);
        lease.Task.AtMs = Math.Max(knownMs, await LatestAsync(lease.Token));
        await lease.SaveAsync();
    }

    /// <summary>Copies a task's source into another table, as it was at the task's moment.</summary>
    /// <exception cref="TaskFailedException">The source was deleted, or its history no longer reaches the task's time.</exception>
    public async Task CopyAsync(TaskLease lease, TableDefinition to)
    {
        var task = lease.Task;
        if (task is { AtMs: > 0, Step: TaskStep.Copy }) await _copy.SealAsync(task.AtMs, lease.Token);
        while (task.Step == TaskStep.Copy)
        {
            task.After = await FromSourceAsync(task, source => _copy.CopyAsync(source, to, task.After, lease.Token), lease.Token);
            if (task.After is null) task.Step = task.AtMs > 0 ? TaskStep.Rewind : TaskStep.Finish;
            if (task.After is null) await lease.SaveAsync();
            else await lease.ProgressAsync();
        }

        if (task.Step != TaskStep.Rewind) return;
        var knownMs = await FromSourceAsync(task, async source =>
        {
            await _copy.RewindAsync(source, to, task.AtMs, lease.ProgressAsync, lease.Token);
            return await _copy.KnownFromAsync(source, lease.Token);
        }, lease.Token);
        if (knownMs > task.AtMs)
        {
            // A backup without point-in-time recovery is still usable, and a busy table could otherwise never be backed up.
            task.Failure = task.Source.Definition.History.IsTemporary
                ? $"table '{task.Source.Name}' had more changes than its history retains, so the backup is not a point-in-time copy"
                : throw new TaskFailedException(
                    "PointInTimeRecoveryUnavailable", "The table has changed so much that its history no longer reaches the requested time");
        }

        task.Step = TaskStep.Finish;
        await lease.SaveAsync();
    }

    /// <summary>Runs a copy step, retrying if the source's indexes or settings change meanwhile. A backup's definition never changes.</summary>
    async Task<T> FromSourceAsync<T>(TableTask task, Func<TableDefinition, Task<T>> copy, CancellationToken ct)
    {
        var source = task.Source.Definition;
        while (true)
        {
            try
            {
                return await copy(source);
            }
            catch (TableCallException e) when (e.Failure is { Code: ErrorCode.TableChanged, Outcome: OutcomeKind.NotExecuted })
            {
                var now = (await service.Tables.ReadCatalogAsync(task.Source.Name, ct))?.Entry;
                if (now is not { Status: not TableStatus.Deleting } || now.Definition.Id != source.Id)
                    throw new TaskFailedException("TableNotFound", $"Table not found: {task.Source.Name}");
                if (task.AtMs > 0 && !Equals(now.Definition.History?.SinceMs, source.History?.SinceMs))
                    throw new TaskFailedException(
                        "PointInTimeRecoveryUnavailable", $"Point in time recovery is not enabled for table '{task.Source.Name}'");
                source = now.Definition;
            }
        }
    }
}
