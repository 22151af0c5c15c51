using ActorCluster.Calls;
using ActorCluster.Client.Backups;
using ActorCluster.Keyspace;
using ActorCluster.Membership;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Raft;
using Microsoft.Extensions.Logging;

namespace ActorCluster;

/// <summary>Runs the continuous backup while this node leads the coordinator. On any node, it checks that the archive is reachable.</summary>
sealed class BackupHost
{
    /// <summary>The number of intervals between two checks of the location.</summary>
    const int IntervalsPerCheck = 3;

    static readonly TimeSpan LeadershipPoll = TimeSpan.FromSeconds(1);

    /// <summary>The poll of a new cluster, whose calls wait until a writer has looked at the location.</summary>
    static readonly TimeSpan FirstPoll = TimeSpan.FromMilliseconds(50);

    readonly BackupServices _services;
    readonly CancellationTokenSource _stop = new();
    readonly Task _running;

    public BackupHost(
        ActorClusterOptions options,
        MembershipHost member,
        KeyspaceState state,
        PartitionCaller caller,
        Func<IEnumerable<string>> versions,
        Func<IEnumerable<KindSchema>, List<KindSchema>> schemasAfter,
        ILogger logger)
    {
        var archive = new Archive(BackupTarget.Open(options.BackupTo!, options.BackupKey));
        Monitor = new BackupMonitor(options.Name, $"{archive.Place}", options.BackupInterval, state, caller.Time);
        var registry = new ArchiveRegistry(archive, options, member, caller, logger);
        _services = new BackupServices(options, member, state, caller, archive, registry, Monitor, versions, schemasAfter, logger);
        member.Warnings!.Watch(Monitor.Conditions);
        _running = Task.WhenAll(Task.Run(WriteAsync), Task.Run(CheckAsync));
    }

    public BackupMonitor Monitor { get; }

    TimeProvider Time => _services.Caller.Time;

    TimeSpan Interval => _services.Options.BackupInterval;

    bool IsWriter =>
        _services.Member.Membership.Coordinator?.Status is { Role: RaftRole.Leader, LeaderReady: true } && _services.State.Map is not null;

    public async Task StopAsync()
    {
        Monitor.Dispose();
        await _stop.CancelAsync();
        await _running;
        (_services.Archive.Place as IDisposable)?.Dispose();
    }

    async Task WriteAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            if (IsWriter) await LeadAsync();
            var isNew = _services.State.Map is null || _services.Registry.IsClosed;
            await PauseAsync(Min(isNew ? FirstPoll : LeadershipPoll, Interval));
        }
    }

    async Task LeadAsync()
    {
        await using var rounds = new BackupRounds(_services, _stop.Token);
        while (IsWriter && !_stop.IsCancellationRequested)
        {
            var began = Time.GetTimestamp();
            var isReady = _services.State.EnsureTimeIsSet();
            if (isReady) await rounds.RunAsync();
            var period = !isReady ? FirstPoll : _services.Registry.IsClosed ? LeadershipPoll : Interval;
            await PauseAsync(Min(period, Interval) - Time.GetElapsedTime(began));
        }
    }

    async Task CheckAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            string? problem = null;
            var error = await _services.TryAsync(async ct => problem = await _services.Registry.CheckAsync(ct), _stop.Token);
            Monitor.NoteCheck(error ?? problem);
            await PauseAsync(IntervalsPerCheck * Interval);
        }
    }

    async Task PauseAsync(TimeSpan pause)
    {
        if (pause > TimeSpan.Zero) await Task.Delay(pause, Time, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;
}
