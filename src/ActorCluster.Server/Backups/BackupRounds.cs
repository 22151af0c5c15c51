using ActorCluster.Client.Backups;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Links;
using Microsoft.Extensions.Logging;

namespace ActorCluster;

/// <summary>Writes, verifies and expires the points of the continuous backup during one leadership, and reports to all members.</summary>
sealed partial class BackupRounds : IAsyncDisposable
{
    /// <summary>A round that has transferred nothing for this long is aborted, because the location may never respond.</summary>
    static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(5);

    static readonly TimeSpan LongestRetentionInterval = TimeSpan.FromHours(1);

    readonly BackupServices _services;
    readonly ActorClusterOptions _options;
    readonly TimeProvider _time;
    readonly ILogger _logger;
    readonly ArchiveWriter _writer;
    readonly ArchiveVerifier _verifier;
    readonly ArchiveRetention _retention;
    readonly CancellationTokenSource _stop;
    readonly Lock _reporting = new();
    Task _verifying = Task.CompletedTask;
    Task _expiring = Task.CompletedTask;
    long? _retentionBegan;
    TimeSpan _roundTime;
    string? _error;
    volatile string? _verificationError;
    volatile string? _retentionError;
    volatile ArchivePoint? _oldest;

    public BackupRounds(BackupServices services, CancellationToken stop)
    {
        (_services, _options, _time, _logger) = (services, services.Options, services.Caller.Time, services.Logger);
        _stop = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var clusterId = services.Member.Membership.ClusterId;
        _writer = new ArchiveWriter(services.Archive, services.Caller, clusterId, _options.BackupRetention)
        {
            ShortestGap = BackupPoint.LongestGap + _options.BackupInterval,
            Versions = services.Versions,
            SchemasAfter = services.SchemasAfter,
            Tokens = () => _options.BackupTokens ? services.State.Members.Access ?? new() : null,
        };
        _verifier = new ArchiveVerifier(services.Archive, _writer, _time) { Found = ReportDamage };
        _retention = new ArchiveRetention(services.Archive, clusterId, _options.BackupRetention);
    }

