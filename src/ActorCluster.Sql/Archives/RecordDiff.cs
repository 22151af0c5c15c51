using System.Runtime.CompilerServices;
using ActorCluster.Protocol.Backup;

namespace ActorCluster.Sql.Archives;

/// <summary>Compares two sorted sequences of records in constant memory.</summary>
static class RecordDiff
{
    /// <summary>Returns the later records that the earlier sequence lacks or that differ from it.</summary>
    /// <param name="earlier">The records that have been applied.</param>
    /// <param name="later">The records to apply.</param>
    /// <param name="areComplete">Whether both are whole states, so that a key that only the earlier one has was deleted.</param>
    /// <param name="ct">Cancels the enumeration.</param>
    public static async IAsyncEnumerable<ArchiveRecord> OfAsync(
        IAsyncEnumerable<ArchiveRecord> earlier, IAsyncEnumerable<ArchiveRecord> later, bool areComplete,
        [EnumeratorCancellation] CancellationToken ct)
    {
        await using var before = earlier.GetAsyncEnumerator(ct);
        await using var after = later.GetAsyncEnumerator(ct);
        var hasBefore = await before.MoveNextAsync();
        var hasAfter = await after.MoveNextAsync();
        while (hasAfter || (hasBefore && areComplete))
        {
            var order = !hasBefore ? 1 : !hasAfter ? -1 : ArchiveRecord.KeyOrder.Compare(before.Current.Key, after.Current.Key);
            if (order < 0 && areComplete) yield return new ArchiveRecord(before.Current.Key, null);
            if (order > 0 || (order == 0 && !AreSame(before.Current, after.Current))) yield return after.Current;
            if (order <= 0) hasBefore = await before.MoveNextAsync();
            if (order >= 0) hasAfter = await after.MoveNextAsync();
        }
    }

    static bool AreSame(ArchiveRecord one, ArchiveRecord other) => one.DropsPrefix == other.DropsPrefix && Equals(one.Value, other.Value);
}
