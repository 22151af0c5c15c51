using ActorCluster.Keyspace.Splitting;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace;

/// <summary>
/// Handles a replica's key operations other than plain writes: reads, scans, waits and expiry. Expiry is committed through the log, so an expired key
/// never reappears. Thread-safe.
/// </summary>
/// <param name="replica">The replica that executes reads and writes.</param>
/// <param name="machine">The replica's state machine.</param>
/// <param name="feed">The replica's change feed.</param>
/// <param name="time">The node's time provider.</param>
sealed class KeyRequests(PartitionReplica replica, PartitionStateMachine machine, KeyFeed feed, TimeProvider time)
{
    /// <summary>
    /// How often the clock is written to the log while keys have a TTL. After nodes restart, keys may live longer by up to this interval.
    /// </summary>
    const ulong RememberEveryMs = 60_000;

    readonly DeadlineTokens _deadlines = new(time);
    int _isPassing;

    /// <summary>Gets the partition's clock.</summary>
    public LeaderClock Clock { get; } = new(replica, feed);

    /// <summary>Returns the clock for a write, or no reading if the write does not depend on it.</summary>
    public async ValueTask<(ClockStamp Stamp, Failure? Failure)> StampAsync(KvRequest request, CancellationToken ct)
    {
        // A leader that is catching up does not know yet whether any key has a deadline.
        if (!Clock.IsCatchingUp && !NeedsClock(request)) return default;
        var (stamp, failure) = await Clock.ReadAsync(ct);
        return (NeedsClock(request) ? stamp : default, failure);
    }

    bool NeedsClock(KvRequest request) =>
        machine.NextDeadlineMs > 0 || request.Put?.TtlMs > 0 || request.Add?.TtlMs > 0 || request.Extend?.TtlMs > 0 || request.Lease is not null;

    public async ValueTask<KvReply> GetAsync(string key, CancellationToken ct)
    {
        while (true)
        {
            var (read, failure) = await replica.ReadAsync(key, m => (Entry: m.Find(key), Lease: m.Leased.LeaseOf(key)), ct);
            if (failure is not null) return Fail(failure);
            if (read.Entry is not { } entry) return new KvReply { Partition = replica.Partition.Id };
            var left = 0UL;
            if (entry.ExpiresMs > 0)
            {
                var (clock, unread) = await Clock.ReadAsync(ct);
                if (unread is not null) return Fail(unread);
                if (entry.ExpiresMs <= clock.Ms)
                {
                    if (await PassAsync(clock, ct) is { } notPassed) return Fail(notPassed);
                    continue;
                }

                left = entry.ExpiresMs - clock.Ms;
            }

            var lease = read.Lease is { } id ? new KvLease { Id = id } : null;
            return new KvReply
            {
                Found = true,
                Value = entry.Value,
                Version = entry.Version,
                ContentType = entry.ContentType,
                TtlMs = left,
                Lease = lease,
                Partition = replica.Partition.Id
            };
        }
    }

    /// <summary>Reads one page of keys. A scan examines up to 1 MiB, so it does not run on the thread that applies entries.</summary>
    public async ValueTask<KvReply> ScanAsync(KvRequest request, CancellationToken ct)
    {
        while (true)
        {
            var (clock, unread) = await Clock.ReadAsync(ct);
            if (unread is not null) return Fail(unread);
            var (read, failure) = await replica.ReadAsync(
                m => MustPass(m, clock.Ms) ? default : (Reader: ReaderOf(m, request, clock.Ms), Gone: Gone(request)), ct);
            if ((failure ?? read.Gone) is { } none) return Fail(none);
            if (read.Reader is { } reader)
            {
                var page = reader.Read(request.Scan);
                page.Partition = replica.Partition.Id;
                return page;
            }

            if (await PassAsync(clock, ct) is { } notPassed) return Fail(notPassed);
        }
    }

    public async ValueTask<KvReply> WatchAsync(KvRequest request, CancellationToken ct)
    {
        var watch = request.Watch;
        // If this replica has not reached the position, either the replica is lagging or the position is from another cluster.
        if (watch.After == 0 || watch.After > feed.End)
        {
            var (index, failure) = await replica.ReadAsync(m => m.Version, ct);
            if ((failure ?? Gone(request)) is { } none) return Fail(none);
            var now = KeyHistory.PositionOf(index);
            if (watch.After == 0) return new KvReply { Position = now, Partition = replica.Partition.Id };
            if (watch.After > now) return Fail(KeyFeed.TooOld(watch.After));
        }

        // After a split, the new partition reports changes to the keys that moved.
        if (Gone(request) is { } gone) return Fail(gone);
        var reply = await feed.ReadAsync(watch, _deadlines.After(TimeSpan.FromMilliseconds(watch.WaitMs)));
        reply.Partition = replica.Partition.Id;
        return reply;
    }

