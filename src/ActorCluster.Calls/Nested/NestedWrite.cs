using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using Google.Protobuf;

namespace ActorCluster.Calls;

/// <summary>
/// A handler's write of a key or of table items, or the commit of its transaction. It counts as one of the handler's calls, so its partition
/// records it, and a later run gets the first reply or fails (guarantee G12).
/// </summary>
/// <param name="Name">What messages call it.</param>
/// <param name="Target">Takes the place of a grain. Its kind contains a line feed, which no real kind can.</param>
/// <param name="Values">Takes the place of the arguments.</param>
sealed record NestedWrite(string Name, GrainTarget Target, IMessage Values)
{
    /// <summary>Gets the remedy for a write whose result its partition does not store, so that no later run can continue with it, or null.</summary>
    string? Remedy { get; init; }

    /// <summary>Returns the write that a request makes, or null if the request is of a kind that has no record.</summary>
    public static NestedWrite? Of(PartitionRequest request, NestedCalls run) => request.Build(null) switch
    {
        { KvRequest: { Lease: null } write } when request.Effect == Effect.Once => OfKey(request.Key, write, run),
        { TableRequest: { Write: { } items, Table.Id: var table } } => new("a write of table items", PlaceOf(request, table), items),
        { TableRequest.Prepare: { Transaction: null } items } => new("a table transaction", PlaceOf(request, table: 0), items),
        { TableRequest.Decide: { Commit: true, Token: "", Routes: [var first, ..] } decision } =>
            new("a table transaction", new GrainTarget("\ndecision", $"{first:x}", ""), decision) { Remedy = "Give it an idempotency token" },
        { BlockRequest: { Commit: true } commit } =>
            new("a transaction block", new GrainTarget("\nblock", commit.Anchor, ""), commit) { Remedy = "Call a [Transaction] method instead" },
        _ => null,
    };

    /// <summary>Executes the request that makes this write.</summary>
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
        if (run.Begin(Target, Name, Values.ToByteString(), timing: default) is not { } call) return await send(request).ConfigureAwait(false);

        // A record is part of a session's reference.
        var recorded = request with { Effect = Effect.Once, Build = session => WithId(request.Build(session), call.Request) };
        while (true)
        {
            if (run.Divergence is { } divergence) return (null, divergence);
            var (response, failure) = await send(recorded).ConfigureAwait(false);
            var rejection = failure ?? RejectionOf(response!.BlockReply);
            if (rejection is not null && Remedy is null && await call.MustResendAsync(rejection, time, ct).ConfigureAwait(false)) continue;

            if (rejection is { WouldRepeat: true })
            {
                var reason = Remedy is null ? rejection : CallPath.Rejection($"in an earlier run, whose result is lost. {Remedy}");
                response = null;
                failure = rejection = run.Diverge(call, Name, reason).Failure;
            }

            // The node of another cluster takes the caller for a client.
            if (rejection is null && response!.NestedReport is null) run.NoteUnprotectedWrite();
            call.End(new GrainReply { Failure = rejection, Nested = response?.NestedReport });
            return (response, failure);
        }
    }

    /// <summary>Each run acquires a lock with a lease of its own, so it must also release that lock itself.</summary>
    static NestedWrite? OfKey(string key, KvRequest write, NestedCalls run)
    {
        if (write.Put is { Lease.Length: > 0 } || write.Turn is not null) run.NoteLock(key);
        return run.HasLock(key) ? null : new($"a write of the key '{key}'", new GrainTarget("\nkey", key, ""), write);
    }

    static GrainTarget PlaceOf(PartitionRequest request, ulong table) => new($"\ntable {table:x}", $"{request.Partition:x}/{request.Key}", "");

    /// <summary>A block that is retried automatically has met no failure that its handler could see.</summary>
    static Failure? RejectionOf(BlockReply? commit) => commit is { Retry: true } ? TransactionFailures.Conflict("it runs again") : commit?.Rejection;

    static LinkMessage WithId(LinkMessage attempt, NestedRequest id)
    {
        attempt.Nested = id;
        return attempt;
    }
}
