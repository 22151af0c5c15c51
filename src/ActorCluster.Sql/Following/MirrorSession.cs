using System.Data.Common;
using ActorCluster.Calls;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Sql.Archives;
using ActorCluster.Sql.Databases;
using ActorCluster.Sql.Schema;
using ActorCluster.Sql.Values;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Sql.Following;

/// <summary>
/// The only writer of a database, for as long as its connection lasts. After a failure, only <see cref="TryRecordAsync"/> may be called.
/// Invariant: outside a transaction, the tables hold exactly the point that mirror_state names.
/// </summary>
sealed class MirrorSession(Database database, Archive archive, ValueFormats formats, IndexSetting[] indexes, TimeProvider time, ILogger logger)
{
    static readonly TimeSpan RetryInterval = TimeSpan.FromMinutes(1);

    /// <summary>A point that waits for readers keeps its rows, which can take long to write. It ends, because a reader may wait for it too.</summary>
    static readonly TimeSpan ReadersTimeout = TimeSpan.FromMinutes(1), ReadersInterval = TimeSpan.FromSeconds(1);

    readonly PointFinder _points = new(archive, time);
    readonly HashSet<(string Kind, string Note)> _loggedNotes = [];
    readonly HashSet<(string Index, string Reason)> _loggedIndexes = [];
    readonly ViewIndexes _indexes = new(database, indexes);
    readonly ViewWriter _views = new(database);
    Catalog _catalog = new(database);
    bool _hasCurrentIndexes;

    /// <summary>When this session last wrote rejected rows in vain, or null.</summary>
    long? _retried;

    /// <summary>The point that the tables hold, if this session has written it.</summary>
    MirrorPoint? _written;

    /// <summary>The erasures that came after the point that is being written. The newest point has none.</summary>
    ArchivedErasures _erasures = ArchivedErasures.None;

    /// <summary>The last point whose erasures are known to have left the database's files, and the last one for which they could not.</summary>
    ulong _purged, _unpurged;

    public MirrorState State { get; private set; } = null!;

    /// <summary>Gets why some views lack their new columns and since when, or null.</summary>
    public (string Reason, DateTimeOffset Since)? BlockedViews { get; private set; }

    /// <summary>Gets whether the database was written with other settings or in an earlier format, so that the next point replaces it.</summary>
    bool IsConverting => State.Point > 0 && State.Settings != formats.Fingerprint;

    public async Task OpenAsync(CancellationToken ct)
    {
        State = await MirrorState.OpenAsync(database, ct);
        await _catalog.LoadAsync(ct);

        // An idle cluster writes no point that would bring back a dropped view. A conversion must leave the views to its own transaction.
        if (IsConverting) return;
        await database.BeginAsync(ct);
        await _catalog.SaveAsync(ct);
        await UpdateViewsAsync(ct);
        await database.CommitAsync(ct);
    }

    /// <summary>Brings the tables to the last point at or before a time, or to the newest point.</summary>
    /// <param name="at">The time, or null.</param>
    /// <param name="progress">Receives the progress if all rows are written, or null.</param>
    /// <param name="isLast">Whether no further point follows, so that erasures cannot wait.</param>
    /// <param name="ct">Cancels the transaction.</param>
    public async Task SynchronizeAsync(DateTimeOffset? at, IProgress<BackupProgress>? progress, bool isLast, CancellationToken ct)
    {
        var beganMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        await database.KeepLockAsync(ct);
        var clusterId = await _points.ClusterIdAsync(ct);
        if (State.ClusterId.Length > 0 && State.ClusterId != clusterId)
        {
            throw new SqlMirrorException($"the database mirrors cluster {State.ClusterId}, but {archive.Place} belongs to cluster {clusterId}; "
                + "use an empty database or schema");
        }

        var applied = await _points.FindAsync((ulong)State.Point, State.PointHash, ct);
        var target = at is { } past ? await _points.AtAsync(past, ct) : await _points.NewestAsync(applied, ct);
        _erasures = at is null ? ArchivedErasures.None : await ArchivedErasures.ReadAsync(archive, target, isNewest: false, ct);
        var next = State with
        {
            ClusterId = clusterId,
            Point = (long)target.Number,

            // Tables that lack erased rows hold no point of the archive, so the next point replaces them.
            PointHash = MirrorPoint.HashOf(target) + (_erasures.IsEmpty ? "" : $"-{_erasures.LastPoint}"),
            Settings = formats.Fingerprint,
            PointMs = (long)target.TakenMs,
            CurrentMs = at is null ? beganMs : (long)target.TakenMs,
        };
        if (State.RejectedRows == 0) _retried = time.GetTimestamp();
        if (next.PointHash == State.PointHash && next.Settings == State.Settings)
        {
            await database.BeginAsync(ct);
            await next.SaveAsync(database, State, ct);
            await database.CommitAsync(ct);
            State = next;
        }
        else await MoveAsync(applied, target, next, progress, ct);
        if (_retried is not { } retried || time.GetElapsedTime(retried) >= RetryInterval) await RetryAsync(target, ct);
        await PurgeAsync(_erasures.IsEmpty ? target.ErasureMark : new ErasureMark { Version = _erasures.LastPoint }, isLast, ct);
        LogNewNotes();
        await CompleteViewsAsync(ct);
    }