    /// <summary>Creates a key that must not exist, once this request reaches the front of the key's queue.</summary>
    public async ValueTask<KvReply> PutInTurnAsync(KvRequest request, SessionRef? session, CancellationToken ct)
    {
        var turn = request.Turn;
        // A request that may already have taken effect must not wait for its own key.
        KvReply? refused = null;
        if (turn.Repeated || request.IdempotencyKey.Length > 0)
        {
            refused = await replica.WriteAsync(request, session, ct);
            if (refused.Failure?.Code != ErrorCode.PreconditionFailed) return refused;
        }

        if (feed.Turns.Count >= KeyFeed.MaxWaiting) return Fail(KeyFeed.TooMany());
        using var place = feed.Turns.Enter(request.Put.Key, feed.NowMs - (long)Math.Min(turn.WaitedMs, long.MaxValue / 2));
        var (began, until) = (feed.NowMs, _deadlines.After(TimeSpan.FromMilliseconds(turn.WaitMs)));
        while (await place.ComesAsync(until))
        {
            var (waited, applied) = (feed.NowMs - began, feed.End);
            var reply = await replica.WriteAsync(request, session, ct);
            place.HasKey = reply.Failure is null;
            // The stored reply of an earlier attempt must not make the caller count the key's time to live from now.
            if (KeyHistory.PositionOf(reply.Version) > applied) reply.WaitedMs = (ulong)waited;
            if (reply.Failure?.Code != ErrorCode.PreconditionFailed) return reply;
            place.Miss();
            refused = reply;
        }

        return refused
            ?? Fail(Failures.NotExecuted(ErrorCode.PreconditionFailed, $"earlier requests are still waiting for key \"{request.Put.Key}\""));
    }

    /// <summary>Removes expired keys. The leader calls this several times per second; it costs nothing while no key has a TTL.</summary>
    public async ValueTask ExpireAsync(CancellationToken ct)
    {
        if (machine.NextDeadlineMs == 0 || Interlocked.Exchange(ref _isPassing, 1) != 0) return;
        try
        {
            while (Clock.TryRead() is { } clock)
            {
                var next = machine.NextDeadlineMs;
                if (next == 0 || (next > clock.Ms && clock.Ms < machine.ClockMs + RememberEveryMs)) return;
                if (await PassAsync(clock, ct) is not null) return; // The next leader removes the keys.
            }
        }
        finally
        {
            Volatile.Write(ref _isPassing, 0);
        }
    }

    /// <summary>Returns the failure for a request whose hashes the partition no longer owns, or null.</summary>
    Failure? Gone(KvRequest request) => machine.Place.HasEnded
        ? Splits.HasEnded()
        : request.HasLastHash && !machine.Place.Range.Contains(request.LastHash) ? Splits.Gone() : null;

    /// <summary>
    /// Creates a reader that excludes the keys of other partitions: those about to be split off, and those split off but not yet removed.
    /// </summary>
    static KeyReader ReaderOf(PartitionStateMachine machine, KvRequest request, ulong clock) => new(
        machine.Store.Capture(), Math.Max(clock, machine.ClockMs), KeyHistory.PositionOf(machine.Version),
        request.HasLastHash ? machine.Place.Range with { Last = request.LastHash } : machine.HasLeftovers ? machine.Place.Range : null,
        machine.Leased.Capture());

    /// <summary>Returns whether a deadline has passed according to a clock value that is not in the log yet.</summary>
    public static bool MustPass(PartitionStateMachine machine, ulong clock) =>
        machine.NextDeadlineMs is > 0 and var next && next <= clock && machine.ClockMs < clock;

    /// <summary>Commits a clock reading to the log.</summary>
    public async ValueTask<Failure?> PassAsync(ClockStamp clock, CancellationToken ct)
    {
        var (reply, failure, _) = await replica.ProposeStampedAsync(Commands.PassTime(clock.Ms, replica.NowMs), clock, ct);
        // The caller requested only a read, so the outcome is NotExecuted even if the entry commits.
        return failure is null ? reply!.Failure : Failures.NotExecuted(failure.Code, failure.Message);
    }

    KvReply Fail(Failure failure) => new() { Failure = failure, Partition = replica.Partition.Id };
}
