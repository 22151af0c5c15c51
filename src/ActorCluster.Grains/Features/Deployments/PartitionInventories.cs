using System.Collections.Concurrent;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Grains.Features.Deployments;

/// <summary>
/// Keeps the <see cref="StoredInventory"/> of each partition that this node leads. Running code stores only what it can handle, so a partition is
/// read again only after a change of its leader or of the builds, after a restore, or on request. A partition without new entries is never read
/// again, so its group stays asleep. This class is thread-safe.
/// </summary>
sealed partial class PartitionInventories(NodeContext node)
{
    readonly ILogger _logger = Proto.Log.CreateLogger("ActorCluster.Grains");
    readonly ConcurrentDictionary<GroupId, Inventory> _inventories = new();
    readonly Lock _gate = new();
    Task _refresh = Task.CompletedTask;
    volatile bool _isStopped;
    int _buildChanges;

    /// <summary>Gets the counts of the partitions that this node leads, as they were last read.</summary>
    public IEnumerable<UnservedWork> Needs => node.State.Led.SelectMany(led => _inventories.GetValueOrDefault(led.Partition.Group)?.Needs ?? []);

    public void OnBuildsChanged() => Interlocked.Increment(ref _buildChanges);

    /// <summary>Works like <see cref="Refresh"/>, but also searches in the background, because other leaderships wait for this call.</summary>
    public void OnLeadershipChanged()
    {
        lock (_gate)
        {
            if (!_isStopped && _refresh.IsCompleted) _refresh = Task.Run(() => RefreshAsync(TimeSpan.MaxValue));
        }
    }

    /// <summary>Starts reading the partitions whose inventory is outdated, one at a time.</summary>
    /// <param name="maxAge">The age at which the inventory of a partition with new entries is outdated for no other reason.</param>
    public void Refresh(TimeSpan maxAge)
    {
        lock (_gate)
        {
            if (!_isStopped && _refresh.IsCompleted && Outdated(maxAge).Any()) _refresh = Task.Run(() => RefreshAsync(maxAge));
        }
    }

    /// <summary>Waits for the current read, after which the row stores may be closed.</summary>
    public Task StopAsync()
    {
        _isStopped = true;
        lock (_gate) return _refresh;
    }

    IEnumerable<PartitionReplica> Outdated(TimeSpan maxAge) =>
        from replica in node.State.Led.Select(led => node.State.Replica(led.Partition.Group)).OfType<PartitionReplica>()
        let known = _inventories.GetValueOrDefault(replica.Partition.Group)
        where known is null || (known.AppliedIndex < replica.Group.Status.AppliedIndex
            && (known.Cause != CauseOf(replica) || node.NowMs - known.AtMs >= maxAge.TotalMilliseconds))
        select replica;

    /// <summary>Also returns the partitions that become outdated during the enumeration.</summary>
    IEnumerable<PartitionReplica> EachOutdatedOnce(TimeSpan maxAge)
    {
        var tried = new HashSet<GroupId>();
        while (Outdated(maxAge).Where(replica => tried.Add(replica.Partition.Group)).ToList() is [_, ..] found)
        {
            foreach (var replica in found) yield return replica;
        }
    }

    Cause CauseOf(PartitionReplica replica) => new(
        replica.Group.Status.Term,
        replica.Partition.Generation,
        replica.VersionFloor,
        replica.Part<GrainStatePart>().Delays.Summary.HeldPartitions.Count > 0,
        Volatile.Read(ref _buildChanges));

    async Task RefreshAsync(TimeSpan maxAge)
    {
        foreach (var group in _inventories.Keys.Except(node.State.Led.Select(led => led.Partition.Group))) _inventories.TryRemove(group, out _);
        foreach (var next in EachOutdatedOnce(maxAge).TakeWhile(_ => !_isStopped))
        {
            var inventory = new Inventory(CauseOf(next), next.Group.Status.AppliedIndex, node.NowMs, []);
            try
            {
                if (await ReadAsync(next).ConfigureAwait(false) is { } needs) _inventories[next.Partition.Group] = inventory with { Needs = needs };
            }
            catch (Exception e)
            {
                LogNotRead(e is OperationCanceledException ? LogLevel.Debug : LogLevel.Warning, e, next.Partition.Id);
                if (e is not OperationCanceledException) _inventories[next.Partition.Group] = inventory;
            }
        }
    }

    async Task<List<UnservedWork>?> ReadAsync(PartitionReplica replica)
    {
        if (node.State.Map is not { } map || map.ById(replica.Partition.Id) is not { } partition) return null;
        // This read bypasses the replica, so that it does not count as load. The scan must not continue in the group's mailbox.
        var read = await replica.Group
            .ReadAsync(_ => replica.Part<GrainStatePart>().CaptureRows(), node.Deadlines.After(TimeSpan.FromSeconds(1)))
            .ConfigureAwait(false);
        using var rows = read.Value;
        return read.Ok ? await Task.Run(() => StoredInventory.Of(rows!, map.RangeOf(partition))).ConfigureAwait(false) : null;
    }

    [LoggerMessage(Message = "Partition {Partition} could not be checked for grains whose kind no node has")]
    partial void LogNotRead(LogLevel level, Exception error, uint partition);

    /// <summary>The values whose change outdates an inventory.</summary>
    readonly record struct Cause(ulong Term, uint Generation, ulong VersionFloor, bool IsRestoring, int BuildChanges);

    sealed record Inventory(Cause Cause, ulong AppliedIndex, long AtMs, List<UnservedWork> Needs);
}
