using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Keyspace.Statistics;
using ActorCluster.Protocol.Figures;

namespace ActorCluster.Grains.Features.Statistics;

/// <summary>Adds up the grains or the reminders of some partitions by kind, and ranks them. It runs no application code.</summary>
/// <param name="nowMs">The current time, in milliseconds since 1970.</param>
/// <param name="maxBytes">The most that is read of one partition.</param>
sealed class Survey(ulong nowMs, long maxBytes = Survey.DefaultMaxBytes)
{
    /// <summary>The length of a ranking.</summary>
    public const int Top = 10;

    /// <summary>A reminder that is less late than this is simply being delivered.</summary>
    public const ulong OverdueAfterMs = 5_000;

    const ulong DueWithinMs = 3_600_000;
    const long DefaultMaxBytes = 512L * 1024 * 1024;
    const int RowOverheadBytes = 64;

    readonly Dictionary<string, KindTotals> _totals = new(StringComparer.Ordinal);
    readonly Dictionary<string, List<(double Rank, RankedGrain Grain)>> _rankings = new(StringComparer.Ordinal);

    /// <summary>Adds the grains of a partition. Returns false if it has more than can be read.</summary>
    public bool AddSizes(IRowReader rows, HashRange range)
    {
        var left = maxBytes;
        foreach (var row in rows.Read(GrainRows.AllGrains.From, GrainRows.AllGrains.To))
        {
            if ((left -= RowOverheadBytes + row.Value.Length) < 0) return false;
            var key = GrainRows.KeyOf(row.Key);
            var (kind, identity) = (GrainStatePart.KindOf(key), GrainStatePart.IdentityOf(key));
            if (!range.Contains(identity)) continue;
            var (totals, bytes) = (_totals.At(kind), GrainRows.GrainOf(row.Value).State.Length);
            totals.Count++;
            totals.Bytes += (ulong)bytes;
            Rank(kind, identity, "", bytes, rank: -bytes);
        }

        foreach (var (kind, identity, bytes) in CollectionChunks.Sizes(rows, left))
        {
            left -= bytes;
            if (!range.Contains(identity) || !rows.TryGet(GrainRows.Of(GrainStatePart.KeyOf(kind, identity)), out var row)) continue;
            _totals.At(kind).Bytes += (ulong)bytes;
            var total = bytes + GrainRows.GrainOf(row).State.Length;
            _rankings.At(kind).RemoveAll(entry => entry.Grain.Identity == identity);
            Rank(kind, identity, "", total, rank: -total);
        }

        return left >= 0;
    }

    /// <summary>Adds the reminders of a partition, earliest first. Returns false if it has more than can be read.</summary>
    public bool AddReminders(IRowReader rows, HashRange range)
    {
        var (left, (from, to)) = (maxBytes, GrainRows.TicksFrom(0));
        foreach (var row in rows.Read(from, to))
        {
            if ((left -= RowOverheadBytes + row.Key.Length) < 0) return false;
            var tick = GrainRows.TickOf(row.Key);
            var (kind, identity) = (GrainStatePart.KindOf(tick.Grain), GrainStatePart.IdentityOf(tick.Grain));
            if (!range.Contains(identity)) continue;
            var totals = _totals.At(kind);
            totals.Count++;
            if (tick.DueMs + OverdueAfterMs < nowMs) totals.Overdue++;
            else if (tick.DueMs <= nowMs + DueWithinMs) totals.Due++;
            Rank(kind, identity, tick.Name, tick.DueMs, rank: tick.DueMs);
        }

        return true;
    }

    /// <summary>Returns the totals of some kinds, and their common ranking.</summary>
    public SurveyReport Report(Func<string, bool> includesKind) => new()
    {
        UnixMs = nowMs,
        Kinds = { _totals.Where(kind => includesKind(kind.Key)).ToDictionary() },
        Top = { _rankings.Where(kind => includesKind(kind.Key)).SelectMany(kind => kind.Value).OrderBy(e => e.Rank).Take(Top).Select(e => e.Grain) },
    };

    /// <summary>Keeps a kind's entries with the lowest ranks, in order.</summary>
    void Rank(string kind, string identity, string reminder, double value, double rank)
    {
        var ranking = _rankings.At(kind);
        var at = ranking.Count;
        while (at > 0 && ranking[at - 1].Rank > rank) at--;
        if (at == Top) return;
        ranking.Insert(at, (rank, new RankedGrain { Kind = kind, Identity = identity, Reminder = reminder, Value = value }));
        if (ranking.Count > Top) ranking.RemoveAt(Top);
    }
}
