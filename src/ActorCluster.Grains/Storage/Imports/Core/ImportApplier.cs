using ActorCluster.Grains.Collections;
using ActorCluster.Grains.Effects;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Grains.Transfer;

/// <summary>
/// Applies a batch of imported grains, each of them completely or not at all. A grain gets a new version and keeps its epoch, so an activation that
/// read the earlier state can neither commit nor reply.
/// </summary>
sealed class ImportApplier(IRowStore rows, CollectionStore collections, HashRange range, ImportApplier.SetGrain set)
{
    /// <returns>The earliest due time of a new reminder.</returns>
    public delegate ulong SetGrain(string key, in StoredGrain before, in StoredGrain after, ByteString? indexValues);

    /// <summary>Gets the earliest due time of the imported reminders.</summary>
    public ulong EarliestDueMs { get; private set; } = ulong.MaxValue;

    /// <summary>Returns what an import does with a valid grain.</summary>
    public static ImportStatus StatusOf(IRowReader rows, HashRange range, string key, bool replaces, out StoredGrain before)
    {
        var exists = rows.TryGet(GrainRows.Of(key), out var row);
        before = exists ? GrainRows.GrainOf(row!) : StoredGrain.New;
        return !range.Contains(GrainStatePart.IdentityOf(key)) ? ImportStatus.Moved
            : !exists ? ImportStatus.Created
            : replaces ? ImportStatus.Replaced
            : ImportStatus.Exists;
    }

    /// <summary>Applies <see cref="GrainCommand.Imported"/>. The reply holds a <see cref="TransferReply"/> with the verdicts.</summary>
    public CommandReply Apply(GrainCommand command, ulong version)
    {
        var (batch, reply) = (ImportBatch.Parser.ParseFrom(command.Imported), new TransferReply());
        foreach (var grain in batch.Grains) reply.Verdicts.Add(Apply(command.Kind, grain, batch.Replaces, version));
        return new CommandReply { Version = version, PartReply = reply.ToByteString() };
    }

    ImportVerdict Apply(string kind, TransferGrain grain, bool replaces, ulong version)
    {
        if (grain.Verdict is { Status: ImportStatus.Rejected } invalid) return invalid;
        var key = GrainStatePart.KeyOf(kind, grain.Identity);
        var status = StatusOf(rows, range, key, replaces || grain.Step == ImportStep.Discard, out var before);
        if (status is ImportStatus.Moved or ImportStatus.Exists) return new ImportVerdict { Status = status };

        var staged = new StagedCollections(rows, collections, key, grain.Staging, version);
        if (grain.Step == ImportStep.Discard) staged.Discard();
        else if (staged.Check(grain) is { } conflict) return new ImportVerdict { Status = ImportStatus.Rejected, Message = conflict };
        else if (grain.Step == ImportStep.Stage) staged.Stage(grain);
        else
        {
            staged.Commit(grain);
            var after = new StoredGrain(grain.StateBytes, before.Epoch, version)
            {
                StateVersion = grain.StateVersion,
                Reminders = ReminderSet.Of(grain.Reminders),
            };
            EarliestDueMs = Math.Min(EarliestDueMs, set(key, before, after, grain.IndexValues));
        }

        return new ImportVerdict { Status = status, Message = grain.Verdict?.Message ?? "" };
    }
}
