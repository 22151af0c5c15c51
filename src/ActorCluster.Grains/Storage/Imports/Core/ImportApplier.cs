using ActorCluster.Grains.Model;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>
/// Applies a batch of imported grains, each of them completely or not at all. A grain gets a new version and keeps its epoch, so an activation that
/// read the earlier state can neither commit nor reply.
/// </summary>
sealed class ImportApplier(GrainStore store, HashRange range, GrainCommand command, ApplyContext context)
{
    /// <summary>Gets the earliest due time of the imported reminders.</summary>
    public ulong EarliestDueMs { get; private set; } = ulong.MaxValue;

    /// <summary>Returns what an import does with a valid grain.</summary>
    public static ImportStatus StatusOf(IRowReader rows, HashRange range, string kind, TransferGrain grain, bool replaces)
    {
        if (!range.Contains(grain.Identity)) return ImportStatus.Moved;
        var exists = rows.TryGet(GrainRows.Of(GrainStatePart.KeyOf(kind, grain.Identity)), out var row);
        var written = exists ? ImportStatus.Replaced : ImportStatus.Created;
        if (grain.Step == ImportStep.Discard) return written;
        if (!grain.HasIfVersion) return exists && !replaces ? ImportStatus.Exists : written;
        return IsAsExamined(row is null ? StoredGrain.New : GrainRows.GrainOf(row), grain) ? written : ImportStatus.Changed;
    }

    static bool IsAsExamined(in StoredGrain stored, TransferGrain grain) =>
        stored.Version == grain.IfVersion || (grain.Rewind is { LastChange: > 0 } rewind && rewind.LastChange == stored.Changes.LastVersion);

    /// <summary>Applies <see cref="GrainCommand.Imported"/>. The reply holds a <see cref="TransferReply"/> with the verdicts.</summary>
    public CommandReply Apply()
    {
        var (batch, reply) = (ImportBatch.Parser.ParseFrom(command.Imported), new TransferReply());
        foreach (var grain in batch.Grains) reply.Verdicts.Add(Apply(grain, batch.Replaces));
        return new CommandReply { Version = context.Index, PartReply = reply.ToByteString() };
    }

    ImportVerdict Apply(TransferGrain grain, bool replaces)
    {
        if (grain.Verdict is { Status: ImportStatus.Rejected } invalid) return invalid;
        var status = StatusOf(store.Rows, range, command.Kind, grain, replaces);
        if (status is not (ImportStatus.Created or ImportStatus.Replaced)) return new ImportVerdict { Status = status };

        var key = GrainStatePart.KeyOf(command.Kind, grain.Identity);
        var staged = new StagedCollections(store.Rows, store.Collections, key, grain.Staging, context.Index);
        if (grain.Step == ImportStep.Discard) staged.Discard();
        else if (staged.Check(grain) is { } conflict) return new ImportVerdict { Status = ImportStatus.Rejected, Message = conflict };
        else if (grain.Step == ImportStep.Stage) staged.Stage(grain);
        else Commit(key, grain, staged);
        return new ImportVerdict { Status = status, Message = grain.Verdict?.Message ?? "" };
    }

    void Commit(string key, TransferGrain grain, StagedCollections staged)
    {
        var exists = store.TryGet(key, out var before);
        staged.Commit(grain);
        if (grain.Rewind is { Deletes: true })
        {
            if (exists) store.Delete(key, before);
            return;
        }

        var after = new StoredGrain(grain.StateBytes, before.Epoch, context.Index)
        {
            StateVersion = grain.StateVersion,
            Reminders = grain.Rewind is { KeepsReminders: true } ? before.Reminders : ReminderSet.Of(grain.Reminders),

            // A rewind removes the changes that it undoes, so that it does not select the grain again.
            Changes = grain.Rewind is null
                ? RecentChanges.After(before, command.ChangedBy, context)
                : RecentChanges.Of(grain.Changes).With(command.ChangedBy.Span, context.Index, context.TimeMs),
        };
        EarliestDueMs = Math.Min(EarliestDueMs, store.Set(key, before, after, grain.IndexValues));
    }
}
