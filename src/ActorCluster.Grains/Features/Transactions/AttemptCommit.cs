using ActorCluster.Calls;
using ActorCluster.Grains.Diagnostics;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Tables;
using Google.Protobuf;

namespace ActorCluster.Grains.Features.Transactions;

/// <summary>The request that a transaction executes. The partition of its key stores its reply together with the decision.</summary>
sealed record CommitAnchor(string Key, SessionRef? Session, ulong Hash)
{
    /// <summary>Gets the <see cref="CommandReply.Subject"/> of the stored reply, or 0.</summary>
    public ulong Subject { get; init; }
}

/// <summary>How an attempt ended.</summary>
/// <param name="Failure">Why it is not known to have succeeded, or null.</param>
/// <param name="Retries">Whether it had no effect, and another attempt may succeed.</param>
/// <param name="Stored">The reply that the log has for the request, from this attempt or an earlier one.</param>
readonly record struct AttemptEnd(Failure? Failure, bool Retries = false, CommandReply? Stored = null)
{
    /// <summary>Gets whether the failure concerns the entry of the commit, whose outcome a retry of the request finds out.</summary>
    public bool IsInDoubt { get; init; }

    public static AttemptEnd Rejected(Failure failure) => new(TransactionFailures.Discarded(failure), TransactionFailures.IsRetryable(failure));
}

/// <summary>
/// Ends one attempt, on the leader of its anchor's partition (its home). The other partitions prepare concurrently. One entry of the home then
/// checks and writes its own share, decides, and stores the reply. Finally, the others resolve. This node may fail at any point, because
/// <see cref="GrainLockKeeper"/> finishes the rest.
/// </summary>
sealed class AttemptCommit(NodeTransactions node, ulong attempt, TransactionReport report, CommitAnchor anchor)
{
    List<CallGrain>? _oneWayCalls;

    /// <summary>Gets whether the attempt has reserved its table items.</summary>
    public bool HasReservations { get; init; }

    /// <summary>Gets whether only the runtime continues after the attempt, so that it can stay on the thread of a replica or a mailbox.</summary>
    public bool ContinuesInline { get; init; }

    /// <param name="reply">The reply to store, or null if the transaction's code failed.</param>
    public async Task<AttemptEnd> RunAsync(ByteString? reply)
    {
        var end = await EndAsync(report.FirstFailure is null ? reply : null).ConfigureAwait(false);
        if (end.Failure is not null) node.Release(attempt, report);
        for (var i = 0; HasReservations && i < report.Items.Count; i++) node.Reservations.Release(attempt, report.Items[i]);
        GrainMetrics.CountAttempt(
            end.Retries ? "retried" : end.IsInDoubt ? "unknown" : end.Failure is null && reply is not null ? "committed" : "failed");
        if (!ContinuesInline || end.Retries) await node.YieldAsync();
        return end;
    }

    ValueTask<AttemptEnd> EndAsync(ByteString? reply)
    {
        if (report.Health != AttemptHealth.Sound) return new(new AttemptEnd(report.FirstFailure, Retries: report.Health == AttemptHealth.Conflict));
        var home = node.Admit(anchor.Key);
        if (home.IsRejected) return new(AttemptEnd.Rejected(home.Failure));

        // The report may come from an application node.
        foreach (var item in report.Items.AsSpan())
            if (home.Replica.Part<ITransactionTables>().CheckForm(item) is { } malformed) return new(AttemptEnd.Rejected(malformed));
        if (!TryReadOneWayCalls()) return new(AttemptEnd.Rejected(TransactionFailures.Invalid("one_way_calls has an item that is not a call")));
        var shares = Divide(home.Map);
        if (reply is null || !Writes()) return ValidateAsync([.. shares.Values]);
        var own = shares.Remove(home.Partition.Id, out var share) ? share : new TransactionShare();
        return CommitAsync(home.Replica, home.Map.RangeOf(home.Partition), own, [.. shares.Values], reply);
    }

    bool TryReadOneWayCalls()
    {
        if (report.OneWayCalls.Count == 0) return true;
        try
        {
            _oneWayCalls = [.. report.OneWayCalls.Select(call => CallGrain.Parser.ParseFrom(call))];
            return _oneWayCalls.TrueForAll(request => request.Call is not null);
        }
        catch (InvalidProtocolBufferException)
        {
            return false;
        }
    }

    bool Writes()
    {
        foreach (var participant in report.Participants.AsSpan())
            if (participant.MayWrite) return true;

        // Only a stored reply keeps the retry of a transaction from making its one-way calls again.
        return report.OneWayCalls.Count > 0 || report.Items.Any(item => item.Changes.Count > 0);
    }

    /// <summary>
    /// Checks an attempt that writes nothing. If all that it read is still current, all of it was current when its last call returned. A failure is
    /// checked too, so that a caller never gets an exception that an inconsistent state has caused.
    /// </summary>
    async ValueTask<AttemptEnd> ValidateAsync(TransactionShare[] shares)
    {
        var replies = await SendAsync(shares, share => new CommitRequest { Validate = share }).ConfigureAwait(false);
        return RejectionOf(replies) is { } rejection ? AttemptEnd.Rejected(rejection) : new AttemptEnd(report.FirstFailure);
    }

