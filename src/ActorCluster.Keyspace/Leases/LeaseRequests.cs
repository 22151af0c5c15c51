using ActorCluster.Calls;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Keyspace.Leases;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace;

/// <summary>
/// Handles lease operations on a leader. One partition stores all leases. Each partition with leased keys queries it for leases that have ended, and
/// removes their keys through its own log. The two logs alone determine the remaining work, so a new leader resumes after a failover. Thread-safe.
/// </summary>
/// <param name="replica">The replica that executes reads and writes.</param>
/// <param name="machine">The replica's state machine.</param>
/// <param name="keys">Provides the partition's clock.</param>
/// <param name="router">Sends requests to other partitions.</param>
/// <param name="options">Limits and timeouts.</param>
/// <param name="time">The node's time provider.</param>
sealed class LeaseRequests(
    PartitionReplica replica, PartitionStateMachine machine, KeyRequests keys, KvRouter router, KeyspaceOptions options, TimeProvider time)
{
    /// <summary>How often a partition checks the leases of its keys.</summary>
    static readonly TimeSpan SweepEvery = TimeSpan.FromSeconds(1);

    readonly DeadlineTokens _deadlines = new(time);
    long? _sweptAt;
    int _isSweeping;

    /// <summary>Executes a request on the partition that stores the leases.</summary>
    public async ValueTask<KvReply> ExecuteAsync(KvRequest request, SessionRef? session, CancellationToken ct)
    {
        var lease = request.Lease;
        if (!LeaseRules.IsWrite(lease)) return await ReadAsync(lease, ct);
        if (lease.Grant is not null && replica.Full() is { } full) return Fail(full);
        var reply = await replica.WriteAsync(request, session, ct);
        if (lease.HasRevoke && reply.Found) await HurryAsync(lease.Revoke);
        return reply;
    }

    /// <summary>Puts a key under a lease. If the lease ends between the check and the log entry, the next sweep removes the key.</summary>
    public async ValueTask<KvReply> PutAsync(KvRequest request, SessionRef? session, CancellationToken ct)
    {
        var (ended, failure) = await SiftAsync([request.Put.Lease], ct);
        return failure is null ? await replica.WriteAsync(request, session, leaseHasEnded: ended!.Ids.Count > 0, ct) : Fail(failure);
    }

    /// <summary>Lists the keys of a lease. If the lease has ended, its keys are removed first.</summary>
    public async ValueTask<KvReply> ScanAsync(KvRequest request, CancellationToken ct) =>
        machine.Leased.Latest.KeysOf(request.Scan.Lease).Any() && await DropEndedAsync([request.Scan.Lease], ct) is { } failure
            ? Fail(failure)
            : await keys.ScanAsync(request, ct);

    /// <summary>Removes the keys of all ended leases, if a sweep is due. After a failure, the leader at the next sweep retries.</summary>
    public async Task SweepAsync()
    {
        if (Interlocked.Exchange(ref _isSweeping, 1) != 0) return;
        try
        {
            if (_sweptAt is { } last && time.GetElapsedTime(last) < SweepEvery) return;
            _sweptAt = time.GetTimestamp();
            // Each page has its own deadline. With a shared one, a slow node would never reach the last leases.
            foreach (var page in machine.Leased.Latest.Leases().Chunk(LeaseRules.MaxSifted))
                if (await DropEndedAsync(page, _deadlines.After(options.RequestTimeout)) is not null) return;
        }
        finally
        {
            Volatile.Write(ref _isSweeping, 0);
        }
    }

    /// <summary>Reads leases. An expiry is committed to the log before it is reported, so no later leader keeps the lease alive.</summary>
    async ValueTask<KvReply> ReadAsync(KvLeaseRequest request, CancellationToken ct)
    {
        while (true)
        {
            var (clock, noClock) = await keys.Clock.ReadAsync(ct);
            if (noClock is not null) return Fail(noClock);
            var (reply, failure) = await replica.ReadAsync(
                LeaseIds.Home, m => KeyRequests.MustPass(m, clock.Ms) ? null : Answer(request, m.Leases, Math.Max(clock.Ms, m.ClockMs)), ct);
            if (reply is not null) return reply;
            if ((failure ?? await keys.PassAsync(clock, ct)) is { } unread) return Fail(unread);
        }
    }

    KvReply Answer(KvLeaseRequest request, LeaseTable leases, ulong clockMs)
    {
        var reply = new KvReply { Partition = replica.Partition.Id };
        if (request.Sift is { } asked) reply.Ended = new LeaseList { Ids = { asked.Ids.Where(id => !leases.Lives(id, clockMs)) } };
        else reply.Lease = leases.Find(request.Look, clockMs);
        reply.Found = reply.Lease is not null;
        return reply;
    }

    /// <summary>
    /// Makes all partitions remove a lease's keys now, as a side effect of listing them. The revocation stands whatever the outcome, and its reply
    /// must be sent before the caller retries at another node.
    /// </summary>
    async Task HurryAsync(string lease)
    {
        Task listed = router.ListAsync(new KeyQuery { Lease = lease, KeysOnly = true, Limit = 1 }, _deadlines.After(options.AttemptTimeout / 2));
        await listed.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    async ValueTask<Failure?> DropEndedAsync(string[] leases, CancellationToken ct)
    {
        var (ended, failure) = await SiftAsync(leases, ct);
        for (var hasMore = ended?.Ids.Count > 0; hasMore;)
        {
            var (reply, undone, _) = await replica.ProposeWithIndexAsync(Commands.DropLeased(ended!, replica.NowMs), ct);
            // the caller requested only a read, so the outcome is NotExecuted either way
            if (reply is null) return Failures.NotExecuted(undone!.Code, undone.Message);
            hasMore = reply.Found;
        }

        return failure;
    }

    /// <summary>
    /// Returns which of the given leases have ended. A failure does not identify the lease partition, because the caller would mistake it for the
    /// partition that it called.
    /// </summary>
    async ValueTask<(LeaseList? Ended, Failure? Failure)> SiftAsync(string[] leases, CancellationToken ct)
    {
        var reply = await router.ExecuteAsync(
            LeaseIds.Home, new KvRequest { Lease = new KvLeaseRequest { Sift = new LeaseList { Ids = { leases } } } }, ct);
        return reply.Failure is { } failure
            ? (null, Failures.NotExecuted(
                failure.Code == ErrorCode.Overloaded ? failure.Code : ErrorCode.NoQuorum,
                $"the partition that stores the leases is unavailable: {failure.Message}"))
            : (reply.Ended, null);
    }

    KvReply Fail(Failure failure) => new() { Failure = failure, Partition = replica.Partition.Id };
}
