using System.Data.Common;
using System.Diagnostics.Metrics;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol;
using ActorCluster.Sql.Archives;
using ActorCluster.Sql.Databases;
using ActorCluster.Sql.Following;
using ActorCluster.Sql.Schema;
using ActorCluster.Sql.Values;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.Sql;

/// <summary>
/// Keeps a copy of a cluster's grains in SQLite or PostgreSQL. It only reads the continuous backup, and applies each point in one transaction.
/// It runs one operation at a time, and any thread may read its <see cref="Status"/>.
/// </summary>
public sealed class SqlMirror : IDisposable
{
    static readonly TimeSpan LongestInterval = TimeSpan.FromDays(1);

    /// <summary>The delay after a failure doubles this many times, because an attempt can read the whole archive before it fails.</summary>
    const int MaxDoublings = 5;

    readonly Archive _archive;
    readonly IDisposable? _ownedPlace;
    readonly DatabaseAddress _address;
    readonly ValueFormats _formats;
    readonly IndexSetting[] _indexes;
    readonly TimeSpan _pollInterval;
    readonly TimeSpan _maxLag;
    readonly ILogger _logger;
    readonly TimeProvider _time;
    readonly DateTimeOffset _created;
    readonly Meter _meter;
    volatile Observation _last = new(null, IsWaiting: false, Error: null);

    /// <summary>Validates the settings and reads the key file, without any other I/O.</summary>
    /// <param name="options">The settings.</param>
    /// <param name="logger">Receives loads, failures, and all that is left out of a kind.</param>
    /// <param name="place">The archive, instead of <see cref="SqlMirrorOptions.From"/>. The caller disposes it.</param>
    /// <param name="time">The clock, or null for the system's.</param>
    /// <exception cref="SqlMirrorException">A setting is invalid.</exception>
    public SqlMirror(SqlMirrorOptions options, ILogger? logger = null, IArchivePlace? place = null, TimeProvider? time = null)
    {
        if (options.PollInterval <= TimeSpan.Zero || options.PollInterval > LongestInterval || options.MaxLag <= options.PollInterval)
        {
            throw new SqlMirrorException(
                $"PollInterval is {options.PollInterval}; it must be above 0, at most a day, and below MaxLag ({options.MaxLag})");
        }

        (_pollInterval, _maxLag) = (options.PollInterval, options.MaxLag);
        _address = DatabaseAddress.Of(options);
        _indexes = [.. options.Indexes.Select(IndexSetting.Parse)];
        _formats = new ValueFormats(options);
        _archive = new Archive(WithKey(place ?? Open(options.From), options.BackupKey));
        _ownedPlace = place is null ? _archive.Place as IDisposable : null;
        _logger = logger ?? NullLogger.Instance;
        _time = time ?? TimeProvider.System;
        _created = _time.GetUtcNow();
        _meter = new Meter("ActorCluster.Sql");
        KeyValuePair<string, object?>[] tags = [new("database", _address.ToString())];
        _meter.CreateObservableGauge(
            "actorcluster.mirror.lag", () => new Measurement<double>(Status.Lag.TotalSeconds, tags), "s",
            "Time since a SQL mirror last held the newest point of the backup, by `database`");
        _meter.CreateObservableGauge(
            "actorcluster.mirror.rejected", () => new Measurement<long>(Status.RejectedRows, tags), "{row}",
            "Rows that a SQL mirror cannot read or store, by `database`");
    }

    /// <summary>Gets the point, the lag and any problem.</summary>
    public SqlMirrorStatus Status
    {
        get
        {
            var (state, isWaiting, error, blockedViews) = _last;
            var currentAt = state is { CurrentMs: > 0 } ? Times.Of((ulong)state.CurrentMs) : _created;
            var lag = TimeSpan.FromTicks(Math.Max(0, (_time.GetUtcNow() - currentAt).Ticks));
            var blocked = _time.GetUtcNow() - blockedViews?.Since > _maxLag ? blockedViews?.Reason : null;
            return new SqlMirrorStatus
            {
                Point = state?.Point ?? 0,
                PointTime = state is { Point: > 0 } ? Times.Of((ulong)state.PointMs) : null,
                Lag = lag,
                RejectedRows = state?.RejectedRows ?? 0,
                IsWaiting = isWaiting,
                Problem = error ?? (lag > _maxLag ? $"the mirror has not held the newest point for {(long)lag.TotalSeconds} s" : blocked),
            };
        }
    }