    /// <summary>Gives views the columns that their readers have prevented so far, and then their indexes.</summary>
    public async Task CompleteViewsAsync(CancellationToken ct)
    {
        var reason = await _views.CompleteAsync(ct) is { } text ? Printable.Of(text) : null;
        if (reason is not null && reason != BlockedViews?.Reason) MirrorLog.ViewsBlocked(logger, reason);
        BlockedViews = reason is null ? null : (reason, BlockedViews?.Since ?? time.GetUtcNow());
        if (reason is null && !_hasCurrentIndexes) _hasCurrentIndexes = await _indexes.UpdateAsync(_catalog.Kinds, LogNoIndex, ct);
    }

    /// <summary>Waits, and keeps the lock meanwhile.</summary>
    public async Task IdleAsync(TimeSpan duration, CancellationToken ct)
    {
        for (; duration > Database.KeepLockInterval; duration -= Database.KeepLockInterval)
        {
            await Task.Delay(Database.KeepLockInterval, time, ct);
            await database.KeepLockAsync(ct);
        }

        await Task.Delay(duration, time, ct);
    }

    /// <summary>Rolls back, and stores an error for those who can see only the database.</summary>
    public async Task TryRecordAsync(string error, CancellationToken ct)
    {
        try
        {
            await database.RollBackAsync(ct);
            await database.BeginAsync(ct);
            await database.ExecuteAsync("UPDATE mirror_state SET error = $1", [StorableText.Of(error)], ct);
            await database.CommitAsync(ct);
        }
        catch (Exception e) when (e is DbException or InvalidOperationException or IOException)
        {
            MirrorLog.ErrorNotStored(logger, e.Message);
        }
    }

    async Task MoveAsync(ArchivePoint? applied, ArchivePoint target, MirrorState next, IProgress<BackupProgress>? progress, CancellationToken ct)
    {
        var to = await MirrorPoint.ReadAsync(archive, target, _erasures, _erasures.IsEmpty ? _written : null, ct);
        var whyAll = State.Point == 0 ? "the database is empty"
            : IsConverting ? "the database was written with other settings, or in an earlier format"
            : !_erasures.IsEmpty ? "later erasures apply to the point"
            : applied is null ? $"the archive no longer has point {State.Point}"
            : applied.Number > target.Number ? "the database has a later point"
            : null;
        if (whyAll is null)
        {
            try
            {
                await WriteAsync(_written ?? await MirrorPoint.ReadAsync(archive, applied!, _erasures, to, ct), to, next, progress: null, ct);
                return;
            }
            catch (BackupException e) when (LayerReader.IsDamage(e))
            {
                // The cluster replaces a damaged file with a new base. Loading that helps only if the file was one of the earlier point alone.
                if (await LayerGroup.FindDamageAsync(archive.Place.ReadAsync, target.Layers(), ct) is [var damage, ..])
                    throw new BackupException(damage.Problem, e);
                whyAll = e.Message;
                await database.RollBackAsync(ct);
                _catalog = new Catalog(database);
                await _catalog.LoadAsync(ct);
            }
        }

        MirrorLog.Loading(logger, next.Point, whyAll);
        var rows = await WriteAsync(from: null, to, next, progress, ct);
        MirrorLog.Loaded(logger, next.Point, BackupPoint.Format(target.TakenMs), rows);
    }

