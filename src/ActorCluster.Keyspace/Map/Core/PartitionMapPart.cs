using ActorCluster.Keyspace.Merging;
using ActorCluster.Keyspace.Splitting;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Membership;
using Google.Protobuf;

namespace ActorCluster.Keyspace;

/// <summary>
/// The partition map as a part of the coordinator's replicated state. It is built when the cluster forms and is then replaced only by its successor,
/// as a pure function of the coordinator's log. Invariant: each change increments the version by one, and group and partition IDs are never reused.
/// </summary>
sealed class PartitionMapPart : ICoordinatorPart
{
    const int RememberedOrders = 256;

    readonly List<ExecutedOrder> _orders = [];
    ulong _highestGroup;

    /// <summary>Name under which the part is registered with the coordinator.</summary>
    public const string PartName = "partitions";

    public string Name => PartName;

    /// <summary>Gets the current map, or null before the cluster is formed.</summary>
    public PartitionMapView? Current { get; private set; }

    public PartitionMap? Partitions => Current?.Map;

    /// <summary>Builds the first map, placing replicas on the initial members in their agreed order.</summary>
    public void Formed(FormedCluster cluster)
    {
        _highestGroup = 0; // the log starts here, so discard any earlier state
        _orders.Clear();
        var members = cluster.Members.Select(m => new NodeUid(m.Uid)).ToArray();
        Take(PartitionMapView.BuildFirst((int)cluster.Partitions, (int)cluster.ReplicationFactor, members));
    }

    public PartResult Apply(ByteString command, CommittedView view)
    {
        var before = Current;
        var reply = Apply(PartitionMapCommand.Parser.ParseFrom(command));
        return new PartResult(!ReferenceEquals(before, Current), reply);
    }

    /// <summary>Applies a committed command. A rejected command changes nothing, and its reply has the current version.</summary>
    public PartitionMapReply Apply(PartitionMapCommand command)
    {
        if (_orders.Find(executed => executed.Order == command.Order) is { } earlier) return new PartitionMapReply { Version = earlier.Version };
        var reply = ExecuteCommand(command);
        while (Current is not null && MergePlan.GoOn(Current, new GroupId(_highestGroup + 1)) is { } next)
        {
            Take(next);
            reply.Version = next.Version;
        }

        if (command.Order == 0 || reply.Failure is not null) return reply;
        if (_orders.Count == RememberedOrders) _orders.RemoveAt(0);
        _orders.Add(new ExecutedOrder { Order = command.Order, Version = reply.Version });
        return reply;
    }

    PartitionMapReply ExecuteCommand(PartitionMapCommand command)
    {
        var version = Current?.Version ?? 0;
        if (command.Settled is { } settled) return Settle(settled);
        if (command.Split is { } split) return Replace(now => SplitPlan.Apply(now, split, now.HighestId + 1, new GroupId(_highestGroup + 1)));
        if (command.Merge is { } merge) return Replace(now => MergePlan.Apply(now, merge));
        if (command.ExpectedVersion != version)
            return Refuse(ErrorCode.Conflict, $"the partition map is at version {version}, not {command.ExpectedVersion}");
        if (command.Map is not { } map) return Refuse(ErrorCode.InvalidArgument, "map is missing");
        if (map.Version != version + 1) return Refuse(ErrorCode.InvalidArgument, $"version {map.Version} does not follow {version}");
        if (PartitionMapView.Validate(map) is { } error) return Refuse(ErrorCode.InvalidArgument, error);

        foreach (var partition in map.Partitions)
        {
            var group = new GroupId(partition.Group);
            var before = Current?.ByGroup(group);
            if (before is null && partition.Group <= _highestGroup)
                return Refuse(ErrorCode.InvalidArgument, $"partition {partition.Id}: group {group} was used before");
            if (before is not null && (before.Id != partition.Id || before.Generation > partition.Generation))
                return Refuse(
                    ErrorCode.InvalidArgument,
                    $"partition {partition.Id}: group {group} belongs to partition {before.Id}, generation {before.Generation}");

            // A replica that is opened later must start with the group's initial configuration.
            if (before is not null && !before.Founders.Select(f => f.Value).SequenceEqual(PartitionMapView.FoundersOf(partition)))
                return Refuse(ErrorCode.InvalidArgument, $"partition {partition.Id}: group {group} did not begin with these founders");
            if (before is not null && partition.ReplicasVersion < before.ReplicasVersion)
                return Refuse(
                    ErrorCode.InvalidArgument,
                    $"partition {partition.Id}: version {partition.ReplicasVersion} of the replicas is older than {before.ReplicasVersion}");
        }

        Take(map);
        return new PartitionMapReply { Version = map.Version };

        PartitionMapReply Refuse(ErrorCode code, string message) => new()
        {
            Version = version,
            Failure = Failures.NotExecuted(code, message),
        };
    }

    /// <summary>
    /// Applies a report that a replica change is complete. A report about any change but the latest is ignored. A report about the latest change is
    /// valid from any sender, however late: a group's log never returns to an older replicas version, and no newer one exists.
    /// </summary>
    PartitionMapReply Settle(ReplicasSettled settled)
    {
        var partition = Current?.ById(settled.Partition);
        if (settled.Group > 0)
        {
            if (Current is not null && MergePlan.End(Current, settled) is { } after) Take(after);
        }
        else if (partition is { IsSettled: false } && partition.ReplicasVersion == settled.ReplicasVersion && !Current!.StandsStill(partition.Group))
        {
            var map = Current.Map.Clone();
            map.Version++;
            var changed = map.Partitions.Single(p => p.Id == settled.Partition);
            changed.Holders.Clear();
            changed.SettledIndex = settled.Index;
            changed.CarriedBy = 0; // a majority has the group's committed entries, and therefore its initial state
            Take(map);
        }

        return new PartitionMapReply { Version = Current?.Version ?? 0 };
    }

    PartitionMapReply Replace(Func<PartitionMapView, (PartitionMap? Map, Failure? Refused)> plan)
    {
        if (Current is null) return new PartitionMapReply { Failure = Failures.NotExecuted(ErrorCode.Conflict, "there is no partition map yet") };
        var (map, refused) = plan(Current);
        if (map is not null) Take(map);
        return new PartitionMapReply { Version = Current.Version, Failure = refused };
    }

    public void Renewed(ulong mostLost)
    {
        if (Current is null) return;
        var map = Current.Map.Clone();
        map.Version += mostLost;
        Take(map);
    }

    public ByteString Save() => new PartitionMapState { Map = Current?.Map, HighestGroup = _highestGroup, Orders = { _orders } }.ToByteString();

    public void Restore(ByteString state)
    {
        PartitionMapState saved;
        try
        {
            saved = PartitionMapState.Parser.ParseFrom(state);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new InvalidDataException("not a state of the part 'partitions'", e);
        }

        Current = saved.Map is null ? null : PartitionMapView.Of(saved.Map);
        _highestGroup = saved.HighestGroup;
        _orders.Clear();
        _orders.AddRange(saved.Orders);
    }

    void Take(PartitionMap map)
    {
        Current = PartitionMapView.Of(map);
        foreach (var partition in map.Partitions) _highestGroup = Math.Max(_highestGroup, Math.Max(partition.Group, partition.Merged?.Group ?? 0));
    }
}
