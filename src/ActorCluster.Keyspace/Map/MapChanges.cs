using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Membership.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Keyspace;

/// <summary>
/// Requests changes to the partition map from any node. The coordinator's leader commits the change and returns the outcome. Thread-safe.
/// </summary>
sealed class MapChanges(MembershipService membership, NodeLinks links, TimeProvider time)
{
    readonly CoordinatorLeader _leader = new(membership, links, time);

    /// <summary>Gets the work that precedes the request for a change and may reject it, or null.</summary>
    internal Func<PartitionMapCommand, CancellationToken, Task<Failure?>>? Prepare { get; init; }

    /// <summary>Registers the handler for map changes that other nodes request.</summary>
    public void Serve() => links.Handlers.Answer(
        LinkMessage.ContentOneofCase.ChangeMap,
        async (_, question) =>
            new LinkMessage { MapChanged = await CommitAsync(question.ChangeMap, links.Deadlines.After(CoordinatorLeader.Attempt)) });

    /// <summary>Requests that a change be committed.</summary>
    /// <param name="command">The change.</param>
    /// <param name="ct">Cancels the request. The change may still be committed.</param>
    /// <returns>The current map version, and the failure if nothing was changed.</returns>
    public async Task<PartitionMapReply> AskAsync(PartitionMapCommand command, CancellationToken ct)
    {
        if (Prepare is { } prepare && await prepare(command, ct) is { } rejection) return Fail(rejection);
        var (answer, failure) = await _leader.AskAsync(
            () => new LinkMessage { ChangeMap = command }, static answer => answer.MapChanged?.Failure, ct);
        return answer?.MapChanged ?? Fail(failure);
    }

    /// <summary>
    /// Plans a change against the map and requests that it be committed. A rejection is final only if that map is current; if a newer map exists, the
    /// change is planned again.
    /// </summary>
    /// <param name="plan">Returns the change for a given map, or the reason why none is possible.</param>
    /// <param name="ct">Cancels the request. The change may still be committed.</param>
    /// <returns>The current map version, and the failure if nothing was changed.</returns>
    public Task<PartitionMapReply> PlanAsync(
        Func<PartitionMapView, ValueTask<(PartitionMapCommand? Command, Failure? Refused)>> plan, CancellationToken ct) =>
        PlanAsync(order: 0, plan, ct);

    /// <summary>Plans and commits a change, unless a request with the same order number has been executed.</summary>
    internal async Task<PartitionMapReply> PlanAsync(
        ulong order, Func<PartitionMapView, ValueTask<(PartitionMapCommand? Command, Failure? Refused)>> plan, CancellationToken ct)
    {
        while (membership.Current.Partitions is { } known)
        {
            var (command, refused) = await plan(PartitionMapView.Of(known));

            // An empty command changes nothing. Its rejection reports the current version, and it succeeds only for an executed order.
            var reply = await AskAsync(new PartitionMapCommand(refused is null ? command : new()) { Order = order }, ct);
            if (reply.Failure is not null) reply.Failure = refused ?? reply.Failure;
            if (reply.Failure is null || reply.Version <= known.Version || !await WaitForVersionAsync(reply.Version, ct)) return reply;
        }

        return Fail(Failures.NotExecuted(ErrorCode.NotAMember, "this node does not know the partition map yet"));
    }

    /// <summary>Waits until this node knows the given map version or a newer one. Returns false on timeout.</summary>
    async Task<bool> WaitForVersionAsync(ulong version, CancellationToken ct)
    {
        var heard = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        membership.Changed += Look;
        Look(membership.Current);
        await heard.Task.WaitAsync(ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        membership.Changed -= Look;
        return !ct.IsCancellationRequested;

        void Look(MembershipSnapshot members)
        {
            if (members.Partitions?.Version >= version) heard.TrySetResult();
        }
    }

    async Task<PartitionMapReply> CommitAsync(PartitionMapCommand command, CancellationToken ct)
    {
        var (reply, failure) = await _leader.CommitAsync(PartitionMapPart.PartName, command, ct);
        return reply as PartitionMapReply ?? Fail(failure);
    }

    static PartitionMapReply Fail(Failure? failure) =>
        new() { Failure = failure ?? Failures.Unknown(ErrorCode.Internal, "unexpected reply to a change of the partition map") };
}