    async Task PurgeAsync(ErasureMark? mark, bool isLast, CancellationToken ct)
    {
        if (mark is null || mark.Version <= _purged) return;
        _purged = await database.PurgedPointAsync(ct);
        if (!(isLast ? mark.Version > _purged : ErasureRules.IsDue(mark, _purged, time.GetUtcNow()))) return;
        if (await database.TryPurgeAsync(mark.Version, ct) || _unpurged == mark.Version) return;
        _unpurged = mark.Version;
        MirrorLog.NotPurged(logger);
    }

    /// <summary>Writes rejected rows again for as long as that helps, because nothing shows when a user has removed their cause.</summary>
    async Task RetryAsync(ArchivePoint target, CancellationToken ct)
    {
        for (var before = long.MaxValue; State.RejectedRows > 0 && State.RejectedRows < before;)
        {
            before = State.RejectedRows;
            var point = _written ?? await MirrorPoint.ReadAsync(archive, target, _erasures, known: null, ct);
            await CommitAsync(writer => writer.RetryAsync(point, ct), point, State, ct);
        }

        _retried = time.GetTimestamp();
    }

    async Task<long> WriteAsync(MirrorPoint? from, MirrorPoint to, MirrorState next, IProgress<BackupProgress>? progress, CancellationToken ct)
    {
        var changes = await CommitAsync(writer => writer.WriteAsync(from, to, progress, ct), to, next, ct);
        MirrorLog.Applied(logger, next.Point, changes);
        return changes;
    }

    async Task<long> CommitAsync(Func<PointWriter, Task> write, MirrorPoint to, MirrorState next, CancellationToken ct)
    {
        await database.BeginAsync(ct);
        var writer = new PointWriter(database, _catalog, formats);
        await write(writer);
        var hyphenated = await _catalog.SaveAsync(ct);
        await (IsConverting ? ConvertViewsAsync(ct) : UpdateViewsAsync(ct));
        next = next with { RejectedRows = (long)(await database.QueryAsync("SELECT count(*) FROM mirror_rejected", [], ct))[0][0] };
        await next.SaveAsync(database, State, ct);
        await database.CommitAsync(ct);
        if (next.RejectedRows > State.RejectedRows) MirrorLog.Rejected(logger, next.RejectedRows);
        foreach (var (view, dependents) in hyphenated)
            MirrorLog.Hyphenated(logger, view.Name, Printable.Of(string.Join(", ", dependents.Select(each => each.Name).DefaultIfEmpty("none"))));
        (State, _written, _hasCurrentIndexes) = (next, to, false);
        return writer.Changes;
    }

    /// <exception cref="SqlMirrorException">A user's view would no longer work.</exception>
    async Task ConvertViewsAsync(CancellationToken ct)
    {
        var before = await database.FindBrokenViewsAsync(ct);
        await UpdateViewsAsync(ct);
        var broken = (await database.FindBrokenViewsAsync(ct)).Where(view => !before.ContainsKey(view.Key)).ToList();
        if (broken.Count == 0) return;
        throw new SqlMirrorException(
            $"new columns of the mirror would break these views: {string.Join("; ", broken.Select(view => $"{view.Key} ({view.Value})"))}. "
            + "Nothing was changed. Name each column that they select together with its table, or drop them");
    }

    /// <exception cref="TimeoutException">Readers keep a view locked that would misread the point.</exception>
    async Task UpdateViewsAsync(CancellationToken ct)
    {
        var began = time.GetTimestamp();
        for (string? logged = null; await _views.TryUpdateAsync(_catalog.Kinds, ct) is { } reason; logged = reason)
        {
            if (time.GetElapsedTime(began) >= ReadersTimeout) throw new TimeoutException(reason);
            if (reason != logged) MirrorLog.PointBlocked(logger, Printable.Of(reason));
            await Task.Delay(ReadersInterval, time, ct);
            await database.KeepLockAsync(ct);
        }
    }

    void LogNoIndex(string index, string reason)
    {
        if (_loggedIndexes.Add((index, reason))) MirrorLog.NoIndex(logger, Printable.Of(index), Printable.Of(reason));
    }

    void LogNewNotes()
    {
        foreach (var kind in _catalog.Kinds)
        {
            foreach (var note in kind.Notes.Where(note => _loggedNotes.Add((kind.Kind, note)))) MirrorLog.Note(logger, Printable.Of(kind.Kind), note);
        }
    }
}
