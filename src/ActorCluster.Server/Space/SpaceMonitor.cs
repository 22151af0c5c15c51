using System.Diagnostics.Metrics;
using System.Globalization;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Keyspace.Space;
using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Membership;
using ActorCluster.Protocol.Space;
using ActorCluster.Raft;
using ActorCluster.TableStore;

namespace ActorCluster.Space;

/// <summary>
/// Measures the memory and the disk space of this node's replicas. It reports them to the coordinator's voters, which place replicas, and reports
/// a nearly full memory to the other replicas of its partitions, which may lead from disk. Thread-safe.
/// </summary>
sealed class SpaceMonitor : IDisposable
{
    const long MiB = 1024 * 1024;

    /// <summary>The free disk space that stored data cannot use: two segments of the log.</summary>
    const long DiskReserve = 128 * MiB;

    /// <summary>The share of the memory for state from which the other replicas get reports.</summary>
    const double PressureShare = 0.75;

    const int TicksPerReport = 8;

    static readonly TimeSpan MaxTick = TimeSpan.FromMilliseconds(250);

    readonly KeyspaceState _state;
    readonly NodeLinks _links;
    readonly MemoryShare _memory;
    readonly NodeRowStores _rows;
    readonly Func<long?> _freeDiskBytes;
    readonly TimeProvider _time;
    readonly long _startedAt;
    readonly GrowthRate _memoryGrowth = new();
    readonly GrowthRate _diskGrowth = new();
    readonly Meter _meter;
    readonly ITimer _timer;
    volatile NodeSpace _own;

    /// <summary>The end of the reports to other replicas. They also follow a start, to replace those of the previous process.</summary>
    long _pressureUntilMs = FullFollowers.LifetimeMs;
    long _ticks;
    int _isTicking;

    public SpaceMonitor(
        string name, KeyspaceState state, NodeLinks links, KeyspaceOptions options, NodeRowStores rows, Func<long?> freeDiskBytes, TimeProvider time)
    {
        (_state, _links, _memory, _rows, _freeDiskBytes, _time) = (state, links, options.Memory.State, rows, freeDiskBytes, time);
        _startedAt = time.GetTimestamp();
        _own = Describe(new ResourceUse());
        links.Handlers.Take(LinkMessage.ContentOneofCase.MemoryPressure, (_, message) => RecordPressure(message.MemoryPressure));
        _meter = new Meter(NodeWarnings.MeterName, null, [new("node", name)]);
        _meter.CreateObservableGauge(
            "actorcluster.space.used_bytes", () => Measure(use => use.UsedBytes), description: "Stored data by `resource`: memory or disk");
        _meter.CreateObservableGauge(
            "actorcluster.space.limit_bytes", () => Measure(use => use.LimitBytes), description: "The stored data that a `resource` can hold");
        _meter.CreateObservableGauge(
            "actorcluster.space.time_left", () => Measure(use => use.HasSecondsLeft ? use.SecondsLeft : null), "s",
            "Time until a `resource` is full at the rate of the last hour; absent while the data is not growing");
        var tick = options.PlacementInterval < MaxTick ? options.PlacementInterval : MaxTick;
        _timer = time.CreateTimer(static monitor => ((SpaceMonitor)monitor!).Tick(), this, tick, tick);
    }

    /// <summary>Gets the latest measurement, without the replicas. It must not be modified.</summary>
    public NodeSpace Own => _own;

    /// <summary>Gets the condition that stored data uses 80% of the disk space that it can get.</summary>
    public NodeCondition DiskNearlyFull => new("disk_nearly_full", isWarning =>
        _own.Disk is { LimitBytes: > 0 } disk && disk.UsedBytes >= disk.LimitBytes * (isWarning ? 0.75 : 0.8)
            ? string.Create(CultureInfo.InvariantCulture, $"its data uses {disk.UsedBytes / MiB} of {disk.LimitBytes / MiB} MiB of disk space")
            : null);

    long NowMs => (long)_time.GetElapsedTime(_startedAt).TotalMilliseconds;

    /// <summary>Returns the free space of the volume with a directory, or null if the system does not report it.</summary>
    public static long? FreeBytesAt(string directory)
    {
        try
        {
            return new DriveInfo(Path.GetFullPath(directory)) is { TotalSize: > 0 } drive ? drive.AvailableFreeSpace : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null; // For example, a network share on Windows is not a drive.
        }
    }