    public async Task RunAsync()
    {
        var began = _time.GetTimestamp();
        using var stalled = new CancellationTokenSource(StallTimeout, _time);
        using var round = CancellationTokenSource.CreateLinkedTokenSource(stalled.Token, _stop.Token);
        _writer.Progress = () => stalled.CancelAfter(StallTimeout);
        var error = await _services.TryAsync(_ => WritePointAsync(round.Token), _stop.Token);
        if (_stop.IsCancellationRequested) return;
        Report(error);
        if (await _services.TryAsync(_ => _writer.CompactAsync(_options.BackupInterval / 2, round.Token), _stop.Token) is { } failed && error is null)
            LogNotMerged(_options.Name, failed);
        lock (_reporting) _roundTime = _time.GetElapsedTime(began);
        StartVerification();
        StartRetention();
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_verifying, _expiring);
        _stop.Dispose();
    }

    async Task WritePointAsync(CancellationToken ct)
    {
        await _services.Registry.UpdateAsync(ct);
        _writer.MustExist = _services.Registry.IsKnown;
        await _writer.WritePointAsync(_services.State.Members.Capability, ct);
    }

    void StartVerification()
    {
        if (!_verifying.IsCompleted) return;
        _verifying = Task.Run(async () =>
        {
            var error = await _services.TryAsync(_verifier.RunPassAsync, _stop.Token);
            _verificationError = error is null ? null : $"the newest point cannot be read back: {error}";
        });
    }

    /// <summary>Retention runs concurrently, and also after a failed round, because it may free the space that the next one needs.</summary>
    void StartRetention()
    {
        var usual = TimeSpan.FromTicks(Math.Min(_options.BackupRetention.Ticks / 10, LongestRetentionInterval.Ticks));
        var interval = _retentionError is null && _oldest is not null ? usual : TimeSpan.Zero;
        var isDue = _retentionBegan is not { } began || _time.GetElapsedTime(began) >= interval;
        if (!isDue || !_expiring.IsCompleted || _writer.ElapsedMs is not { } elapsedMs) return;
        _retentionBegan = _time.GetTimestamp();
        _expiring = Task.Run(async () =>
        {
            var error = await _services.TryAsync(async ct => _oldest = await _retention.ApplyAsync(elapsedMs, ct), _stop.Token);
            _retentionError = error is null ? await RotateKeyAsync() : $"expired points cannot be deleted: {error}";
        });
    }

    /// <summary>Returns why files still have an old key, or null. Retention finds a point only in an archive that this cluster owns.</summary>
    async Task<string?> RotateKeyAsync()
    {
        if (_oldest is null || _services.Archive.Place is not EncryptedArchive place) return null;
        return await _services.TryAsync(place.RotateAsync, _stop.Token) is { } error ? $"a file cannot be encrypted with the new key: {error}" : null;
    }

    /// <summary>The nodes warn immediately, because the new copy may take long.</summary>
    void ReportDamage(string problem)
    {
        LogDamaged(_options.Name, problem);
        _services.Monitor.CountDamage();
        lock (_reporting) Publish([]);
    }

    void Report(string? error)
    {
        lock (_reporting)
        {
            if (error is not null && _error is null) LogSkipped(_options.Name, error);
            if (error is null && _error is not null) LogResumed(_options.Name);
            _error = error;
            Publish(_writer.Marks);
        }
    }

    /// <summary>A lost report is harmless, because the next one replaces it.</summary>
    void Publish(IEnumerable<ArchiveMark> archived)
    {
        var state = _services.State;
        var status = state.Backup = Describe(state.Backup ?? new BackupStatus());
        var report = new CutRequest { Step = CutStep.Archived, Status = status, Archived = { archived } };
        foreach (var address in state.Members.Members.Keys.Select(state.AddressOf).OfType<string>())
        {
            _ = _services.Member.Links
                .AskAsync(address, new LinkMessage { CutRequest = report }, _services.Caller.AttemptTimeout, CancellationToken.None).AsTask();
        }
    }

    /// <param name="previous">The last status, which may be that of another writer.</param>
    BackupStatus Describe(BackupStatus previous)
    {
        var (newest, oldest, damage) = (_writer.Newest, _oldest, _writer.Damage);
        var isUnverified = newest is not null && !_writer.IsVerified;
        var restorableMs = _error is null ? _writer.RestorableMs : Math.Max(_writer.RestorableMs, previous.RestorableMs);
        var status = new BackupStatus(previous)
        {
            RestorableMs = damage is not null || isUnverified ? 0 : restorableMs,
            IsDamaged = damage is not null,
            Error = damage ?? _error ?? _verificationError ?? _retentionError ?? (isUnverified ? "its files are being read back" : ""),
            VerifiedMs = Math.Max(previous.VerifiedMs, _verifier.VerifiedMs),
            RoundMs = (ulong)_roundTime.TotalMilliseconds,
        };
        if (newest is null) return status;
        (status.PointBytes, status.History) = (newest.Bytes(), newest.History);
        if (oldest is null) return status;
        status.OldestMs = oldest.TakenMs;

        // The size of what release 0.4.0 has written is unknown.
        var isCounted = oldest.WrittenBytes > 0 && newest.WrittenBytes >= oldest.WrittenBytes;
        status.ArchiveBytes = isCounted ? oldest.Bytes() + newest.WrittenBytes - oldest.WrittenBytes : 0;
        return status;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Name}: the continuous backup skips points until this is resolved: {Reason}")]
    partial void LogSkipped(string name, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Name}: the continuous backup is up to date again")]
    partial void LogResumed(string name);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Name}: increments of the continuous backup were not merged: {Reason}")]
    partial void LogNotMerged(string name, string reason);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "{Name}: the continuous backup is damaged: {Problem}. The next point replaces it, but the points that need it are lost")]
    partial void LogDamaged(string name, string problem);
}
