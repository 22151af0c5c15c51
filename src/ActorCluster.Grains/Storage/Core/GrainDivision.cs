using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>
/// Derives the rows of a split-off partition from those of its parent. The other half's grains, with their collections, reminders and index entries,
/// stay as leftovers, as they do in the parent. Messages, dead letters and locks would have effects, so they are replaced.
/// </summary>
static class GrainDivision
{
    /// <param name="before">The parent's rows before the split.</param>
    /// <param name="gone">The hashes of the new partition.</param>
    /// <param name="outbox">The outbox of the new partition.</param>
    public static RowPatch PatchOf(IRowReader before, HashRange gone, OutboxView outbox) => new(
        [GrainRows.AllMessages, GrainRows.AllChannels, ([GrainRows.DeadLetters], [GrainRows.DeadLetters + 1]), GrainLocks.AllRows],
        outbox.Rows.Concat(Letters(before, gone)).Concat(GrainLocks.Read(before)
            .Where(locked => gone.Contains(locked.Turn.Identity)).Select(locked => new Row(GrainLocks.RowOf(locked), locked.ToByteString()))));

    static IEnumerable<Row> Letters(IRowReader before, HashRange gone)
    {
        var totals = new DeadLetterTotals { LastNumber = DeadLetterQueue.TotalsOf(before).LastNumber };
        foreach (var letter in DeadLetterQueue.Read(before, gone))
        {
            var value = DeadLetterQueue.ValueOf(letter);
            totals = DeadLetterQueue.With(totals, value);
            yield return new Row(GrainRows.Of(DeadLetterQueue.IdOf(letter)), value);
        }

        if (totals.LastNumber > 0) yield return new Row(GrainRows.DeadLetterTotals, totals.ToByteString());
    }
}
