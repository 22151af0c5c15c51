using ActorCluster.Grains.Features.Applications;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Simulation.Grains;

/// <summary>
/// The coordinator of a simulated cluster, modeled as a single instance that never fails. It splits, merges and moves partitions at random times, and
/// its map reaches each node and client after a separate delay.
/// </summary>
sealed class SimCoordinator
{
    readonly GrainRun _run;
    readonly Xoshiro256 _random;
    readonly PartitionMapPart _part = new();
    readonly ApplicationBuildsPart _builds = new();
    ulong _view = 1;

    /// <summary>All partitions that have ever existed.</summary>
    readonly Dictionary<GroupId, PartitionView> _partitions;

    public SimCoordinator(GrainRun run, PartitionMap first)
    {
        _run = run;
        _random = run.World.RandomFor("coordinator");
        _part.Apply(new PartitionMapCommand { Map = first });
        _partitions = Map.Partitions.ToDictionary(p => p.Group);
    }

    public PartitionMapView Map => _part.Current!;

    /// <summary>Whether no split, merge or move is in progress.</summary>
    public bool IsIdle => Map.Partitions.All(p => p.IsSettled && p.CarriedBy is null && !Map.IsMerging(p));

    /// <summary>Returns the partition that a group serves or used to serve.</summary>
    public PartitionView PartitionOf(GroupId group) => _partitions[group];

    /// <summary>Starts the configured numbers of splits, merges and moves.</summary>
    public void Begin(GrainSimulationOptions options)
    {
        ScheduleAttempts(options.Splits, 0, 1_000_000, TrySplit);
        ScheduleAttempts(options.Merges, 1_000_000, 500_000, TryMerge);
        ScheduleAttempts(options.Moves, 0, 500_000, TryMove);
    }

    /// <summary>Receives a node's report on the outcome of a change. Reports can be delayed and duplicated.</summary>
    public void Report(ReplicasSettled settled, string what) => _run.World.After(Draw(100_000), () =>
    {
        if (TryChange(new PartitionMapCommand { Settled = settled })) _run.Coverage.Count(what);
    });

    /// <summary>Changes the builds of application nodes, and returns why that is rejected, or null.</summary>
    public Failure? Change(ChangeBuilds change)
    {
        var result = _builds.Apply(change.ToByteString(), new CommittedView());
        if (result.Changed) Broadcast();
        return ((ApplicationReply)result.Reply!).Failure;
    }

    void ScheduleAttempts(int left, int after, int pause, Func<bool> tryOne)
    {
        if (left > 0) _run.World.After(after + Draw(pause), () => ScheduleAttempts(tryOne() ? left - 1 : left, 0, pause, tryOne));
    }

    public bool TrySplit()
    {
        var partition = PickPartition();
        if (!TryChange(new PartitionMapCommand { Split = new PlanSplit { Partition = partition.Id, Generation = partition.Generation } }))
            return false;
        _run.Coverage.Count("partition split");
        return true;
    }

    public bool TryMerge()
    {
        var lower = PickPartition();
        return Map.Above(lower)?.Root == lower.Root
            && TryChange(new PartitionMapCommand { Merge = new PlanMerge { Partition = lower.Id, Generation = lower.Generation } });
    }

    bool TryMove()
    {
        var partition = PickPartition();
        var (from, to) = (partition.Replicas[_random.Next(partition.Replicas.Count)], _run.Nodes[_random.Next(_run.Nodes.Count)].Uid);
        if (MapEdits.Move(Map, partition.Id, to, from).Command is not { } command || !TryChange(command)) return false;
        _run.Coverage.Count("replica moved");
        return true;
    }

    bool TryChange(PartitionMapCommand command)
    {
        var before = Map.Version;
        _part.Apply(command);
        if (Map.Version == before) return false;
        foreach (var partition in Map.Partitions.Concat(Map.Merges.Select(m => m.Result)))
            if (_partitions.TryAdd(partition.Group, partition)) _run.Begin(partition);
        Broadcast();
        return true;
    }

    void Broadcast()
    {
        var (view, map, builds) = (++_view, Map.Map, _builds.Applications);
        for (var member = 0; member < _run.Nodes.Count + _run.ClientCount; member++)
        {
            var to = member;
            _run.World.After(Draw(_random.Chance(0.2) ? 1_500_000 : 50_000), () => _run.Hear(to, view, map, builds));
        }
    }

    PartitionView PickPartition() => Map.Partitions[_random.Next(Map.Partitions.Count)];

    int Draw(int micros) => 1 + _random.Next(micros);
}