    public void Dispose()
    {
        _timer.Dispose();
        _meter.Dispose();
    }

    void Tick()
    {
        if (Interlocked.Exchange(ref _isTicking, 1) != 0) return;
        try
        {
            var (now, isReportDue) = (NowMs, _ticks++ % TicksPerReport == 0);
            _state.FullFollowers.Refresh(now);
            _memoryGrowth.Observe(now, _memory.Used);
            var own = _own = Describe(isReportDue ? MeasureDisk(now) : _own.Disk);
            var members = _state.Members;
            if (_memory.Used >= _memory.Limit * PressureShare) _pressureUntilMs = Math.Max(_pressureUntilMs, now + 1000);
            if (now < _pressureUntilMs) Send(Peers().Select(members.Find), () => new LinkMessage { MemoryPressure = own });
            if (!isReportDue || _state.Map is null) return;
            var report = new NodeSpace(own) { Replicas = { _state.Replicas.Select(Describe) } };
            report.Memory.UsedBytes = report.Replicas.Sum(replica => replica.MemoryBytes); // Placement relies on both being from the same moment.
            Send(members.CoordinatorVoters.Select(members.Find), () => new LinkMessage { NodeSpace = report });
        }
        finally
        {
            Volatile.Write(ref _isTicking, 0);
        }
    }

    /// <summary>Returns the nodes that share a partition with this one. It has links to them anyway.</summary>
    IEnumerable<NodeUid> Peers() => (_state.Map?.Partitions ?? []).Where(partition => partition.HasReplica(_state.Self))
        .SelectMany(partition => partition.Replicas.Concat(partition.Holders)).Distinct().Where(node => node != _state.Self);

    void Send(IEnumerable<Member?> members, Func<LinkMessage> message)
    {
        foreach (var member in members)
        {
            if (member is { State: MemberState.Up or MemberState.Leaving }) _links.Send(member.Address, message());
        }
    }

    void RecordPressure(NodeSpace other)
    {
        if (_state.Members.Find(new NodeUid(other.Uid)) is { } member) _state.FullFollowers.Record(_own, other, member.Name, NowMs);
    }

    ResourceUse MeasureDisk(long nowMs)
    {
        var used = _state.Replicas.Sum(replica => replica.Group.Status.SnapshotBytes);
        _diskGrowth.Observe(nowMs, used);
        return _freeDiskBytes() is { } free ? UseOf(used, Math.Max(1, used + free - DiskReserve), _diskGrowth) : new() { UsedBytes = used };
    }

    NodeSpace Describe(ResourceUse disk) => new()
    {
        Uid = _state.Self.Value,
        Memory = UseOf(_memory.Used, _memory.Limit, _memoryGrowth),
        Disk = disk,
        GrainsOnDisk = _rows.OnDisk.Grains,
        KeysOnDisk = _rows.OnDisk.Keys,
        TablesOnDisk = _rows.OnDisk.Tables,
    };

    static ReplicaSpace Describe(PartitionReplica replica) => new()
    {
        Partition = replica.Partition.Id,
        MemoryBytes = replica.Bytes,
        DiskBytes = replica.Group.Status.SnapshotBytes,
        StateBytes = Math.Max(replica.StateBytes, replica.Bytes),
        GrainsBytes = replica.Part<GrainStatePart>().Bytes,
        KeysBytes = replica.KeysBytes,
        TablesBytes = replica.Part<TablePart>().Bytes,
    };

    static ResourceUse UseOf(long used, long limit, GrowthRate growth)
    {
        var use = new ResourceUse { UsedBytes = used, LimitBytes = limit };
        if (growth.SecondsLeft(limit - used) is { } seconds) use.SecondsLeft = seconds;
        return use;
    }

    IEnumerable<Measurement<long>> Measure(Func<ResourceUse, long?> read)
    {
        var own = _own;
        foreach (var (resource, use) in new[] { ("memory", own.Memory), ("disk", own.Disk) })
            if (use.LimitBytes > 0 && read(use) is { } value) yield return new(value, new KeyValuePair<string, object?>("resource", resource));
    }
}
