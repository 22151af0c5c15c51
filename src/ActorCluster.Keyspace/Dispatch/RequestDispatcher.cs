using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Links;
using ActorCluster.Raft;

namespace ActorCluster.Keyspace;

/// <summary>
/// Passes requests for partitions to the features that handle them, decides whether this node may execute a request, and sets its deadline. Every
/// rejection is <c>NotExecuted</c>. The dispatcher has no state of its own, is thread-safe, and allocates nothing to admit a request.
/// </summary>
sealed class RequestDispatcher(KeyspaceState state, DeadlineTokens deadlines)
{
    /// <summary>Returns how long the caller waits for the response to a request, or zero if the request does not specify it.</summary>
    public static TimeSpan TimeLeft(LinkMessage request) => TimeSpan.FromMilliseconds(request.TimeLeftMs);

    /// <summary>Registers a feature's handler for one type of request.</summary>
    /// <param name="handlers">The node's handlers.</param>
    /// <param name="content">The type of request.</param>
    /// <param name="execute">Validates the request, calls <see cref="Admit"/> and executes one attempt.</param>
    /// <param name="envelope">Wraps the reply in a message.</param>
    /// <param name="failureOf">
    /// Returns the reply's failure, to which the dispatcher adds the map version after a split, so that a client refreshes its map. If null, the
    /// reply is sent unchanged.
    /// </param>
    /// <param name="forClients">Whether clients may send the request. Nodes always may.</param>
    /// <param name="recordsAt">Returns the partition that records a handler's request (<see cref="PartitionRecords"/>), or is null.</param>
    public void Register<TReply>(
        LinkHandlers handlers,
        LinkMessage.ContentOneofCase content,
        Func<LinkPeer, LinkMessage, ValueTask<TReply>> execute,
        Func<TReply, LinkMessage> envelope,
        Func<TReply, Failure?>? failureOf = null,
        bool forClients = false,
        Func<LinkMessage, RequestTarget>? recordsAt = null)
    {
        handlers.Answer(content, RespondAsync, forClients);

        async ValueTask<LinkMessage> RespondAsync(LinkPeer from, LinkMessage request)
        {
            if (request.Nested is not null && !from.RunsGrains) request.Nested = null;
            var reply = await execute(from, request);
            state.Complete(failureOf?.Invoke(reply));
            var response = envelope(reply);
            if (request.Nested is not { } nested || recordsAt is null || ReplicaOf(recordsAt(request))?.Nested is not { } records) return response;

            // This follows the read, so a replica that has shown the write of an earlier run also has its record.
            if (records.ReplayRead(nested) is { } first) return new LinkMessage { GrainReply = first };
            response.NestedReport = records.ReportOn(nested);
            return response;
        }
    }

    /// <summary>Returns this node's replica of a request's partition, whether it leads or not, or null.</summary>
    public PartitionReplica? ReplicaOf(in RequestTarget target) =>
        state.Map is { } map && Find(map, target) is { } partition ? state.Replica(partition.Group) : null;

    /// <summary>
    /// Admits a valid request. Clients can observe the order of the checks: the node is not fenced, it knows the map, the partition exists and is
    /// the one that the caller expects, the node has a replica, the replica is the leader, no restore is in progress or required, and memory
    /// is free.
    /// </summary>
    /// <param name="target">The request's partition.</param>
    /// <param name="anyReplica">Whether a follower may execute the request.</param>
    /// <param name="needsMemory">Whether the request makes the partition's state grow.</param>
    public AdmissionResult Admit(in RequestTarget target, bool anyReplica = false, bool needsMemory = false)
    {
        if (state.Fence is { } fence) return new(fence);
        if (state.Map is not { } map) return new(KeyspaceState.NoMap());
        if (Find(map, target) is not { } partition) return new(target.Id is { } id ? state.NoPartition(id) : NoTarget());
        if (CheckOwner(map, partition, target) is { } misrouted) return new(misrouted, partition);
        if (state.Replica(partition.Group) is not { } replica) return new(state.NotLeader(partition), partition);
        var status = replica.Group.Status;
        var isLeader = status.Role == RaftRole.Leader;
        if (!isLeader && !anyReplica) return new(state.NotLeader(partition), partition);
        if (isLeader && !state.EnsureTimeIsSet()) return new(state.NotLeader(partition), partition);
        // Only a ready leader knows whether the restore has ended.
        if (replica.IsRestoring && !target.IsForRestore)
            return new(status.LeaderReady ? RestoreSteps.Unfinished() : state.NotLeader(partition), partition);
        if (state.Members.Archive is { IsClosed: true } archive && !replica.HasRestoreBegun && !target.IsForRestore)
            return new(status.LeaderReady ? RestoreSteps.Required(archive.LostCluster) : state.NotLeader(partition), partition);
        return new(needsMemory ? replica.Full() : null, partition, map, replica, isLeader, status.Term);
    }

    /// <summary>Returns a token that is canceled after a timeout, or when the caller stops waiting if that is sooner.</summary>
    /// <param name="timeout">The longest time that the request may take.</param>
    /// <param name="timeLeft">The time until the caller's deadline, or zero if only the timeout applies.</param>
    public CancellationToken Deadline(TimeSpan timeout, TimeSpan timeLeft = default) =>
        deadlines.After(timeLeft > TimeSpan.Zero && timeLeft < timeout ? timeLeft : timeout);

    static PartitionView? Find(PartitionMapView map, in RequestTarget target) =>
        target.Key is { } key ? map.Find(key) : target.Id is { } id ? map.ById(id) : target.Partition;

    Failure? CheckOwner(PartitionMapView map, PartitionView partition, in RequestTarget target)
    {
        if (target.SessionPartition is { } expected && expected != partition.Id) return state.WrongPartition(partition);
        if (target.OtherKeys is null) return null;
        foreach (var key in target.OtherKeys)
        {
            if (map.Find(key).Id != partition.Id)
                return Failures.NotExecuted(ErrorCode.WrongPartition, $"partition {partition.Id} does not own all keys of the request");
        }

        return null;
    }

    static Failure NoTarget() => Failures.NotExecuted(ErrorCode.InvalidArgument, "key is missing; expected any key of the target partition");
}
