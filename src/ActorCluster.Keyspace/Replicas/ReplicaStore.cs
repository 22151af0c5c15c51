using ActorCluster.Keyspace.Splitting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft;
using ActorCluster.Raft.Storage;

namespace ActorCluster.Keyspace;

/// <summary>
/// Opens the replica on this node's disk, or creates one with the given voters if there is none. A replica that joins an existing group is not among
/// those voters, because it must decide nothing before it has the group's log.
/// </summary>
delegate IReplicaGroup OpenReplica(GroupId group, IReadOnlyList<NodeUid> firstVoters, IStateMachine machine);

/// <summary>Provides access to this node's replicas.</summary>
/// <param name="Open">Opens a replica.</param>
/// <param name="IsOnDisk">
/// Returns whether the node's log held a replica of a group at startup, as opposed to only the remains of a deleted one.
/// </param>
/// <param name="ForgetAsync">Deletes a replica that its group has excluded (<see cref="RaftHost.ForgetAsync"/>).</param>
sealed record ReplicaStore(OpenReplica Open, Func<GroupId, bool> IsOnDisk, Func<GroupId, Task> ForgetAsync)
{
    /// <summary>Gets a function that returns whether the node's log has any record of a group's replica, even a deleted one.</summary>
    public Func<GroupId, bool> IsKnown { get; init; } = static _ => true;

    /// <summary>Gets a function that creates a replica of a group that starts from an initial state (<see cref="RaftHost.Found"/>).</summary>
    public Func<SplitOff, IStateMachine, IReplicaGroup> Found { get; init; } = static (state, _) =>
        throw new NotSupportedException($"this store cannot create group {state.Group}");

    /// <summary>Gets a function that has the replicas of a merge reserve disk space for its result, and returns whether enough of them can.</summary>
    internal Func<PartitionView, Task<bool>> TryReserveForMergeAsync { get; init; } = static _ => Task.FromResult(true);

    /// <summary>Gets the action that announces how many replicas are about to open, each of which may need an election.</summary>
    internal Action<int> Expect { get; init; } = static _ => { };

    /// <summary>Creates a store for a host's replicas from the groups recovered from the node's storage.</summary>
    public static ReplicaStore Of(RaftHost host, IReadOnlyList<RecoveredGroup> recovered)
    {
        var held = recovered.ToDictionary(g => g.Group);
        return new ReplicaStore(
            (group, voters, machine) => held.TryGetValue(group, out var found)
                ? host.Start(found, () => machine)
                : host.Start(group, new GroupConfig { Voters = { voters.Select(v => v.Value) } }, () => machine),
            group => held.TryGetValue(group, out var found) && found.Suspicion is not { IsForgotten: true },
            host.ForgetAsync)
        {
            Expect = host.Watch.Expect,
            IsKnown = group => held.ContainsKey(group) || host.IsKnown(group),
            Found = (state, machine) =>
            {
                var group = state.Linked is { } linked
                    ? host.FoundInFiles(state.Group, state.Snapshot, linked, () => machine)
                    : host.Found(state.Group, state.Snapshot, state.WriteTo, () => machine);
                if (state.Parent is { } parent) host.Reserve?.EndHold(parent);
                return group;
            },
        };
    }
}
