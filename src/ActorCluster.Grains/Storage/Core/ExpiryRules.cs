using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Grains.Storage;

/// <summary>
/// Decides which grains are marked as idle and which are deleted. The mark is replicated, but the time to live is not, so a changed setting applies
/// to all grains immediately. Invariant: no call has succeeded since a grain's mark was applied. A write or an activation removes the mark, and no
/// read of a marked grain is confirmed.
/// </summary>
static class ExpiryRules
{
    const int GrainsPerEntry = 256;
    const int RowsPerStep = 4_096;

    /// <summary>The size of the rows that one step reads. Every replica rewrites the rows that the step marks.</summary>
    const int BytesPerStep = 4 * 1024 * 1024;

    /// <summary>Reads some grains of a kind and returns what to propose. The caller removes the active grains from the idle ones.</summary>
    /// <param name="rows">The partition's rows.</param>
    /// <param name="kind">The kind.</param>
    /// <param name="from">The position that the previous step returned, or null to start.</param>
    /// <param name="idleBeforeMs">The time at or before which an expired grain became idle.</param>
    /// <param name="partitionMs">The partition's time.</param>
    /// <returns>The command, and the position of the next step, which is null after the last grain.</returns>
    public static (ExpiryCommand Command, byte[]? Next) Scan(
        IRowReader rows, string kind, byte[]? from, ulong idleBeforeMs, ulong partitionMs = ulong.MaxValue)
    {
        var prefix = GrainRows.Of(GrainStatePart.KeyOf(kind, ""));
        var (command, count, bytes) = (new ExpiryCommand { IdleBeforeMs = idleBeforeMs }, 0, 0);
        foreach (var row in rows.Read(from ?? prefix, CollectionKeys.EndOf(prefix)))
        {
            if (count++ == RowsPerStep || bytes >= BytesPerStep || CountOf(command) == GrainsPerEntry)
                return (command, row.Key);
            bytes += row.Value.Length;
            var grain = GrainRows.GrainOf(row.Value);
            var list = CanBeMarked(grain) ? command.Idle : HasExpired(grain, idleBeforeMs) ? command.Expired : null;
            if (grain.IdleSinceMs > partitionMs) list = command.Used; // The time was set back, so the grain needs a new mark.
            list?.Add(OrderedText.Read(row.Key.AsSpan(prefix.Length)));
        }

        return (command, null);
    }

    /// <summary>Applies a command. It checks each grain again, because the grain may have been used since the leader read it.</summary>
    /// <returns>A reply whose number counts the deleted grains.</returns>
    public static CommandReply Apply(GrainStatePart grains, string kind, ExpiryCommand command, in Keyspace.ApplyContext context)
    {
        var reply = new CommandReply();
        foreach (var identity in command.Used) grains.SetIdleSince(kind, identity, 0);
        if (grains.AreEffectsHeld) return reply; // A restore is still writing the grains.
        if (command.TopicsExpire) grains.TopicExpiry.Set();
        foreach (var identity in command.Idle)
            if (CanBeMarked(grains.Find(kind, identity))) grains.SetIdleSince(kind, identity, context.TimeMs);
        foreach (var identity in command.Expired)
        {
            if (!HasExpired(grains.Find(kind, identity), command.IdleBeforeMs)) continue;
            var delete = new GrainCommand { Kind = kind, Identity = identity, Repair = new(), Effects = new() { DeleteState = true } };
            if (grains.Apply(delete, context).Failure is null) reply.Number++;
        }

        return reply;
    }

    public static int CountOf(ExpiryCommand command) => command.Idle.Count + command.Expired.Count + command.Used.Count;

    /// <summary>A committed reminder must fire (guarantee G10), so its grain is not idle.</summary>
    static bool CanBeMarked(in StoredGrain grain) => grain is { IdleSinceMs: 0, Reminders.Count: 0 };

    static bool HasExpired(in StoredGrain grain, ulong idleBeforeMs) =>
        grain is { IdleSinceMs: > 0, Reminders.Count: 0 } && grain.IdleSinceMs <= idleBeforeMs;
}