    async ValueTask<AttemptEnd> CommitAsync(PartitionReplica home, HashRange range, TransactionShare own, TransactionShare[] others, ByteString reply)
    {
        (own.Transaction, var unnamed) = others.Length == 0 ? default : await node.Homes.CreateAsync(home, range).ConfigureAwait(false);
        if (unnamed is not null) return AttemptEnd.Rejected(unnamed);
        var (command, lost) = await node.Shares.SealAsync(attempt, own, discards: false).ConfigureAwait(false);
        if (lost is not null) return AttemptEnd.Rejected(lost);
        foreach (var share in others) share.Transaction = command.Transaction;
        var prepared = others.Length == 0 ? [] : await SendAsync(others, share => new CommitRequest { Prepare = share }).ConfigureAwait(false);

        if (RejectionOf(prepared) is { } rejection)
        {
            node.Shares.End(command, 0);
            _ = ResolveAsync(others, prepared, commitMs: null);
            return AttemptEnd.Rejected(rejection);
        }

        command.Commit = CommitPointOf(others, prepared, reply);
        var (stored, failure, version) = await node.Shares.ProposeAsync(home, command, anchor).ConfigureAwait(false);
        failure = node.Shares.Conclude(command, stored, failure);
        // The entry may still commit, so the others must not be aborted. Their leaders find out the decision.
        if (stored is null && failure!.Outcome == OutcomeKind.Unknown) return new AttemptEnd(failure) { IsInDoubt = true };
        // A reply with another version belongs to an earlier attempt of the same request.
        var isCommitted = failure is null && stored!.Version == version;
        if (failure is null) node.Shares.End(command, isCommitted ? version : 0);
        var resolved = ResolveAsync(others, prepared, isCommitted ? (ulong)stored!.Number : null);
        if (isCommitted) _oneWayCalls?.ForEach(node.Grains.SendOneWay);
        if (!resolved.IsCompleted) resolved = resolved.WaitAsync(node.Context.Deadlines.After(node.Caller.AttemptTimeout / 2));
        await resolved.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (failure is null) return new AttemptEnd(null, Stored: stored);
        return failure.Outcome == OutcomeKind.Unknown ? new AttemptEnd(failure) { IsInDoubt = true } : AttemptEnd.Rejected(failure);
    }

    CommitPoint CommitPointOf(TransactionShare[] others, CommitReply[] prepared, ByteString reply)
    {
        var commit = new CommitPoint { Reply = reply, Subject = anchor.Subject };
        foreach (var share in prepared) commit.EarliestMs = Math.Max(commit.EarliestMs, share.ClockMs);
        foreach (var share in others)
        {
            foreach (var participant in share.Participants.AsSpan()) commit.Grains.Add(participant.Key());
            if (share.Items.Count > 0) commit.Routes.Add(share.Items.Select(item => item.Route).Distinct());
        }

        return commit;
    }

    /// <summary>
    /// Sends the outcome. Safety does not require waiting for it. The task waits only for items, because a lock would reject the caller's next write
    /// to an item, whereas a call queues at its grain.
    /// </summary>
    Task ResolveAsync(TransactionShare[] shares, CommitReply[] prepared, ulong? commitMs)
    {
        if (report.Items.Count > 0) return SendAsync(shares, share => ResolutionOf(share, commitMs));
        for (var i = 0; i < shares.Length; i++)
        {
            var step = Route(ResolutionOf(shares[i], commitMs), shares[i]);
            if (commitMs is not null && prepared[i].Version is > 0 and var version)
                step.EarlyEnd = new EndHold { Hold = shares[i].Participants[0].Hold, Version = version };
            node.NotifyLeader(step);
        }

        return Task.CompletedTask;
    }

    static CommitRequest ResolutionOf(TransactionShare share, ulong? commitMs)
    {
        var resolution = new Resolution
        {
            Outcome = new ResolvedTransaction { Transaction = share.Transaction, Commit = commitMs is not null, CommitMs = commitMs ?? 0 },
            HasItems = share.Items.Count > 0,
        };
        for (var i = 0; i < share.Participants.Count; i++) resolution.Grains.Add(share.Participants[i].Key());
        return new CommitRequest { Resolve = new Resolutions { Transactions = { resolution } } };
    }

    Task<CommitReply[]> SendAsync(TransactionShare[] shares, Func<TransactionShare, CommitRequest> stepOf) =>
        Task.WhenAll(Array.ConvertAll(shares, share => node.CallLeaderAsync(Route(stepOf(share), share))));

    CommitRequest Route(CommitRequest step, TransactionShare share)
    {
        step.Attempt = attempt;
        step.Key = share.Participants.Count > 0 ? share.Participants[0].Identity : TransactionRows.RouteOf(share.Items[0].Route);
        return step;
    }

    /// <summary>A conflict takes precedence, because another rejection may result from what the attempt has read.</summary>
    static Failure? RejectionOf(CommitReply[] replies) => Array.TrueForAll(replies, reply => reply.Rejection is null)
        ? null
        : replies.Select(reply => reply.Rejection).OfType<Failure>().MaxBy(TransactionFailures.IsRetryable);

    Dictionary<uint, TransactionShare> Divide(PartitionMapView map)
    {
        var shares = new Dictionary<uint, TransactionShare>();
        foreach (var participant in report.Participants.AsSpan()) ShareOf(participant.Identity).Participants.Add(participant);
        foreach (var item in report.Items.AsSpan()) ShareOf(TransactionRows.RouteOf(item.Route)).Items.Add(item);
        return shares;

        TransactionShare ShareOf(string key)
        {
            var partition = map.Find(key).Id;
            return shares.TryGetValue(partition, out var share) ? share : shares[partition] = new TransactionShare();
        }
    }
}
