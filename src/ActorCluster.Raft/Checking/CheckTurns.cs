using ActorCluster.Protocol;
using Proto;

namespace ActorCluster.Raft.Replicas;

/// <summary>
/// Lets the groups that a node leads start their checks one at a time, in the order in which they became due. Each replica holds a captured state
/// until it is hashed, so checks must wait before they start, and not in the queue of the hasher. Thread-safe.
/// </summary>
sealed class CheckTurns(Func<GroupId, ReplicaGroup?> find, IRootContext root)
{
    readonly Lock _gate = new();
    readonly List<GroupId> _waiting = [];
    ReplicaGroup? _current;

    /// <summary>Queues a group, whose actor gets a <see cref="CheckTurn"/> later and must then call <see cref="End"/>.</summary>
    public void Request(GroupId group)
    {
        lock (_gate)
        {
            if (!_waiting.Contains(group)) _waiting.Add(group);
        }

        Advance();
    }

    public void End(GroupId group)
    {
        lock (_gate)
        {
            if (_current?.Id == group) _current = null;
        }

        Advance();
    }

    /// <summary>Starts the next turn if none is running. The host also calls it with each tick, because a replica may stop during its turn.</summary>
    public void Advance()
    {
        lock (_gate)
        {
            while (_current is not { IsClosed: false } && _waiting is [var next, ..])
            {
                _waiting.RemoveAt(0);
                _current = find(next);
                if (_current is not null) root.Send(_current.Pid!, CheckTurn.Instance);
            }
        }
    }
}

/// <summary>Notifies a group that it may start its check.</summary>
sealed record CheckTurn
{
    public static readonly CheckTurn Instance = new();
}
