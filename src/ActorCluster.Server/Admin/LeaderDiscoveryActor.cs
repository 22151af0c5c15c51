using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using Proto;
using MemberState = ActorCluster.Protocol.Membership.MemberState;

namespace ActorCluster.Admin;

/// <summary>
/// Discovers the leaders of partitions that have no replica on this node, by polling the admin actor of a node that has one. Polling is needed
/// because this node is not notified when those leaders change. It is idle on a node that has a replica of every partition.
/// </summary>
sealed class LeaderDiscoveryActor(KeyspaceState state, TimeProvider time) : IActor
{
    public const string Name = "leader-scout";

    static readonly TimeSpan Every = TimeSpan.FromSeconds(1);

    ITimer? _timer;
    uint _turn;

    public Task ReceiveAsync(IContext context)
    {
        switch (context.Message)
        {
            case Started:
                var (root, self) = (context.System.Root, context.Self);
                _timer = time.CreateTimer(_ => root.Send(self, Look.Instance), null, Every, Every);
                break;
            case Look:
                Ask(context);
                break;
            case Partitions heard:
                Learn(heard);
                break;
            case Stopping or Restarting:
                _timer?.Dispose();
                break;
        }

        return Task.CompletedTask;
    }

    void Ask(IContext context)
    {
        var elsewhere = state.Map?.Partitions.Where(IsElsewhere).ToArray() ?? [];
        if (elsewhere.Length == 0) return;
        var turn = _turn++;
        var asked = elsewhere.FirstOrDefault(p => !state.Route(p).IsKnown) ?? elsewhere[turn % elsewhere.Length];
        var holders = asked.Replicas.Where(r => state.Members.Find(r) is { State: MemberState.Up }).ToArray();
        if (holders.Length == 0) return;
        var holder = state.Members.Find(holders[turn % holders.Length])!;
        context.Request(PID.FromAddress(holder.Address, AdminActor.Name), new GetPartitions());
    }

    bool IsElsewhere(PartitionView partition) => state.Replica(partition.Group) is null;

    void Learn(Partitions heard)
    {
        foreach (var info in heard.Partitions_)
        {
            if (new NodeUid(info.Leader).IsNone || info.LeaderAddress.Length == 0) continue;
            if (state.Map?.ById(info.Partition.Id) is { } partition && IsElsewhere(partition)
                && (!state.Route(partition).IsKnown || info.Term > state.Route(partition).Term))
                state.Learn(partition.Id, info.LeaderAddress, info.Term);
        }
    }

    sealed class Look
    {
        public static readonly Look Instance = new();
    }
}
