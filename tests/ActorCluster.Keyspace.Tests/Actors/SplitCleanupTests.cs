using ActorCluster.Keyspace.Actors;
using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;
using Proto;

namespace ActorCluster.Keyspace.Tests.Actors;

/// <summary>Tests that the removal of the other half after a split leaves time for requests.</summary>
public sealed class SplitCleanupTests
{
    static readonly NodeUid Self = new(1);
    static readonly GroupId Parent = new(GroupId.FirstPartition);

    readonly SlowClock _clock = new();
    readonly TestPartition _partition = new();
    readonly KeyspaceState _state = new(Self);
    readonly SplitWork _work;

    public SplitCleanupTests()
    {
        for (var key = 0; key < 3_500; key++) _partition.Put($"{key}", "value");
        _partition.Apply(new() { Split = new SplitPartition { At = 1UL << 63, Partition = 1, Group = 1001, Generation = 2, Voters = { 1 } } });
        _partition.Apply(new() { DropSplitOff = new() { Group = 1001 } });
        var store = new ReplicaStore((group, _, _) => new StillReplica(group), _ => true, _ => Task.CompletedTask);
        _work = new SplitWork(_state, store, new KeyspaceOptions(), new DeadlineTokens(TimeProvider.System), _clock);
    }

    [Fact]
    public async Task Each_batch_is_followed_by_a_longer_pause()
    {
        await using var system = new ActorSystem();

        await TidyAsync(system, carriedBy: 0);

        await UntilAsync(() => !_partition.Machine.HasLeftovers);
        Assert.Equal(Enumerable.Repeat(2 * SlowClock.Step, 3), _clock.Pauses);
    }

    [Fact]
    public async Task A_new_group_commits_before_its_cleanup_begins()
    {
        await using var system = new ActorSystem();
        var bytes = _partition.Machine.Bytes;

        await TidyAsync(system, carriedBy: 98);

        Assert.Equal((true, bytes), (_partition.Machine.HasLeftovers, _partition.Machine.Bytes));
    }

    [Fact]
    public async Task The_next_split_does_not_wait_for_the_cleanup_but_ends_it()
    {
        await using var system = new ActorSystem();
        _clock.HoldsPauses = true;
        await TidyAsync(system, carriedBy: 0);
        await UntilAsync(() => _clock.Pauses.Count == 1);
        var map = PartitionMapView.BuildFirst(1, 1, [Self]);
        (map.Version, map.Partitions[0].Generation) = (map.Version + 1, 3);
        map.Partitions.Add(new Partition(map.Partitions[0]) { Id = 2, FirstHash = 1UL << 62, Group = 1002, CarriedBy = Parent.Value });
        map.Partitions.Add(new Partition(map.Partitions[0]) { Id = 1, FirstHash = 1UL << 63, Group = 1001 });
        _state.Update(MembershipSnapshot.Empty(Self) with { Partitions = map });

        await OnHostAsync(system, context => _work.GoOn(context, [Parent]));

        await UntilAsync(() => _partition.Machine.Carried is not null);
        var bytes = _partition.Machine.Bytes;
        await Task.Run(_clock.EndPause);
        Assert.Equal((1, bytes), (_clock.Pauses.Count, _partition.Machine.Bytes));
    }

    static Task<bool> OnHostAsync(ActorSystem system, Action<IContext> step)
    {
        var host = system.Root.Spawn(Props.FromFunc(context =>
        {
            if (context.Message is not string) return Task.CompletedTask;
            step(context);
            context.Respond(true);
            return Task.CompletedTask;
        }));
        return system.Root.RequestAsync<bool>(host, "step", Soon);
    }

    /// <summary>Returns when the first batch has run, if any has started.</summary>
    Task<bool> TidyAsync(ActorSystem system, ulong carriedBy)
    {
        var map = PartitionMapView.BuildFirst(1, 1, [Self]);
        map.Partitions[0].CarriedBy = carriedBy;
        _state.Update(MembershipSnapshot.Empty(Self) with { Partitions = map });
        var (partition, machine) = (_state.Map!.Partitions[0] with { Generation = 2 }, _partition.Machine);
        _state.Add(new PartitionReplica(partition, new OnlyReplica(machine) { Role = RaftRole.Leader }, machine, new(), TimeProvider.System));
        return OnHostAsync(system, _work.Tidy);
    }

    /// <summary>Advances whenever it is read, and normally ends each pause immediately.</summary>
    sealed class SlowClock : TimeProvider
    {
        public static readonly TimeSpan Step = TimeSpan.FromMilliseconds(10);

        long _now;
        Action? _endPause;

        public List<TimeSpan> Pauses { get; } = [];

        public bool HoldsPauses { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => _now += Step.Ticks;

        /// <summary>Continues the cleanup on this thread, until its next pause or its end.</summary>
        public void EndPause() => _endPause!();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _endPause = () => callback(state);
            Pauses.Add(dueTime);
            return System.CreateTimer(callback, state, HoldsPauses ? Timeout.InfiniteTimeSpan : TimeSpan.Zero, period);
        }
    }
}
