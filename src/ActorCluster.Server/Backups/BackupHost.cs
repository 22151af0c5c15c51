using ActorCluster.Calls;
using ActorCluster.Client.Backups;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Membership;
using ActorCluster.Membership.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Links;
using ActorCluster.Raft;
using Microsoft.Extensions.Logging;

namespace ActorCluster;

/// <summary>Runs the continuous backup while this node leads the coordinator, and reports its progress to all members.</summary>
sealed partial class BackupHost
{
    /// <summary>A round that has written nothing for this long is aborted, because the location may never respond.</summary>
    static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(5);

    static readonly TimeSpan LeadershipPoll = TimeSpan.FromSeconds(1);
    static readonly TimeSpan LongestRetentionInterval = TimeSpan.FromHours(1);

    readonly ActorClusterOptions _options;
    readonly MembershipHost _member;
    readonly KeyspaceState _state;
    readonly PartitionCaller _caller;
    readonly TimeProvider _time;
    readonly ILogger _logger;
    readonly Archive _archive;
    readonly CancellationTokenSource _stop = new();
    readonly Task _running;
    Task _retention = Task.CompletedTask;
    long? _retentionBegan;
    volatile string? _retentionError;
    string? _error;

    public BackupHost(ActorClusterOptions options, MembershipHost member, KeyspaceState state, PartitionCaller caller, ILogger logger)
    {
        (_options, _member, _state, _caller, _time, _logger) = (options, member, state, caller, caller.Time, logger);
        _archive = new Archive(BackupTarget.Open(options.BackupTo!));
        Monitor = new BackupMonitor(options.Name, $"{_archive.Place}", options.BackupInterval, state, _time);
        member.Warnings!.Watch(Monitor.Condition);
        _running = Task.Run(RunAsync);
    }

    public BackupMonitor Monitor { get; }

    bool IsWriter => _member.Membership.Coordinator?.Status is { Role: RaftRole.Leader, LeaderReady: true } && _state.Map is not null;

    public async Task StopAsync()
    {
        Monitor.Dispose();
        await _stop.CancelAsync();
        await _running;
        await _retention;
        (_archive.Place as IDisposable)?.Dispose();
    }

    async Task RunAsync()
    {
        ArchiveWriter? writer = null;
        while (!_stop.IsCancellationRequested)
        {
            var began = _time.GetTimestamp();
            writer = IsWriter ? writer ?? new ArchiveWriter(_archive, _caller, _member.Membership.ClusterId, _options.BackupRetention) : null;
            var isReady = writer is not null && _state.EnsureTimeIsSet();
            if (isReady) await RunRoundAsync(writer!);
            var pause = (isReady ? _options.BackupInterval : Min(LeadershipPoll, _options.BackupInterval)) - _time.GetElapsedTime(began);
            if (pause > TimeSpan.Zero) await Task.Delay(pause, _time, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    async Task RunRoundAsync(ArchiveWriter writer)
    {
        using var stalled = new CancellationTokenSource(StallTimeout, _time);
        using var round = CancellationTokenSource.CreateLinkedTokenSource(stalled.Token, _stop.Token);
        writer.Progress = () => stalled.CancelAfter(StallTimeout);
        var error = _state.TooNew(Capabilities.Archives, "continuous backups")?.Message
            ?? await TryAsync(() => writer.WritePointAsync(_state.Members.Capability, round.Token));
        if (_stop.IsCancellationRequested) return;
        Report(writer, error);
        if (await TryAsync(() => writer.CompactAsync(_options.BackupInterval / 4, round.Token)) is { } failed && error is null)
            LogNotMerged(_options.Name, failed);
        StartRetention(writer);
    }

    /// <summary>Retention runs concurrently, and also after a failed round, because it may free the space that the next one needs.</summary>
    void StartRetention(ArchiveWriter writer)
    {
        var interval = _retentionError is null ? Min(_options.BackupRetention / 10, LongestRetentionInterval) : TimeSpan.Zero;
        var isDue = _retentionBegan is not { } began || _time.GetElapsedTime(began) >= interval;
        if (!isDue || !_retention.IsCompleted || writer.ElapsedMs is not { } elapsedMs) return;
        _retentionBegan = _time.GetTimestamp();
        _retention = Task.Run(async () =>
        {
            var clusterId = _member.Membership.ClusterId;
            var error = await TryAsync(() => ArchiveRetention.ApplyAsync(_archive, clusterId, elapsedMs, _options.BackupRetention, _stop.Token));
            _retentionError = error is null ? null : $"expired points cannot be deleted: {error}";
        });
    }

    /// <summary>A lost report is harmless, because the next one replaces it.</summary>
    void Report(ArchiveWriter writer, string? error)
    {
        if (error is not null && _error is null) LogSkipped(_options.Name, error);
        if (error is null && _error is not null) LogResumed(_options.Name);
        _error = error;
        var restorableMs = error is null ? writer.RestorableMs : Math.Max(writer.RestorableMs, _state.Backup?.RestorableMs ?? 0);
        var status = _state.Backup = new BackupStatus { RestorableMs = restorableMs, Error = error ?? _retentionError ?? "" };
        if (_state.Members.Capability < Capabilities.Archives) return;
        var report = new CutRequest { Step = CutStep.Archived, Status = status, Archived = { writer.Marks } };
        foreach (var address in _state.Members.Members.Keys.Select(_state.AddressOf).OfType<string>())
            _ = _member.Links.AskAsync(address, new LinkMessage { CutRequest = report }, _caller.AttemptTimeout, CancellationToken.None).AsTask();
    }

    /// <summary>Returns the message of any failure. No failure of a backup may stop the node, and locations throw many types.</summary>
    async Task<string?> TryAsync(Func<Task> step)
    {
        try
        {
            await step();
            return null;
        }
        catch (Exception e)
        {
            if (_stop.IsCancellationRequested) return null;
            return e is OperationCanceledException ? $"{_archive.Place} does not respond" : Printable.Of(e.Message);
        }
    }

    static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Name}: the continuous backup skips points until this is resolved: {Reason}")]
    partial void LogSkipped(string name, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Name}: the continuous backup is up to date again")]
    partial void LogResumed(string name);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Name}: increments of the continuous backup were not merged: {Reason}")]
    partial void LogNotMerged(string name, string reason);
}
