using System.Data.Common;
using ActorCluster.Sql.Databases;
using ActorCluster.Sql.Schema;
using ActorCluster.Sql.Values;

namespace ActorCluster.Sql.Following;

/// <summary>Changes to rows, which are written together. All deletions precede all insertions.</summary>
sealed class RowBatch
{
    const int MaxBytes = 2 * 1024 * 1024;

    /// <summary>The approximate size of the objects of a row or a range.</summary>
    const int OverheadBytes = 256;

    readonly Dictionary<(MirroredKind Kind, bool IsEntries), TableChanges> _tables = [];
    long _bytes;

    public bool IsFull => _bytes >= MaxBytes;

    public void Delete(MirroredKind kind, RowRange range)
    {
        Of(kind, isEntries: range.From.Length > 0).Deleted.Add(range);
        _bytes += OverheadBytes + (2 * range.Identity.Length) + range.To.Length;
    }

    /// <param name="kind">The kind.</param>
    /// <param name="row">The row.</param>
    /// <param name="problem">Why the row has no value and is only recorded as rejected, or null.</param>
    public void Insert(MirroredKind kind, Row row, string? problem)
    {
        var table = Of(kind, row is EntryRow);
        if (problem is null) table.Inserted.Add(row);
        else table.Rejected.Add((row, problem));
        _bytes += OverheadBytes + (2 * row.Identity.Length) + (3 * row.EntryId.Length) + row.Json.Length + (2 * (problem?.Length ?? 0));
    }

    /// <param name="database">The database, which is in a transaction.</param>
    /// <param name="catalog">Creates missing tables.</param>
    /// <param name="ct">Cancels the writes.</param>
    public async Task WriteAsync(Database database, Catalog catalog, CancellationToken ct)
    {
        foreach (var ((kind, isEntries), changes) in _tables)
        {
            var table = isEntries ? kind.Entries : kind.Grains;
            if (changes.Deleted.Count > 0)
            {
                if (isEntries ? kind.HasEntries : kind.HasGrains) await database.DeleteAsync(table, changes.Deleted, isEntries, kind: null, ct);
                await ForgetRejectionsAsync(database, kind, changes.Deleted, ct);
            }

            if (changes.Inserted.Count + changes.Rejected.Count > 0) await catalog.EnsureTableAsync(kind, isEntries, ct);
            if (changes.Inserted.Count > 0) await InsertAsync(database, table, changes.Inserted.ToArray(), changes.Rejected, ct);
            foreach (var (row, problem) in changes.Rejected)
            {
                var entry = row as EntryRow;
                await database.ExecuteAsync(
                    "INSERT INTO mirror_rejected VALUES ($1, $2, nullif($3, ''), nullif($4, ''), $5, $6)",
                    [kind.Kind, row.Identity, entry?.Collection ?? "", entry?.Key ?? "", StorableText.Of(problem), row.EntryId], ct);
            }
        }
    }

    /// <summary>The table has no index and is nearly always empty, so one scan finds the few ranges that need a statement.</summary>
    static async Task ForgetRejectionsAsync(Database database, MirroredKind kind, List<RowRange> ranges, CancellationToken ct)
    {
        var identities = await database.FindRejectedAsync(kind.Kind, [.. ranges.Select(range => range.Identity).Distinct()], ct);
        var affected = ranges.FindAll(range => identities.Contains(range.Identity));
        if (affected.Count > 0) await database.DeleteAsync("mirror_rejected", affected, hasEntryIds: true, kind.Kind, ct);
    }

    /// <summary>Inserts rows. If the database rejects one, it halves them until it has found that one.</summary>
    static async Task InsertAsync(Database database, string table, ArraySegment<Row> rows, List<(Row, string)> rejected, CancellationToken ct)
    {
        string? problem = null;
        await database.ExecuteAsync("SAVEPOINT batch", [], ct);
        try
        {
            await database.InsertAsync(table, rows, ct);
        }
        catch (DbException e) when ((problem = database.RejectionOf(e)) is not null)
        {
            await database.ExecuteAsync("ROLLBACK TO batch", [], ct);
        }

        await database.ExecuteAsync("RELEASE batch", [], ct);
        if (problem is null) return;
        if (rows.Count == 1)
        {
            rejected.Add((rows[0], problem));
            return;
        }

        await InsertAsync(database, table, rows[..(rows.Count / 2)], rejected, ct);
        await InsertAsync(database, table, rows[(rows.Count / 2)..], rejected, ct);
    }

    TableChanges Of(MirroredKind kind, bool isEntries) =>
        _tables.TryGetValue((kind, isEntries), out var changes) ? changes : _tables[(kind, isEntries)] = new([], [], []);

    sealed record TableChanges(List<RowRange> Deleted, List<Row> Inserted, List<(Row Row, string Problem)> Rejected);
}
