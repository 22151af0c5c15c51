using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Tables;
using Google.Protobuf;

namespace ActorCluster.Calls;

/// <summary>
/// A handler's request for a key or for table items, or the commit of its transaction. It counts as one of the handler's calls, so its partition
/// records a write together with the reads before it, and a later run gets the first replies or fails (guarantee G12).
/// </summary>
/// <param name="Name">What messages call it.</param>
/// <param name="Target">Takes the place of a grain. Its kind contains a line feed, which no real kind can.</param>
/// <param name="Values">Takes the place of the arguments.</param>
sealed record DataRequest(string Name, GrainTarget Target, IMessage Values)
{
    /// <summary>Gets the remedy for a write whose result its partition does not store, so that no later run can continue with it, or null.</summary>
    string? Remedy { get; init; }

    /// <summary>Returns null if the request is of a kind that has no record.</summary>
    public static DataRequest? Of(PartitionRequest request, NestedCalls run) => request switch
    {
        { Effect: Effect.None } => run.IdentifiesReads ? ReadOf(request) : null,
        { Effect: Effect.Harmless } or { OnlyReads: true } => null,
        _ => WriteOf(request, run),
    };

    /// <summary>Returns the read of one key or item that a request makes, or null. A later run must not see the write that it guards.</summary>
    static DataRequest? ReadOf(PartitionRequest request) => request.Build(null) switch
    {
        { KvRequest.Get: { } get } => new("a read of a key", KeyOf(request.Key), get),
        { TableRequest: { Read: { } item, HasPartition: false, Table.Id: var table } } => new("a read of an item", ItemsOf(request, table), item),
        _ => null,
    };

    static DataRequest? WriteOf(PartitionRequest request, NestedCalls run) => request.Build(null) switch
    {
        { KvRequest: { Lease: null } write } when request.Effect == Effect.Once => OfKey(request.Key, write, run),
        { TableRequest: { Write: { } items, Table.Id: var table } } => new("a write of table items", ItemsOf(request, table), items),

        // A split or a merge turns one of these two forms into the other. Both go to the partition of the first item, and take the same slot.
        { TableRequest.Prepare: { Transaction: null } items } => new("a table transaction", ItemsOf(request, table: 0), items),
        { TableRequest.Decide: { Commit: true, Token: "" } decision } =>
            new("a table transaction", ItemsOf(request, table: 0), decision) { Remedy = "Give it an idempotency token" },
        { BlockRequest: { Commit: true } commit } =>
            new("a transaction block", new GrainTarget("\nblock", commit.Anchor, ""), commit) { Remedy = "Call a [Transaction] method instead" },
        _ => null,
    };

    /// <summary>Executes the request.</summary>
    /// <param name="request">The request.</param>
    /// <param name="run">The calls of its handler.</param>
    /// <param name="send">Executes a request with all its attempts.</param>
    /// <param name="time">The clock for waits.</param>
    /// <param name="ct">The request's deadline.</param>
    public async ValueTask<(LinkMessage? Response, Failure? Failure)> SendAsync(
        PartitionRequest request, NestedCalls run, Func<PartitionRequest, ValueTask<(LinkMessage?, Failure?)>> send, TimeProvider time,
        CancellationToken ct)
    {
        // Unlike a grain, a partition never sees the request context.
        RequestContext.Clear();
        var isRead = request.Effect == Effect.None;
        var call = run.Begin(Target, Name, Values.ToByteString(), new CallTiming { IsRepeatable = isRead }, request.Batch);
        if (call is null)
        {
            var guard = isRead ? null : run.GuardUnidentified();
            return await send(guard is null ? request : request with { Build = session => WithId(request.Build(session), guard) })
                .ConfigureAwait(false);
        }

        if (await run.PassAsync().ConfigureAwait(false) is { } held)
        {
            call.End(new GrainReply { Failure = held });
            return (null, held);
        }

        var identified = request with { Build = session => WithId(request.Build(session), call.Request) };
        while (isRead)
        {
            (LinkMessage? Response, Failure? Failure) read = await send(identified).ConfigureAwait(false);
            if (read.Failure is not { } failed || !await ResendWaits.MustResendAsync(call, failed, time, ct).ConfigureAwait(false))
                return EndRead(call, read);
        }

        // A record is part of a session's reference.
        var recorded = identified with { Effect = Effect.Once };
        call.WritesData = true;
        call.WritesFurther = Values is not (KvRequest or WriteItems { Writes.Count: 1 });
        while (true)
        {
            if (run.Divergence is { } divergence) return (null, divergence);
            var (response, failure) = await send(recorded).ConfigureAwait(false);
            var rejection = failure ?? RejectionOf(response!.BlockReply);
            if (rejection is not null && Remedy is null && await ResendWaits.MustResendAsync(call, rejection, time, ct).ConfigureAwait(false))
                continue;

            if (rejection is { WouldRepeat: true })
            {
                var reason = Remedy is null ? rejection : CallPath.Rejection($"in an earlier run, whose result is lost. {Remedy}");
                response = null;
                failure = rejection = run.Diverge(call, Name, reason).Failure;
            }

            call.End(new GrainReply { Failure = rejection, Nested = response?.NestedReport });
            return (response, failure);
        }
    }

    /// <summary>The next write carries the whole response of a read, as if that were a grain's reply, and a later run gets it as one.</summary>
    static (LinkMessage? Response, Failure? Failure) EndRead(NestedCall call, (LinkMessage? Response, Failure? Failure) result)
    {
        if (result.Response?.GrainReply is { Failure: null } first)
        {
            call.End(first);
            return (LinkMessage.Parser.ParseFrom(first.Message), null);
        }

        var content = result.Response?.KvReply is { } key ? new LinkMessage { KvReply = key } : new() { TableReply = result.Response?.TableReply };
        var report = result.Response?.NestedReport;
        call.End(new GrainReply { Failure = result.Failure, Message = content.ToByteString(), WroteNothing = true, Nested = report });
        return result;
    }

    /// <summary>Each run acquires a lock with a lease of its own, so it must also release that lock itself.</summary>
    static DataRequest? OfKey(string key, KvRequest write, NestedCalls run)
    {
        if (write.Put is { Lease.Length: > 0 } || write.Turn is not null) run.NoteLock(key);
        return run.HasLock(key) ? null : new($"a write of the key '{key}'", KeyOf(key), write);
    }

    static GrainTarget KeyOf(string key) => new("\nkey", key, "");

    /// <summary>It names no partition, because that can change between two runs.</summary>
    static GrainTarget ItemsOf(PartitionRequest request, ulong table) => new($"\ntable {table:x}", request.Key, "");

    /// <summary>A block that is retried automatically has met no failure that its handler could see.</summary>
    static Failure? RejectionOf(BlockReply? commit) => commit is { Retry: true } ? TransactionFailures.Conflict("it runs again") : commit?.Rejection;

    static LinkMessage WithId(LinkMessage attempt, NestedRequest id)
    {
        attempt.Nested = id;
        return attempt;
    }
}
