using ActorCluster.Keyspace.Actors;
using ActorCluster.Keyspace.Splitting;
using ActorCluster.Links;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;

namespace ActorCluster.Keyspace;

/// <summary>
/// Requests splits, one at a time, of partitions that this node leads and that are too large or too busy. The split point makes both halves about
/// equal.
/// </summary>
sealed class SplitPlanner(KeyspaceState state, MapChanges map, KeyspaceOptions options, DeadlineTokens deadlines, TimeProvider time)
    : IDisposable
{
    static readonly TimeSpan Every = TimeSpan.FromSeconds(1);

    readonly SplitPolicy _policy = new(options.Splits);
    readonly long _startedAt = time.GetTimestamp();
    ITimer? _timer;
    int _isLooking;

    /// <summary>The split whose point is known, while it waits for another split to end.</summary>
    (DueSplit Due, PlanSplit Plan)? _prepared;

    /// <summary>Starts the periodic checks.</summary>
    public void Start()
    {
        if (options.Splits is { Bytes: 0, RequestsPerSecond: 0 }) return;
        _timer = time.CreateTimer(_ => _ = LookAsync(), null, Every, Every);
    }

    public void Dispose() => _timer?.Dispose();

    long NowMs => (long)time.GetElapsedTime(_startedAt).TotalMilliseconds;

    async Task LookAsync()
    {
        if (Interlocked.Exchange(ref _isLooking, 1) != 0) return;
        try
        {
            if (state.Map is not { } now) return;
            if (Next(now) is { } due) _prepared ??= await PrepareAsync(now, due);
            else _prepared = null;
            if (_prepared is not var (prepared, plan) || SplitSteps.IsUnderWayOn(state.Self, state.Map)) return;
            _prepared = null;
            var response = await map.AskAsync(new PartitionMapCommand { Split = plan }, deadlines.After(options.RequestTimeout));
            if (response.Failure is null) _policy.IsTried(prepared);
            else _policy.IsRefused(prepared, NowMs);
        }
        finally
        {
            Volatile.Write(ref _isLooking, 0);
        }
    }

    async Task<(DueSplit, PlanSplit)?> PrepareAsync(PartitionMapView now, DueSplit due)
    {
        if (now.ById(due.Partition) is not { } partition || state.Replica(partition.Group) is not { } replica) return null;
        var (at, isKnown) = await FindAsync(replica, now.RangeOf(partition), due.IsForLoad);
        if (at is { } first) return (due, new PlanSplit { Partition = partition.Id, Generation = partition.Generation, At = first });
        if (isKnown) _policy.IsTried(due);
        return null;
    }

    DueSplit? Next(PartitionMapView now)
    {
        var led = state.Replicas.Where(r => r.Group.Status is { Role: RaftRole.Leader, LeaderReady: true }).ToArray();
        foreach (var replica in led) replica.Sample?.Pace();
        // While a split is in progress on this node, the sizes are not final.
        if (led.Any(r =>
            r.Carried is not null || r.HasLeftovers || now.ByGroup(r.Partition.Group) is not { IsSettled: true, CarriedBy: null }
                || now.CarriedBy(r.Partition.Group) is not null))
            return null;
        var work = led.Select(r => new PartitionWork(r.Partition.Id, r.DataBytes, r.Requests)).ToArray();
        return _policy.Decide(NowMs, work, now.Partitions.Count);
    }

    /// <summary>
    /// Finds the first hash of the upper half. <c>At</c> is null if a split would not help; <c>IsKnown</c> is false if it did not respond.
    /// </summary>
    async Task<(ulong? At, bool IsKnown)> FindAsync(PartitionReplica replica, HashRange range, bool isForLoad)
    {
        if (isForLoad) return (SplitPoint.Of(range, replica.Sample!.Take()), true);
        var ((stored, inMemory), failure) = await replica.ReadAsync(
            m => (m.Weigh(), m.Bytes - replica.ReplyBytes), deadlines.After(options.RequestTimeout));
        if (failure is not null) return default;
        // The size of the rows in files is an estimate.
        var minBytes = inMemory >= options.Splits.Bytes ? 0 : options.Splits.Bytes * 3 / 4;
        // This reads a view of all rows, before the split begins. No request waits for it.
        return (await Task.Run(() => SplitPoint.OfStored(range, stored, minBytes)), true);
    }
}
