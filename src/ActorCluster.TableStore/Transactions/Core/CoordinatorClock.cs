using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;

namespace ActorCluster.TableStore.Transactions;

/// <summary>
/// The clock by which a transaction coordinator expires its decisions. Each partition has its own. A merge continues the clock that is ahead;
/// transactions from the other partition are measured with an offset for as long as any may exist, because they would otherwise expire early.
/// </summary>
static class CoordinatorClock
{
    /// <summary>
    /// How long the offset applies. By then, every transaction created before the merge has expired (<c>TransactionIdSource</c>: 11 minutes, plus 20
    /// seconds of caching).
    /// </summary>
    const ulong SlowerForMs = 15 * 60_000;

    public static HomeClock Read(IRowReader rows) => rows.TryGet(RowSpaces.HomeClock, out var row)
        ? HomeClock.Parser.ParseFrom(row)
        : new HomeClock();

    /// <summary>Returns the clock value that applies to a transaction.</summary>
    public static ulong Of(HomeClock clock, TransactionId transaction)
    {
        var now = clock.PassedMs;
        foreach (var slower in clock.Slower.AsSpan())
            if (new HashRange(slower.FirstHash, slower.LastHash).Contains(TableKeys.RouteOf(transaction.Home))) now -= slower.ByMs;
        return now;
    }

    /// <summary>Advances the clock.</summary>
    public static void Pass(HomeClock clock, ulong ms)
    {
        clock.PassedMs += ms;
        while (clock.Slower.Count > 0 && clock.Slower[0].UntilMs <= clock.PassedMs) clock.Slower.RemoveAt(0);
    }

    /// <summary>Returns the clock of a merged partition.</summary>
    public static HomeClock Unite(IRowReader lower, HashRange lowerRange, IRowReader upper, HashRange upperRange)
    {
        var (faster, slower, range) = (Read(lower), Read(upper), upperRange);
        if (faster.PassedMs < slower.PassedMs) (faster, slower, range) = (slower, faster, lowerRange);
        var by = faster.PassedMs - slower.PassedMs;
        var united = new HomeClock { TimeMs = Math.Max(faster.TimeMs, slower.TimeMs), PassedMs = faster.PassedMs };
        var all = Within(slower, range, by).Concat(Within(faster, range == upperRange ? lowerRange : upperRange, 0));
        if (by > 0)
            all = all.Append(new SlowerHome { FirstHash = range.First, LastHash = range.Last, ByMs = by, UntilMs = faster.PassedMs + SlowerForMs });
        united.Slower.AddRange(all.OrderBy(s => s.UntilMs));
        return united;
    }

    /// <summary>Clips the offsets to a range, because hashes that were split off since then belong to another partition.</summary>
    static IEnumerable<SlowerHome> Within(HomeClock clock, HashRange range, ulong by) => clock.Slower
        .Where(s => s.FirstHash <= range.Last && s.LastHash >= range.First)
        .Select(s =>
            new SlowerHome
            {
                FirstHash = Math.Max(s.FirstHash, range.First),
                LastHash = Math.Min(s.LastHash, range.Last),
                ByMs = s.ByMs,
                UntilMs = s.UntilMs + by,
            });
}
