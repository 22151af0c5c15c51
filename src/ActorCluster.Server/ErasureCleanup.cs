using System.Runtime.InteropServices;
using ActorCluster.Calls;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using ActorCluster.Raft;
using ActorCluster.Raft.Storage;
using Microsoft.Extensions.Logging;

namespace ActorCluster;

/// <summary>
/// Removes erased data from this node's files (docs/internals/erasure.md). It changes no replicated state. Invariant: a replica's
/// <see cref="PartitionReplica.CleanVersion"/> rises only after its snapshot, its old databases and the whole log have been replaced.
/// </summary>
/// <param name="raft">The node's groups and their log.</param>
/// <param name="snapshots">The node's snapshots.</param>
/// <param name="state">The node's replicas.</param>
/// <param name="rows">The node's databases.</param>
/// <param name="record">The file that keeps a restart from repeating the work, or null.</param>
/// <param name="time">The node's clock.</param>
/// <param name="logger">The node's logger.</param>
sealed partial class ErasureCleanup(
    RaftHost raft, SnapshotStore snapshots, KeyspaceState state, NodeRowStores rows, AtomicFile? record, TimeProvider time, ILogger logger)
    : IAsyncDisposable
{
    public const string FileName = "erased";

    static readonly TimeSpan Every = TimeSpan.FromSeconds(1);
    static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50);

    /// <summary>The longest wait for one step. The next round continues it, so that one replica cannot hold up the others.</summary>
    static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    static readonly TimeSpan WarningDelay = TimeSpan.FromHours(1);

    readonly CancellationTokenSource _stop = new();

    /// <summary>The versions from the file that no replica has taken yet.</summary>
    Dictionary<GroupId, ulong> _recorded = [];
    Task _running = Task.CompletedTask;
    long _dueSince = long.MaxValue;
    volatile string _obstacle = "";

    public NodeCondition Condition => new("erasure_overdue", _ =>
        Volatile.Read(ref _dueSince) is < long.MaxValue and var since && time.GetElapsedTime(since) >= WarningDelay
            ? $"the files of this node still hold erased data, because {_obstacle}; check its disk space and its replicas"
            : null);

    public void Start() => _running = Task.Run(RunAsync);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    async Task RunAsync()
    {
        _recorded = ReadRecord();
        while (true)
        {
            await Task.Delay(Every, time, _stop.Token);
            var marked = state.Replicas.Where(replica => replica.ErasureMark is not null).ToList();
            var isRecordStale = TakeRecorded();
            var isDue = marked.Exists(replica => ErasureRules.IsDue(replica.ErasureMark!, replica.CleanVersion, time.GetUtcNow()));
            Volatile.Write(ref _dueSince, isDue ? Math.Min(_dueSince, time.GetTimestamp()) : long.MaxValue);
            try
            {
                if (isRecordStale) WriteRecord();
                if (isDue) await CleanAsync(marked.FindAll(replica => replica.ErasureMark?.Version > replica.CleanVersion));
            }
            catch (Exception e) when (!_stop.IsCancellationRequested)
            {
                // No error may end the loop, because nothing else keeps the deadline.
                _obstacle = e.Message;
                LogFailed(e);
                await Task.Delay(Patience, time, _stop.Token);
            }
        }
    }

    /// <summary>What a leader sends to repair a replica may hold erased data, so the record of such a replica is void.</summary>
    /// <returns>Whether the file has such a record.</returns>
    bool TakeRecorded()
    {
        var isStale = false;
        foreach (var replica in _recorded.Count == 0 ? [] : state.Replicas)
        {
            if (!_recorded.Remove(replica.Partition.Group, out var version)) continue;
            if (replica.StartedSuspect) isStale = true;
            else replica.CleanVersion = version;
        }

        return isStale;
    }

    async Task CleanAsync(List<PartitionReplica> replicas)
    {
        var purged = new List<(PartitionReplica Replica, ulong Version)>();
        foreach (var replica in replicas)
            if (await TryPurgeAsync(replica)) purged.Add((replica, replica.PurgedVersion));
        if (purged.Count == 0) return;
        if (!await UntilAsync("a scan or a backup still reads replaced files", () => Task.FromResult(rows.TryCloseReplacedFiles()))) return;
        if (!await UntilAsync("the disk is full, or a replica has yet to be deleted", () => raft.Log.TryPurgeAsync(CurrentGroups()))) return;
        snapshots.PurgeKeptStates();
        foreach (var (replica, version) in purged) replica.CleanVersion = version;
        LogCleaned(purged.Count);
        WriteRecord();
    }

    void WriteRecord()
    {
        var clean = state.Replicas.SelectMany(replica => new[] { replica.Partition.Group.Value, replica.CleanVersion }).ToArray();
        record?.Write(MemoryMarshal.AsBytes(clean.AsSpan()));
    }

    async Task<bool> TryPurgeAsync(PartitionReplica replica)
    {
        var (group, wanted) = (replica.Partition.Group, replica.ErasureMark?.Version);
        if (replica.PurgedVersion < wanted) replica.RequestUpkeep(RowUpkeep.Purge);
        await UntilAsync($"partition {replica.Partition.Id} has not finished a snapshot", () =>
        {
            // A replica ignores the request while it takes or receives another snapshot.
            if (replica is { HasUpkeep: true } and ({ MayPurge: true } or { Group.Status.IsDiverged: true })) raft.AskForSnapshot(group);
            return Task.FromResult(replica.PurgedVersion >= wanted || state.Replica(group) != replica);
        });
        return replica.PurgedVersion >= wanted;
    }

    async Task<bool> UntilAsync(string obstacle, Func<Task<bool>> attempt)
    {
        for (var began = time.GetTimestamp(); !await attempt().WaitAsync(_stop.Token); await Task.Delay(Poll, time, _stop.Token))
        {
            _obstacle = obstacle;
            if (time.GetElapsedTime(began) >= Patience) return false;
        }

        return true;
    }

    HashSet<GroupId> CurrentGroups() =>
        [GroupId.Coordinator, .. state.Map!.Partitions.Where(partition => partition.HasReplica(state.Self)).Select(partition => partition.Group)];

    /// <summary>Without the file, the node only repeats the work.</summary>
    Dictionary<GroupId, ulong> ReadRecord()
    {
        try
        {
            return MemoryMarshal.Cast<byte, ulong>(record?.Read()).ToArray().Chunk(2).ToDictionary(pair => new GroupId(pair[0]), pair => pair[^1]);
        }
        catch (Exception e) when (e is IOException or StorageException)
        {
            LogFailed(e);
            return [];
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "The files of {Replicas} replicas and the log no longer hold erased data")]
    partial void LogCleaned(int replicas);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The removal of erased data from the node's files is retried after an error")]
    partial void LogFailed(Exception error);
}
