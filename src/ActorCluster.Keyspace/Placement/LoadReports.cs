using ActorCluster.Keyspace.Actors;
using ActorCluster.Keyspace.Loads;
using ActorCluster.Links;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using ActorCluster.Raft;
using MemberState = ActorCluster.Protocol.Membership.MemberState;

namespace ActorCluster.Keyspace;

/// <summary>
/// Measures the load of the partitions that this node leads, reports it to the coordinator's voters, and queries them for the load of all partitions.
/// Thread-safe.
/// </summary>
sealed class LoadReports(KeyspaceState state, NodeLinks links, KeyspaceOptions options, TimeProvider time) : IDisposable
{
    /// <summary>The number of samples between two reports.</summary>
    const int ReportEvery = 5;

    static readonly TimeSpan MaxSampleInterval = TimeSpan.FromSeconds(1);
    static readonly TimeSpan Attempt = TimeSpan.FromMilliseconds(500);

    readonly PartitionMeter _meter = new();
    readonly long _startedAt = time.GetTimestamp();
    volatile IReadOnlyDictionary<uint, PartitionLoad> _measured = new Dictionary<uint, PartitionLoad>();
    ITimer? _timer;
    int _looks;
    int _isLooking;

    /// <summary>Starts measuring.</summary>
    public void Start()
    {
        var every = options.PlacementInterval < MaxSampleInterval ? options.PlacementInterval : MaxSampleInterval;
        _timer = time.CreateTimer(_ => Look(), null, every, every);
    }

    public void Dispose() => _timer?.Dispose();

    /// <summary>Returns a partition's load, or null if this node does not lead it or has not led it long enough.</summary>
    public PartitionLoad? Of(uint partition) => _measured.GetValueOrDefault(partition);

    /// <summary>Returns the partition loads known to the first reachable coordinator voter, or an empty list if none is reachable.</summary>
    public async Task<IReadOnlyList<PartitionLoad>> AskAsync()
    {
        foreach (var address in Voters())
        {
            var (_, answer, _) = await links.AskAsync(
                address, new LinkMessage { AskLoads = new AskLoads() }, Attempt, links.Deadlines.After(Attempt));
            if (answer?.PartitionLoads is { } loads) return loads.Partitions;
        }

        return [];
    }

    void Look()
    {
        if (Interlocked.Exchange(ref _isLooking, 1) != 0) return;
        try
        {
            var led = state.Replicas.Where(r => r.Group.Status is { Role: RaftRole.Leader, LeaderReady: true })
                .Select(r => new PartitionCounts(r.Partition.Id, r.Partition.Generation, r.Requests, r.Written, r.StateBytes)).ToArray();
            _meter.Look((long)time.GetElapsedTime(_startedAt).TotalMilliseconds, led);
            var loads = _meter.Loads.ToArray();
            _measured = loads.ToDictionary(l => l.Partition);
            if (++_looks % ReportEvery != 0 || loads.Length == 0) return;
            foreach (var address in Voters()) links.Send(address, new LinkMessage { PartitionLoads = new PartitionLoads { Partitions = { loads } } });
        }
        finally
        {
            Volatile.Write(ref _isLooking, 0);
        }
    }

    /// <summary>Returns the addresses of all nodes that may lead the coordinator, now or next.</summary>
    IEnumerable<string> Voters()
    {
        var members = state.Members;
        return members.CoordinatorVoters.Select(members.Find).Where(m => m is { State: MemberState.Up or MemberState.Leaving }).Select(
            m => m!.Address);
    }
}