    /// <summary>
    /// Follows the archive until it is canceled. It waits while another follower writes to the database, and retries after an outage or damage.
    /// </summary>
    /// <param name="progress">Receives the progress whenever all rows are written, or null.</param>
    /// <param name="ct">Stops the mirror.</param>
    /// <exception cref="SqlMirrorException">
    /// The database mirrors another cluster, has a user's table or view that is in the way, or is in a folder that does not exist.
    /// </exception>
    public async Task RunAsync(IProgress<BackupProgress>? progress, CancellationToken ct)
    {
        MirrorLog.Following(_logger, $"{_archive.Place}", _address.ToString());
        for (var failures = 0; ;)
        {
            try
            {
                // SQLite has no asynchronous I/O, so it must not run on the caller's thread.
                var wasWaiting = _last.IsWaiting;
                await Task.Run(() => WriteAsync(FollowAsync, ct), ct);
                if (!wasWaiting) MirrorLog.Waiting(_logger, _address.ToString());
                failures = 0;
            }
            catch (Exception e)
            {
                // A canceled statement can fail with any error.
                ct.ThrowIfCancellationRequested();
                var error = Describe(e);
                if (e is not SqlMirrorException && error != _last.Error) MirrorLog.Failed(_logger, error);
                _last = _last with { IsWaiting = false, Error = error };
                if (e is SqlMirrorException) throw;
                failures = Math.Min(failures + 1, MaxDoublings);
            }

            await Task.Delay(_pollInterval * (1 << failures), _time, ct);

            async Task FollowAsync(MirrorSession session)
            {
                while (true)
                {
                    await session.SynchronizeAsync(at: null, progress, isLast: false, ct);
                    if (_last.Error is not null) MirrorLog.Recovered(_logger, session.State.Point);
                    _last = new(session.State, IsWaiting: false, Error: null, session.BlockedViews);
                    failures = 0;
                    await session.IdleAsync(_pollInterval, ct);
                }
            }
        }
    }

    /// <summary>Writes one point, and returns the status after that. A failure leaves the tables as they were.</summary>
    /// <param name="at">Selects the last point at or before this time. Null selects the newest one.</param>
    /// <param name="progress">Receives the progress if all rows are written, or null.</param>
    /// <param name="ct">Cancels the copy.</param>
    /// <exception cref="BackupException">The archive has no such point, or it is damaged.</exception>
    /// <exception cref="SqlMirrorException">The database has failed, has a follower, or cannot be used for this archive.</exception>
    public async Task<SqlMirrorStatus> CopyAsync(DateTimeOffset? at, IProgress<BackupProgress>? progress, CancellationToken ct)
    {
        try
        {
            if (await Task.Run(() => WriteAsync(CopyPointAsync, ct), ct)) return Status;
        }
        catch (Exception e) when (e is DbException or OutOfMemoryException or TimeoutException)
        {
            throw new SqlMirrorException(Describe(e));
        }

        throw new SqlMirrorException($"a follower writes to {_address}; copy the point into another database");

        async Task CopyPointAsync(MirrorSession session)
        {
            await session.SynchronizeAsync(at, progress, isLast: true, ct);
            while (session.BlockedViews is not null)
            {
                await session.IdleAsync(_pollInterval, ct);
                await session.CompleteViewsAsync(ct);
            }

            _last = new(session.State, IsWaiting: false, Error: null);
        }
    }

    /// <summary>Removes the metrics, and closes the connections to the archive.</summary>
    public void Dispose()
    {
        _meter.Dispose();
        _ownedPlace?.Dispose();
    }

    static IArchivePlace Open(string location)
    {
        if (string.IsNullOrWhiteSpace(location)) throw new SqlMirrorException("From is empty; set it to the cluster's BackupTo");
        try
        {
            return CloudPlaces.IsCloud(location) ? CloudPlaces.Open(location, Environment.GetEnvironmentVariable) : new BackupFolder(location);
        }
        catch (ArgumentException e)
        {
            throw new SqlMirrorException($"From is invalid: {e.Message}");
        }
    }

    static IArchivePlace WithKey(IArchivePlace place, string? keyFile)
    {
        try
        {
            return string.IsNullOrEmpty(keyFile) ? place : place.WithKey(keyFile);
        }
        catch (BackupException e)
        {
            throw new SqlMirrorException(e.Message);
        }
    }

    /// <returns>False if another follower writes to the database.</returns>
    async Task<bool> WriteAsync(Func<MirrorSession, Task> write, CancellationToken ct)
    {
        await using var database = _address.Create();

        // A mistyped location must leave no files. An existing database is opened first, so that it records the error.
        if (database.WouldCreateFiles) await new PointFinder(_archive, _time).ClusterIdAsync(ct);
        if (!await database.TryOpenAsync(ct))
        {
            // The holder of the lock may have stalled, so the lag is that of the database.
            _last = new(await MirrorState.PeekAsync(database, ct), IsWaiting: true, Error: null);
            return false;
        }

        var session = new MirrorSession(database, _archive, _formats, _indexes, _time, _logger);
        await session.OpenAsync(ct);
        _last = _last with { State = session.State, IsWaiting = false };
        try
        {
            await write(session);
            return true;
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            await session.TryRecordAsync(Describe(e), ct);
            throw;
        }
    }

    string Describe(Exception error) => Printable.Of(error switch
    {
        SqlMirrorException or BackupException or TimeoutException => error.Message,
        DbException { InnerException: AggregateException hosts } =>
            $"{_address}: no host is suitable: {string.Join("; ", hosts.InnerExceptions.Select(host => host.GetBaseException().Message))}",
        DbException { InnerException: { } cause } => $"{_address}: {error.Message}: {cause.Message}",
        DbException => $"{_address}: {error.Message}",
        OutOfMemoryException => $"the mirror ran out of memory with a heap limit of {GC.GetGCMemoryInfo().TotalAvailableMemoryBytes >> 20} MiB; "
            + "raise the memory limit of its container or DOTNET_GCHeapHardLimit (256 MiB suffice for a million grains of 1 KB)",
        _ => $"{error.GetType().Name}: {error.Message}",
    });

    sealed record Observation(MirrorState? State, bool IsWaiting, string? Error, (string Reason, DateTimeOffset Since)? BlockedViews = null);
}
